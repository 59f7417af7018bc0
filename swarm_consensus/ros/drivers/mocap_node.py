"""The node ``mocap_node``: turns a rigid body's poses from motion capture into odometry.

==============  =========================  ==================================================================
in ``pose``     geometry_msgs/PoseStamped  m; the body's origin is the robot's centre, with x forward and z up
out ``odom``    nav_msgs/Odometry          the same pose, stamp and frame, with a twist in m/s and rad/s
==============  =========================  ==================================================================

``pose`` may also be a NamedPoseArray of motion_capture_tracking. The parameter ``body`` names the robot's entry.
"""

from __future__ import annotations

import sys
from contextlib import closing
from typing import Any

import numpy as np
from geometry_msgs.msg import Pose
from nav_msgs.msg import Odometry
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from std_msgs.msg import Header

from swarm_consensus.ros.drivers.pose_input import PoseInput
from swarm_consensus.ros.environment import deadman_environment
from swarm_consensus.ros.executor import EventLoop, run_main, session
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.processes import die_with_parent
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.utilities.cdr import ODOMETRY, pack_stamp, pack_texts, write_numbers
from swarm_consensus.vehicles.mocap import PoseDifferences

NAME = "mocap"
SILENT_S = 5.0  # without a pose, after which the node warns
LOOK_S = 0.5  # between two checks of the publishers' message type
PARAMETERS = {"body": (str, "The rigid body's name in a NamedPoseArray; default: the last part of the namespace")}


class MocapNode(Node):
    """Publishes odometry for as long as poses arrive."""

    def __init__(self, body: str = "", **node: Any) -> None:
        super().__init__(NAME, start_parameter_services=False, **node)
        self._differences = PoseDifferences()
        self._body = f"{self.get_namespace().strip('/')}/base_link".lstrip("/")
        self._odometry = self.create_publisher(Odometry, "odom", CLOCK.command)
        self._input = PoseInput(self, body or self.get_namespace().rpartition("/")[2], self._on_pose)
        self.create_timer(LOOK_S, self._input.look, clock=Clock(clock_type=ClockType.STEADY_TIME))
        self.create_timer(SILENT_S, self._check, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _on_pose(self, header: Header, pose: Pose) -> None:
        where, turn = pose.position, pose.orientation
        position, orientation = (where.x, where.y, where.z), (turn.x, turn.y, turn.z, turn.w)
        stamp = header.stamp.sec * 10**9 + header.stamp.nanosec or self.get_clock().now().nanoseconds
        twist = self._differences.twist(1e-9 * stamp, np.array(position), np.array(orientation))
        if twist is not None:
            head = pack_stamp(stamp) + pack_texts(header.frame_id, self._body)
            self._odometry.publish(write_numbers(head, (*position, *orientation, *twist), ODOMETRY))

    def _check(self) -> None:
        if trouble := self._input.take_trouble():
            self.get_logger().warning(trouble)


def run(arguments: list[str]) -> None:
    """Run the node until a signal arrives."""
    with deadman_environment(), session(arguments):
        given, namespace = read_parameters(arguments, NAME, PARAMETERS)
        with closing(EventLoop(MocapNode(given.get("body", ""), namespace=namespace))) as loop:
            loop.run()


def main() -> int:
    """Console script ``mocap_node``."""
    die_with_parent()
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
