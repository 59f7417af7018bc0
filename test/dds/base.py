"""A simulated rover driver: ``base.py ROBOT X Y TRACK``.

It subscribes to ``cmd_vel``, publishes ``odom`` at 20 Hz and has a command timeout of 0.25 s. It writes time, x and y
to TRACK at 4 Hz. It is carried to the x and y in a file TRACK.carry, which it deletes. It exits with its parent
process, or after half an hour.
"""

from __future__ import annotations

import math
import os
import sys
import time
from pathlib import Path

import rclpy
from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.task import Future

RATE = 20
SILENCE_S = 0.25
LONGEST_S = 1800.0


class Base(Node):
    """A unicycle that follows commands instantly."""

    def __init__(self, robot: str, x: float, y: float, track: Path) -> None:
        super().__init__("base", namespace=robot, start_parameter_services=False)
        self.x, self.y, self.heading = x, y, 0.0
        self._forward, self._turn, self._told = 0.0, 0.0, -math.inf
        self._track, self._tick = track, 0
        self._odom = self.create_publisher(Odometry, "odom", 10)
        self.create_subscription(TwistStamped, "cmd_vel", self._on_command, 10)
        self.create_timer(1.0 / RATE, self._step)

    def _on_command(self, message: TwistStamped) -> None:
        self._forward, self._turn = message.twist.linear.x, message.twist.angular.z
        self._told = time.monotonic()

    def _step(self) -> None:
        if time.monotonic() - self._told < SILENCE_S:
            self.heading += self._turn / RATE
            self.x += self._forward * math.cos(self.heading) / RATE
            self.y += self._forward * math.sin(self.heading) / RATE
        message = Odometry()
        message.header.stamp, message.header.frame_id = self.get_clock().now().to_msg(), "map"
        message.pose.pose.position.x, message.pose.pose.position.y = self.x, self.y
        message.pose.pose.orientation.z = math.sin(self.heading / 2.0)
        message.pose.pose.orientation.w = math.cos(self.heading / 2.0)
        message.twist.twist.linear.x, message.twist.twist.angular.z = self._forward, self._turn
        self._odom.publish(message)
        if self._tick % (RATE // 4) == 0:
            carry = self._track.with_suffix(".carry")
            if carry.exists():
                self.x, self.y = map(float, carry.read_text().split())
                carry.unlink()
            with self._track.open("a") as file:
                file.write(f"{time.time():.2f} {self.x:.3f} {self.y:.3f}\n")
        self._tick += 1


def main() -> None:
    robot, x, y, track = sys.argv[1:]
    rclpy.init()
    node = Base(robot, float(x), float(y), Path(track))
    end, parent = time.monotonic() + LONGEST_S, os.getppid()
    executor = EventsExecutor()  # takes a third of the default one's CPU time
    executor.add_node(node)
    while rclpy.ok() and time.monotonic() < end and os.getppid() == parent:
        executor.spin_until_future_complete(Future(), timeout_sec=0.25)


if __name__ == "__main__":
    main()
