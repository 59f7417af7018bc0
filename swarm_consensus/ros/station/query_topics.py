"""The topics ``/<robot>/asked`` and ``/<robot>/told``, over which a ground station queries a robot's log."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from rclpy.node import Node
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.ros.qos import QUERIES
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros


class QueryTopics:
    """`on_page` gets each untrusted reply."""

    def __init__(self, node: Node, on_page: Callable[[bytes], None]) -> None:
        self._node = node
        self._on_page = on_page
        self._publishers: dict[str, Any] = {}  # by robot

    def connect(self, robot: str) -> None:
        if robot not in self._publishers:
            self._publishers[robot] = self._node.create_publisher(UInt8MultiArray, f"/{robot}/asked", QUERIES)
            self._node.create_subscription(UInt8MultiArray, f"/{robot}/told", self._on_message, QUERIES, raw=True)

    def send(self, robot: str, question: bytes) -> None:
        self.connect(robot)
        self._publishers[robot].publish(frame_to_ros(question))

    def reaches(self, robot: str) -> bool:
        """Return whether a robot subscribes to the questions. One that keeps its topics on board needs the radio."""
        self.connect(robot)
        return bool(self._publishers[robot].get_subscription_count())

    def _on_message(self, data: bytes) -> None:
        self._on_page(frame_from_ros(data))
