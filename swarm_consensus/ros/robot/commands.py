"""Velocity commands in the message type and the frame that the vehicle's driver expects.

Older bases subscribe to Twist; bases from ROS 2 Jazzy on, and autopilots, to TwistStamped. A subscriber of the wrong
type receives nothing, and ROS reports no error. A node cannot publish both types on one topic, so if both have
subscribers it serves the one that publishes the odometry.
"""

from __future__ import annotations

import math
from typing import Any

from rclpy.node import Node
from rclpy.qos import QoSProfile

from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.ros.conversions import command_to_ros
from swarm_consensus.ros.drivers import deadman
from swarm_consensus.ros.drivers.deadman import STAMPED, TYPES
from swarm_consensus.ros.ticks import tick_nanoseconds
from swarm_consensus.utilities.cdr import WORLDS, pack_stamp, pack_texts

TOPIC = "cmd_vel"
# Parts of the node names of tools that subscribe with whatever type is published.
OBSERVERS = ("_ros2cli", "recorder", "rosbag", "foxglove", "rosbridge", "rqt", "plotjuggler", "rviz")
UNNAMED = "_NODE_NAME_UNKNOWN_"  # the node name of an endpoint until ROS has learnt it


def is_observer(endpoint: Any) -> bool:
    """Return whether a subscription belongs to a tool that only shows or records messages."""
    return any(part in endpoint.node_name for part in OBSERVERS)


def _drivers(node: Node, topic: str) -> list[Any]:
    """Return the subscribers of a command topic: never a deadman, and observers only if there are no others."""
    found = [each for each in node.get_subscriptions_info_by_topic(topic) if each.node_name != deadman.NAME]
    return [each for each in found if not is_observer(each)] or found


def driver_types(node: Node, topic: str) -> list[str]:
    """Return the message type of each subscriber of a command topic that may drive the vehicle."""
    return [each.topic_type for each in _drivers(node, topic)]


def node_of(endpoint: Any) -> str:
    """Return the full name of the node that has a publisher or a subscription."""
    return f"{endpoint.node_namespace.rstrip('/')}/{endpoint.node_name}"


class CommandPublisher:
    """Publishes one robot's velocity commands.

    Parameters
    ----------
    stamped
        True for TwistStamped, False for Twist, None to match the subscriber.
    frame
        The `frame_id`. Velocities are east, north, up in the world frame ("map"), and forward, left, up in any other.
    rate
        Tick rate, Hz.
    usual
        The value of `stamped` until a subscriber appears.
    """

    def __init__(
        self, node: Node, stamped: bool | None, quality: QoSProfile, frame: str, rate: int, usual: bool = True
    ) -> None:
        self._node, self._quality, self._rate = node, quality, rate
        self._detects_type = stamped is None
        self.stamped = usual if stamped is None else stamped
        self._coordinates = pack_texts(frame)
        self._in_world = frame in WORLDS
        self.topic = node.resolve_topic_name(TOPIC)
        self.publisher: Any = None  # None while the message type changes
        self._begin()

    def _begin(self) -> None:
        """Create a publisher of the current message type."""
        try:
            self.publisher = self._node.create_publisher(TYPES[self.stamped], TOPIC, self._quality)
        except RuntimeError:  # the executor releases the old publisher only after the current callback
            self.publisher = None

    def send(self, command: VelocityCommand, tick: int, heading: float = 0.0) -> None:
        """Publish a command for a vehicle with the given heading in rad."""
        if self.publisher is None:
            self._begin()
        if self.publisher is None:
            return
        if self._in_world:
            command = turned(command, heading)
        head = pack_stamp(tick_nanoseconds(tick, self._rate)) + self._coordinates if self.stamped else b""
        self.publisher.publish(command_to_ros(command, head))

    def check_subscribers(self) -> str:
        """Switch to the driver's message type if allowed. Return a warning if it may get no commands, or ''."""
        node = self._node
        drivers = _drivers(node, self.topic)
        own = TYPES[self.stamped].__name__
        if self._detects_type and {each.topic_type for each in drivers} >= STAMPED.keys():
            sensing = {node_of(each) for each in node.get_publishers_info_by_topic(node.resolve_topic_name("odom"))}
            bases = [each for each in drivers if node_of(each) in sensing]
            if not bases:
                left_out = ", ".join(node_of(each) for each in drivers if STAMPED.get(each.topic_type) != self.stamped)
                return (
                    f"{self.topic} has subscribers for both Twist and TwistStamped, and {left_out} gets no {own}:"
                    f" if that is the vehicle's driver, set stamped:={str(not self.stamped).lower()}"
                )
            drivers = bases
        subscribed = [each.topic_type for each in drivers]
        if any(STAMPED.get(kind) == self.stamped for kind in subscribed):
            return ""
        other = next((STAMPED[kind] for kind in subscribed if kind in STAMPED), None)
        if other is None:
            kinds = ", ".join(sorted(set(subscribed)))
            return f"no subscriber for {own} on {self.topic}" + (f", only for {kinds}" if kinds else "")
        if not self._detects_type:
            wanted = TYPES[other].__name__
            return (
                f"the subscriber of {self.topic} expects {wanted}, not {own}:"
                f" set stamped:={str(other).lower()}, or leave it out"
            )
        if self.publisher is not None:
            node.destroy_publisher(self.publisher)
        self.publisher, self.stamped = None, other
        return ""


def turned(command: VelocityCommand, heading: float) -> VelocityCommand:
    """Rotate a command from the heading frame to east, north, up."""
    forward, left, up = command.linear.tolist()
    cosine, sine = math.cos(heading), math.sin(heading)
    linear = command.linear.copy()
    linear[:] = cosine * forward - sine * left, sine * forward + cosine * left, up
    return VelocityCommand(linear=linear, yaw_rate=command.yaw_rate)
