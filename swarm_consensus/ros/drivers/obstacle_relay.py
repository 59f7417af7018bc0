"""Publishes MAVLink OBSTACLE_DISTANCE as sensor_msgs/LaserScan."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from rclpy.node import Node
from rclpy.qos import qos_profile_sensor_data
from sensor_msgs.msg import LaserScan

from swarm_consensus.ros.scan_messages import scan_to_ros
from swarm_consensus.safety.scan import Scan, ScanError
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.vehicles.mavlink.obstacles import ObstacleStream, obstacle_beams
from swarm_consensus.vehicles.scanners import scan_topic


class ObstacleRelay:
    """Feeds the first of a robot's scanners that has wide beams. The others have their own drivers."""

    def __init__(self, node: Node, robot: str, scanners: Sequence[ScannerModel]) -> None:
        self._clock, self._logger, self._stream = node.get_clock(), node.get_logger(), ObstacleStream()
        self._publisher: Any = None
        for index, model in enumerate(scanners):
            if model.wide_beams and model.cloud_heights is None:
                self._publisher = node.create_publisher(LaserScan, scan_topic(index), qos_profile_sensor_data)
                self._frame, self._heading = f"{robot}/{scan_topic(index)}", model.heading
                break

    def forward(self, message: Any, steady: float, course: float | None) -> None:
        """Publish a message that arrived at a monotonic time, s, at a heading clockwise from north, rad."""
        if self._publisher is None:
            self._logger.warning("ignores OBSTACLE_DISTANCE: no scanner has wide_beams: true", once=True)
            return
        stamp = self._stream.stamp(message, steady, self._clock.now().nanoseconds * 1e-9)
        if stamp is None:
            return
        try:
            scan = obstacle_beams(message, course, self._heading)
        except ScanError as error:
            self._logger.warning(f"OBSTACLE_DISTANCE is unusable: {error}", throttle_duration_sec=5.0)
            scan = Scan(0, 0.0)  # an empty scan stops the robot at once
        scan.time = min(max(stamp, 0.0), 2.0**31 - 1.0)  # what a stamp can hold
        self._publisher.publish(scan_to_ros(scan, self._frame))
