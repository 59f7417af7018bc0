"""The user's velocity on ``cmd_vel_in``, in the message type that its publisher uses."""

from __future__ import annotations

import time
from typing import Any

import numpy as np
from geometry_msgs.msg import TwistStamped
from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.network.frame import FASTEST
from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.ros.drivers import deadman
from swarm_consensus.ros.drivers.deadman import STAMPED, TYPES
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot import commands
from swarm_consensus.ros.robot.frames import BODIES, RobotFrames
from swarm_consensus.ros.robot.transforms import frame_name
from swarm_consensus.utilities.cdr import WORLDS

TOPIC = "cmd_vel_in"
MANUAL = "cmd_vel_manual"  # the user's own commands, while Nav2 has the other topic
LOG_S = 5.0  # s, between two warnings about a stream of unusable messages
_UNNAMED = "_NODE_NAME_UNKNOWN_"  # an endpoint can be discovered before its node
_JOYSTICK = "teleop_twist_joy"  # the default `frame_id` of that package, which means the body frame


def other_publishers(node: Node, topic: str) -> list[str]:
    """Return the full names of the other nodes that publish on a topic, except a deadman, which only stops."""
    ours = {(node.get_namespace(), node.get_name()), (node.get_namespace(), deadman.NAME)}
    found = {(each.node_namespace, each.node_name) for each in node.get_publishers_info_by_topic(topic)} - ours
    return sorted(f"{namespace.rstrip('/')}/{name}" for namespace, name in found if name != _UNNAMED)


class VelocityInput:
    """Keeps the latest message on a `topic` for the next tick.

    Raises
    ------
    SwarmError
        If that and ``cmd_vel`` are remapped to the same topic.
    """

    def __init__(self, node: Node, frames: RobotFrames, topic: str = TOPIC) -> None:
        self._node = node
        self.name = topic
        self._frames = frames
        self._topic, self._output = node.resolve_topic_name(topic), node.resolve_topic_name(commands.TOPIC)
        if self._topic == self._output:
            raise SwarmError(
                f"{topic} and {commands.TOPIC} are both {self._topic}, so the robot would follow its own commands:"
                " remap one of them"
            )
        names = frames.names
        self._bodies = {"", _JOYSTICK, names.command, names.body, *BODIES, *(f"{names.robot}/{one}" for one in BODIES)}
        self._stamped = False
        self._subscription: Any = None  # None while the message type changes
        self._message: Any = None
        self._warned: set[str] = set()
        self.fault = ""  # why the last message was refused
        self.look()

    def look(self) -> None:
        """Subscribe with the publishers' message type, and warn of publishers that are unheard or bypass the filter."""
        node = self._node
        offered = {each.topic_type for each in node.get_publishers_info_by_topic(self._topic)}
        usable = {STAMPED[kind] for kind in offered if kind in STAMPED}
        switches = usable == {not self._stamped}
        self._stamped ^= switches
        if self._subscription is None:
            self._subscribe()
        elif switches:  # subscribe at the next call: the executor releases the old type only after this callback
            node.destroy_subscription(self._subscription)
            self._subscription = None
        for kind in offered:
            if STAMPED.get(kind) != self._stamped:
                own = TYPES[self._stamped].__name__
                self._warn(f"ignores {kind} on {self._topic}: all its publishers must use {own}")
        for name in other_publishers(node, self._output):
            self._warn(f"{name} publishes on {self._output} and bypasses the safety filter: remap it to {self._topic}")

    def _subscribe(self) -> None:
        kind = TYPES[self._stamped]
        try:  # best effort, which matches reliable publishers too
            self._subscription = self._node.create_subscription(kind, self.name, self._on_message, CLOCK.control)
        except RuntimeError:  # Fast DDS: another node of this process uses the topic with the other type
            self._subscription = None

    def _warn(self, text: str) -> None:
        if text not in self._warned:
            self._warned.add(text)
            self._node.get_logger().warning(text)

    def _on_message(self, message: Any) -> None:
        self._message = message

    def discard(self) -> None:
        """Forget a message that no tick has taken."""
        self._message = None

    def take(self, now: int, heading: float) -> VelocityCommand | None:
        """Return the command received since the last call, for a robot with a heading in rad at ROS time `now` in ns.

        A message with a stamp that is not recent is ignored, so the previous one expires as usual. Any other unusable
        message is a stop.
        """
        message, self._message = self._message, None
        if message is None:
            return None
        command, self.fault = self._read(message, now, heading)
        if self.fault:
            self._node.get_logger().warning(f"{self.name} refused: {self.fault}", throttle_duration_sec=LOG_S)
        return command

    def _read(self, message: Any, now: int, heading: float) -> tuple[VelocityCommand | None, str]:
        frame, twist = "", message
        if isinstance(message, TwistStamped):
            frame, twist, stamp = frame_name(message.header.frame_id), message.twist, message.header.stamp
            if late := _untimely(stamp.sec + 1e-9 * stamp.nanosec, 1e-9 * now):
                return None, late
        numbers = (twist.linear.x, twist.linear.y, twist.linear.z, twist.angular.z)
        if not all(abs(number) <= FASTEST for number in numbers):
            return STOP, f"its linear x, y, z and angular z are {list(numbers)}, must be finite and at most {FASTEST:g}"
        command = VelocityCommand(np.array(numbers[:3]), numbers[3])
        if frame in (*WORLDS, *self._frames.worlds):
            pose = self._frames.place(frame)
            if isinstance(pose, str):
                return STOP, pose
            return commands.turned(command, heading_of(pose.orientation) - heading), ""
        if frame in self._bodies:
            return command, ""
        return STOP, (
            f"it is in frame '{frame}', must be in base_link, base_footprint or map."
            f" If that is the robot's body frame, set cmd_vel_frame:={frame}"
        )


def _untimely(stamp: float, now: float) -> str:
    """Return why a stamp, in s, is not recent at ROS time `now`; '' if it is, or if it is zero.

    The system clock counts too, because a joystick that drives a simulated robot seldom has ``use_sim_time``.
    """
    behind = min(now - stamp, time.time() - stamp, key=abs)
    if not stamp or abs(behind) < DEADMAN_S:
        return ""
    side = "behind" if behind > 0.0 else "ahead of"
    return (
        f"its stamp is {abs(behind):.1f} s {side} the robot's time, must be within {DEADMAN_S:g} s:"
        " synchronise the clocks, or leave the stamp zero"
    )
