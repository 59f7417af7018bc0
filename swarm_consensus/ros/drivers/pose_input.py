"""Receives one rigid body's poses from motion capture, in the message type that the topic's publisher uses."""

from __future__ import annotations

from collections.abc import Callable
from importlib import import_module
from typing import Any

from geometry_msgs.msg import Pose, PoseStamped
from rclpy.node import Node
from std_msgs.msg import Header

from swarm_consensus.errors import nearest
from swarm_consensus.ros.qos import CLOCK

TOPIC = "pose"
INTERFACES = "motion_capture_tracking_interfaces"
_SINGLE = "geometry_msgs/msg/PoseStamped"
_TYPES = (_SINGLE, f"{INTERFACES}/msg/NamedPoseArray", f"{INTERFACES}/msg/NamedPoseArrayV2")


class PoseInput:
    """Call `look` a few times per second. `body` is the name in an array of poses, and `take` gets each pose."""

    def __init__(self, node: Node, body: str, take: Callable[[Header, Pose], None]) -> None:
        self._node = node
        self._body = body
        self._take = take
        self._topic = node.resolve_topic_name(TOPIC)
        self._kind = _SINGLE
        self._subscription: Any = None
        self._fault = ""  # why it cannot receive what is published
        self._has_heard = False  # since the last `take_trouble`
        self._others: list[str] = []  # the names in the last array that lacked the body, since then
        self._subscribe()  # at once: a discovery server shows a node only the publishers of its own topics

    def look(self) -> None:
        """Change to the publishers' message type, since a node can use only one type for a topic."""
        offered = sorted({each.topic_type for each in self._node.get_publishers_info_by_topic(self._topic)})
        usable = [each for each in offered if each in _TYPES]
        if usable and self._kind not in usable:
            self._kind = usable[0]
            if self._subscription is not None:
                self._node.destroy_subscription(self._subscription)
            self._subscription = None  # until the next call: the executor releases the old type after this one
        elif self._subscription is None:
            self._subscribe()
        else:
            is_unknown = bool(offered) and not usable
            self._fault = f"it is a {offered[0]}, must be a PoseStamped or a NamedPoseArray" if is_unknown else ""

    def take_trouble(self) -> str:
        """Return why no pose has arrived since the last call, with the repair; '' if one has."""
        repair = "start the motion-capture client, and check that the rigid body is tracked and has this name"
        if self._others:
            lacking = f"its poses lack the rigid body '{self._body}'{nearest(self._body, self._others)}"
            repair = f"{lacking}; check that it is tracked, or name it with mocap_body:="
        trouble = "" if self._has_heard else f"no pose on {self._topic}: {self._fault or repair}"
        self._has_heard = False
        self._others = []
        return trouble

    def _subscribe(self) -> None:
        package, _, name = self._kind.split("/")
        try:
            kind = getattr(import_module(f"{package}.msg"), name)
        except (ImportError, AttributeError) as error:
            self._fault = f"{self._kind} can't be imported ({error}); install {package}, and start this node again"
            return
        receive = self._on_pose if self._kind == _SINGLE else self._on_array
        self._subscription = self._node.create_subscription(kind, TOPIC, receive, CLOCK.control)  # best-effort
        self._fault = ""

    def _on_pose(self, message: PoseStamped) -> None:
        self._has_heard = True
        self._take(message.header, message.pose)

    def _on_array(self, message: Any) -> None:
        """Take the body's entry. motion_capture_tracking leaves out a body that its own tracker has lost."""
        pose = next((each.pose for each in message.poses if each.name == self._body), None)
        if pose is None:
            self._others = [each.name for each in message.poses]
        else:
            self._has_heard = True
            self._take(message.header, pose)
