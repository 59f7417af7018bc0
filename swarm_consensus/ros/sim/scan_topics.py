"""The topics of a simulated robot's scanners."""

from __future__ import annotations

from array import array
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
from rclpy.node import Node
from sensor_msgs.msg import LaserScan, PointCloud2, PointField
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.robot.messages import TickInput
from swarm_consensus.ros.qos import LOCKSTEP, QosProfiles
from swarm_consensus.ros.scan_messages import LOCKSTEP_SCANS, pack_scans, scan_to_ros
from swarm_consensus.ros.wire import frame_to_ros
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.vehicles.scanners import scan_topic

_BACKGROUND = 1.1  # distance of the point for a beam without a return, as a multiple of the range
_TOUCHING = 1e-3  # m, distance of the point for a return below the minimum range


class ScanTopics:
    """Publishes each scan as its driver would, and in lockstep also each tick's scans without rounding."""

    def __init__(
        self, node: Node, name: str, scanners: Sequence[ScannerModel], qualities: QosProfiles, raw: Callable[[int], Any]
    ) -> None:
        self._raw = raw
        self._frames = [f"{name}/{scan_topic(index)}" for index in range(len(scanners))]
        self._clouds = [scanner.cloud_heights is not None for scanner in scanners]
        self.publishers = [
            node.create_publisher(PointCloud2 if is_cloud else LaserScan, f"/{frame}", qualities.control)
            for frame, is_cloud in zip(self._frames, self._clouds, strict=True)
        ]
        self._exact = None
        if qualities is LOCKSTEP:
            self._exact = node.create_publisher(UInt8MultiArray, f"/{name}/{LOCKSTEP_SCANS}", qualities.control)
            self.publishers.append(self._exact)

    def send(self, tick_input: TickInput, wants: Callable[[Any], bool]) -> None:
        """Publish a tick's scans on the topics that `wants` accepts."""
        if self._exact is not None and wants(self._exact):
            self._exact.publish(frame_to_ros(pack_scans(tick_input.tick, tick_input.scans)))
        wanted = list(map(wants, self.publishers))  # it looks for subscribers only in some ticks
        for scan in tick_input.scans:
            if wanted[scan.scanner] and scan.time > 0.0:  # a stamp of 0 means that there is none
                convert = _to_cloud if self._clouds[scan.scanner] else scan_to_ros
                raw, frame = self._raw(scan.scanner), self._frames[scan.scanner]
                self.publishers[scan.scanner].publish(convert(scan, frame) if raw is None else _as_given(raw, frame))


def _as_given(raw: Any, frame: str) -> LaserScan:
    message = LaserScan(**{name: value for name, value in vars(raw).items() if isinstance(value, float)})
    message.header.stamp.sec, message.header.stamp.nanosec = raw.header.stamp.sec, raw.header.stamp.nanosec
    message.header.frame_id, message.ranges = frame, array("f", raw.ranges.tobytes())
    return message


def _to_cloud(scan: Scan, frame: str) -> PointCloud2:
    """Return one point per beam. A cloud cannot say that nothing is in range, so such a beam ends beyond the range."""
    ranges = scan.ranges.clip(_TOUCHING, _BACKGROUND * scan.range_max)
    angles = scan.angle_min + scan.angle_increment * np.arange(len(ranges))
    points = np.column_stack((ranges * np.cos(angles), ranges * np.sin(angles), 0.0 * ranges)).astype("<f4")
    message = PointCloud2(header=scan_to_ros(scan, frame).header, height=1, width=len(points))
    message.fields = [
        PointField(name=name, offset=4 * axis, datatype=PointField.FLOAT32, count=1) for axis, name in enumerate("xyz")
    ]
    message.point_step, message.row_step, message.data = 12, points.nbytes, array("B", points.tobytes())
    return message
