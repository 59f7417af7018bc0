"""The simulated driver and localiser of a robot with Nav2: ``rover.py ROBOT X Y TRACK``.

Its odometry begins at zero, and tf places that on the site of `experiments.nav2_site`, whose walls its scanner sees. It
writes time, x, y and speed to TRACK at 20 Hz. It exits with its parent process.
"""

from __future__ import annotations

import math
import os
import sys
import time
from pathlib import Path

import numpy as np
import rclpy
from geometry_msgs.msg import TransformStamped, Twist
from nav_msgs.msg import Odometry
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.qos import DurabilityPolicy, QoSProfile
from rclpy.task import Future
from sensor_msgs.msg import LaserScan
from tf2_msgs.msg import TFMessage

sys.path.insert(0, str(Path(__file__).parents[2] / "support"))
from experiments.nav2_site import WALLS

RATE = 20
SILENCE_S = 0.25
LAG_S = 0.1
BEAMS = np.linspace(-math.pi, math.pi, 120, endpoint=False)
CORNERS = np.array([complex(*corner) for wall in WALLS for corner in wall])
EDGES = np.roll(CORNERS.reshape(-1, 4), -1, axis=1).ravel() - CORNERS


class Rover(Node):
    def __init__(self, robot: str, start: complex, track: Path) -> None:
        super().__init__("base", namespace=robot, start_parameter_services=False)
        self._start, self._position, self._heading = start, 0j, 0.0
        self._velocity, self._command, self._told = np.zeros(2), np.zeros(2), -math.inf
        self._track, self._tick = track.open("a", buffering=1), 0
        self._odom = self.create_publisher(Odometry, "odom", 10)
        self._scan = self.create_publisher(LaserScan, "/scan", 10)
        self._tf = self.create_publisher(TFMessage, "/tf", 10)
        latched = QoSProfile(depth=1, durability=DurabilityPolicy.TRANSIENT_LOCAL)
        origin = TFMessage(transforms=[self._transform("map", "odom", start, 0.0)])
        self.create_publisher(TFMessage, "/tf_static", latched).publish(origin)
        self.create_subscription(Twist, "cmd_vel", self._on_command, 10)
        self.create_timer(1.0 / RATE, self._step)

    @property
    def here(self) -> complex:
        return self._start + self._position

    def _on_command(self, message: Twist) -> None:
        self._command, self._told = np.array((message.linear.x, message.angular.z)), time.monotonic()

    def _transform(self, parent: str, child: str, position: complex, heading: float) -> TransformStamped:
        message = TransformStamped(child_frame_id=child)
        message.header.stamp, message.header.frame_id = self.get_clock().now().to_msg(), parent
        message.transform.translation.x, message.transform.translation.y = position.real, position.imag
        message.transform.rotation.z, message.transform.rotation.w = math.sin(heading / 2), math.cos(heading / 2)
        return message

    def _step(self) -> None:
        command = self._command * (time.monotonic() - self._told < SILENCE_S)
        self._velocity += (command - self._velocity) / (LAG_S * RATE)
        forward, turn = self._velocity.tolist()
        self._heading += turn / RATE
        self._position += forward / RATE * complex(math.cos(self._heading), math.sin(self._heading))
        pose, here = self._transform("odom", "base_link", self._position, self._heading), self.here
        message = Odometry(header=pose.header, child_frame_id="base_link")
        message.pose.pose.position.x, message.pose.pose.position.y = self._position.real, self._position.imag
        message.pose.pose.orientation = pose.transform.rotation
        message.twist.twist.linear.x, message.twist.twist.angular.z = forward, turn
        self._tf.publish(TFMessage(transforms=[pose]))
        self._odom.publish(message)
        self._track.write(f"{time.time():.3f} {here.real:.3f} {here.imag:.3f} {forward:.3f}\n")
        self._tick += 1
        if self._tick % 4 == 0:
            scan = LaserScan(angle_min=BEAMS[0], angle_max=BEAMS[-1], angle_increment=math.tau / len(BEAMS))
            scan.header.stamp, scan.header.frame_id, scan.range_max = pose.header.stamp, "base_link", 10.0
            scan.ranges = ranges(here, self._heading).tolist()
            self._scan.publish(scan)


def ranges(here: complex, heading: float) -> np.ndarray:
    back = np.exp(-1j * (BEAMS + heading))[:, None]
    corners, edges = (CORNERS - here) * back, EDGES * back
    with np.errstate(all="ignore"):
        share = -corners.imag / edges.imag
        along = corners.real + share * edges.real
    return np.where((share >= 0.0) & (share <= 1.0) & (along > 0.0), along, 9.0).min(axis=1)


def main() -> None:
    robot, x, y, track = sys.argv[1:]
    rclpy.init()
    executor, parent = EventsExecutor(), os.getppid()
    executor.add_node(Rover(robot, complex(float(x), float(y)), Path(track)))
    while rclpy.ok() and os.getppid() == parent:
        executor.spin_until_future_complete(Future(), timeout_sec=0.25)


if __name__ == "__main__":
    main()
