"""A robot's real-time input path with a manual clock, and scans of a known room."""

from __future__ import annotations

import math
from array import array
from dataclasses import replace
from typing import Any, cast

import numpy as np
from fakes import RATE, FakeNode
from nav_msgs.msg import Odometry
from scipy.spatial.transform import Rotation
from sensor_msgs.msg import LaserScan

from swarm_consensus.robot.messages import TickInput
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot.frames import FrameNames, RobotFrames
from swarm_consensus.ros.robot.inputs import FromClock
from swarm_consensus.ros.robot.scan_input import ScanInput
from swarm_consensus.ros.robot.transforms import Pose
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array

START = 1.7e9  # s, a Unix time, so that rounding errors are as on a robot
WALLS = np.array([[-2.0, -3.0], [4.0, 2.5]])  # m, opposite corners of the room


def to_walls(origins: Array, angles: Array) -> Array:
    """Return the horizontal distance to the room's walls along rays, m."""
    axes = np.column_stack((np.cos(angles), np.sin(angles)))
    with np.errstate(divide="ignore"):
        distances: Array = np.maximum((WALLS[0] - origins) / axes, (WALLS[1] - origins) / axes).min(axis=1)
    return distances


def off_walls(scan: Scan) -> float:
    """Return the greatest distance from a return to the nearest wall, m."""
    points = scan.points()
    return float(np.nanmax(np.minimum(np.abs(points - WALLS[0]), np.abs(points - WALLS[1])).min(axis=1)))


def stamped(message: Any, time: float, frame: str) -> Any:
    message.header.stamp.sec, message.header.stamp.nanosec = divmod(round(time * 1e9), 10**9)
    message.header.frame_id = frame
    return message


def laser(ranges: Any = (2.0,) * 360, time: float = START, frame: str = "r0/base_link", **fields: float) -> LaserScan:
    """Return a scan with beams one degree apart, starting straight ahead."""
    usual = {"angle_max": math.radians(359), "angle_increment": math.radians(1), "range_min": 0.1, "range_max": 10.0}
    return stamped(LaserScan(ranges=array("f", ranges), **(usual | fields)), time, frame)


class ScanRig:
    """The robot ``r0``, which starts at the origin and moves at a constant velocity in the world frame."""

    def __init__(self, *scanners: ScannerModel, fixed: tuple[str, ...] = ()) -> None:
        self.node = FakeNode()
        self.node.clock.nanoseconds = round(START * 1e9) - 500_000_000
        self.velocity, self.yaw_rate, self.pitch = np.zeros(2), 0.0, 0.0
        self.inputs: list[TickInput] = []
        self.vehicle = replace(VEHICLES["rover"], scanners=scanners or (ScannerModel(),))
        frames = RobotFrames(self.node.clock, lambda _: None, FrameNames("r0"))
        self.transforms = frames.listen()
        self.source = FromClock(cast("Any", self.node), RATE, CLOCK, self.inputs.append, self.node.clock, frames=frames)
        self.source.scans = ScanInput(cast("Any", self.node), "r0", self.vehicle, frames, fixed)

    @property
    def now(self) -> float:
        return self.node.clock()

    def mount(self, position: Any, angles: Any, parent: str = "r0/base_link", child: str = "laser") -> None:
        """Publish a static transform with roll, pitch and yaw in rad."""
        pose = Pose(np.array(position, dtype=float), Rotation.from_euler("xyz", angles).as_quat())
        self.transforms.learn(parent, child, pose)

    def run(self, seconds: float, odometry: bool = True, child: str = "r0/base_link") -> ScanRig:
        """Tick, with odometry before each tick."""
        for _ in range(round(seconds * RATE)):
            self.node.clock.pass_s(1.0 / RATE)
            if odometry:
                self.node.hear("odom", self.odometry(child))
            self.node.timers[0]()
        return self

    def odometry(self, child: str = "r0/base_link") -> Odometry:
        message, time = stamped(Odometry(child_frame_id=child), self.now, "map"), self.now - START
        pose, twist = message.pose.pose, message.twist.twist
        turn = Rotation.from_euler("xyz", (0.0, self.pitch, self.yaw_rate * time))
        pose.position.x, pose.position.y = (self.velocity * time).tolist()
        pose.orientation.x, pose.orientation.y, pose.orientation.z, pose.orientation.w = turn.as_quat(True).tolist()
        twist.linear.x, twist.linear.y, twist.linear.z = turn.inv().apply([*self.velocity, 0.0]).tolist()
        twist.angular.z = self.yaw_rate
        return message

    def read(self, message: Any, topic: str = "scan", **run: Any) -> Scan:
        """Publish a message, and return the scan of the next tick."""
        self.node.hear(topic, message)
        (scan,) = self.run(1.0 / RATE, **run).inputs[-1].scans
        return scan
