"""Velocity commands in the type and the frame that the vehicle's driver takes.

Older bases take a Twist; those of ROS 2 Jazzy and later, and autopilots, a TwistStamped. A topic has one type, so that
who listens for the other one hears nothing, and nobody says a word.
"""

from __future__ import annotations

import math
from typing import Any

from geometry_msgs.msg import Twist, TwistStamped
from rclpy.node import Node
from rclpy.qos import QoSProfile

from swarm_consensus.robot.state import VelocityCommand
from swarm_consensus.ros.conversions import command_to_ros
from swarm_consensus.ros.drivers import deadman
from swarm_consensus.ros.ticks import tick_nanoseconds
from swarm_consensus.ros.wire import WORLDS, pack_stamp, pack_texts

TOPIC = "cmd_vel"
TYPES = {False: Twist, True: TwistStamped}  # by whether it is stamped
_NAMES = {f"geometry_msgs/msg/{kind.__name__}": stamped for stamped, kind in TYPES.items()}


def driver_types(node: Node, topic: str) -> list[str]:
    """Return the message type of each subscriber of a command topic, except a deadman, which drives nothing."""
    return [each.topic_type for each in node.get_subscriptions_info_by_topic(topic) if each.node_name != deadman.NAME]


class CommandPublisher:
    """Tells one robot's vehicle how to move.

    Parameters
    ----------
    node
        Publishes.
    stamped
        Whether as a TwistStamped; None: as whoever listens takes it.
    quality
        Of the topic.
    frame
        Its `frame_id`. In that of the world, "map", velocities are east, north, up; in any other forward, left, up.
    rate
        Ticks a second.
    usual
        Whether stamped, until somebody listens.
    """

    def __init__(
        self, node: Node, stamped: bool | None, quality: QoSProfile, frame: str, rate: int, usual: bool = True
    ) -> None:
        self._node, self._quality, self._rate = node, quality, rate
        self._finds_out = stamped is None
        self._stamped = usual if stamped is None else stamped
        self._coordinates = pack_texts(frame)
        self._in_world = frame in WORLDS
        self.topic = node.resolve_topic_name(TOPIC)
        self.publisher: Any = None  # for as long as a topic is without one while its type changes
        self._begin()

    def _begin(self) -> None:
        """Publish in the type that is wanted now."""
        try:
            self.publisher = self._node.create_publisher(TYPES[self._stamped], TOPIC, self._quality)
        except RuntimeError:  # the executor lets go of the one before after the present callback only
            self.publisher = None

    def send(self, command: VelocityCommand, tick: int, heading: float = 0.0) -> None:
        """Say it, to a vehicle with a heading in rad."""
        if self.publisher is None:
            self._begin()
        if self.publisher is None:
            return
        if self._in_world:
            command = _turned(command, heading)
        head = pack_stamp(tick_nanoseconds(tick, self._rate)) + self._coordinates if self._stamped else b""
        self.publisher.publish(command_to_ros(command, head))

    def look(self) -> str:
        """Take the type of whoever listens; return what a person should know if nobody hears this, or ''."""
        node = self._node
        heard = driver_types(node, self.topic)
        own = TYPES[self._stamped].__name__
        if any(_NAMES.get(kind) == self._stamped for kind in heard):
            return ""
        other = next((_NAMES[kind] for kind in heard if kind in _NAMES), None)
        if other is None:
            kinds = ", ".join(sorted(set(heard)))
            return f"nobody takes a {own} on {self.topic}" + (f", but {kinds}" if kinds else "")
        if not self._finds_out:
            wanted = TYPES[other].__name__
            return (
                f"whoever listens on {self.topic} takes a {wanted}, and gets a {own}:"
                f" set stamped:={str(other).lower()}, or leave it out"
            )
        if self.publisher is not None:
            node.destroy_publisher(self.publisher)
        self.publisher, self._stamped = None, other
        return ""


def _turned(command: VelocityCommand, heading: float) -> VelocityCommand:
    """Return a command of the heading frame as east, north, up."""
    forward, left, up = command.linear.tolist()
    cosine, sine = math.cos(heading), math.sin(heading)
    linear = command.linear.copy()
    linear[:] = cosine * forward - sine * left, sine * forward + cosine * left, up
    return VelocityCommand(linear=linear, yaw_rate=command.yaw_rate)
