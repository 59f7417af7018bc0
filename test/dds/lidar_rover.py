"""All that a rover has besides its node: ``lidar_rover.py ROBOT ROW FLOOR``, where FLOOR is the file of a `Floor`.

It publishes ``odom`` in a frame that begins at its start, the transforms of a localiser and of the lidar's mount, and
``scan``. It follows ``cmd_vel``, and executes the actions of tasks and doors, which it prints. It exits with its parent
process, or after half an hour.
"""

from __future__ import annotations

import cmath
import json
import math
import os
import sys
import time
from array import array
from pathlib import Path

import rclpy
from door_floor import BEAMS, LIDAR_AHEAD, RANGE, Floor
from geometry_msgs.msg import TransformStamped, TwistStamped
from nav_msgs.msg import Odometry
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.qos import DurabilityPolicy, QoSProfile
from rclpy.task import Future
from sensor_msgs.msg import LaserScan
from std_msgs.msg import String
from tf2_msgs.msg import TFMessage

RATE = 20
SILENCE_S = 0.25
LONGEST_S = 1800.0


class LidarRover(Node):
    """A unicycle that follows commands instantly."""

    def __init__(self, robot: str, row: int, floor: Floor) -> None:
        super().__init__("base", namespace=robot, start_parameter_services=False)
        self._row = row
        self._floor = floor
        self._origin = floor.place(row)  # m, of the frame `odom`
        self._command = (0.0, 0.0, -math.inf)  # m/s, rad/s, and when it came
        self._steps = 0
        self._done: set[str] = set()  # keys of actions
        self._odom = self.create_publisher(Odometry, "odom", 10)
        self._scan = self.create_publisher(LaserScan, "scan", 10)
        self._tf = self.create_publisher(TFMessage, "/tf", 10)
        latched = QoSProfile(depth=1, durability=DurabilityPolicy.TRANSIENT_LOCAL)
        self._mount = self.create_publisher(TFMessage, "/tf_static", latched)
        self._mount.publish(self._transform("base_link", "laser", LIDAR_AHEAD))
        self._results = self.create_publisher(String, "task/action_result", 10)
        self._door_results = self.create_publisher(String, "door/action_result", 10)
        self.create_subscription(TwistStamped, "cmd_vel", self._on_command, 10)
        self.create_subscription(String, "task/action", self._on_action, 10)
        self.create_subscription(String, "door/action", self._on_door, 10)
        self.create_timer(1.0 / RATE, self._step)

    def _transform(self, parent: str, child: str, offset: complex) -> TFMessage:
        told = TransformStamped(child_frame_id=child)
        told.header.frame_id, told.header.stamp = parent, self.get_clock().now().to_msg()
        told.transform.translation.x, told.transform.translation.y = offset.real, offset.imag
        return TFMessage(transforms=[told])

    def _on_command(self, message: TwistStamped) -> None:
        self._command = (message.twist.linear.x, message.twist.angular.z, time.monotonic())

    def _on_action(self, message: String) -> None:
        request = json.loads(message.data)
        if request["key"] not in self._done:
            self._done.add(request["key"])
            place = self._floor.place(self._row)
            print(request["action"], request["task"], place.real, place.imag, flush=True)
        self._results.publish(String(data=json.dumps({"key": request["key"], "error": ""})))

    def _on_door(self, message: String) -> None:
        request = json.loads(message.data)
        if self._floor.request(request["action"], request["token"]):
            self._door_results.publish(String(data=json.dumps({"key": request["key"], "error": ""})))

    def _step(self) -> None:
        forward, turn, told = self._command
        forward, turn = (forward, turn) if time.monotonic() - told < SILENCE_S else (0.0, 0.0)
        heading = self._floor.heading(self._row) + turn / RATE
        place = self._floor.place(self._row) + cmath.rect(forward / RATE, heading)
        self._floor.put(self._row, place, heading)
        message = Odometry(child_frame_id="base_link")
        message.header.stamp, message.header.frame_id = self.get_clock().now().to_msg(), "odom"
        pose, twist = message.pose.pose, message.twist.twist
        pose.position.x, pose.position.y = (place - self._origin).real, (place - self._origin).imag
        pose.orientation.z, pose.orientation.w = math.sin(heading / 2.0), math.cos(heading / 2.0)
        twist.linear.x, twist.angular.z = forward, turn
        self._odom.publish(message)
        self._steps += 1
        if self._steps % 2:
            self._tf.publish(self._transform("map", "odom", self._origin))
            step = math.tau / BEAMS
            scan = LaserScan(angle_min=-math.pi, angle_max=math.pi - step, angle_increment=step)
            scan.header.stamp, scan.header.frame_id = message.header.stamp, "laser"
            scan.range_min, scan.range_max, scan.ranges = 0.05, RANGE, array("f", self._floor.ranges(self._row))
            self._scan.publish(scan)


def main() -> None:
    robot, row, floor = sys.argv[1:]
    rclpy.init()
    executor = EventsExecutor()
    executor.add_node(LidarRover(robot, int(row), Floor(Path(floor))))
    end, parent = time.monotonic() + LONGEST_S, os.getppid()
    while rclpy.ok() and time.monotonic() < end and os.getppid() == parent:
        executor.spin_until_future_complete(Future(), timeout_sec=0.25)


if __name__ == "__main__":
    main()
