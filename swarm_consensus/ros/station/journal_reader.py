"""Reads robots' journals for the operator console, over the topics of `queries`."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from rclpy.node import Node
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.console.journal import journal_for_page
from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.qos import QUERIES
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros
from swarm_consensus.systems.shared_log.live import Call, believed

WAIT_S = 5.0  # s without progress after which a query is abandoned
PAUSE_S = 1.0  # s between two queries: any viewer of the page can request them, and orders have priority


class JournalReader:
    """Queries one journal at a time. Call all methods from the thread that spins the node.

    `call` creates the query for a robot, or raises `SwarmError`.
    """

    def __init__(self, node: Node, call: Callable[[str], Call]) -> None:
        self.latest: dict[str, Any] | None = None  # the last journal, formatted for the page
        self._node, self._call = node, call
        self._under_way: Call | None = None
        self._free = 0.0  # s, earliest time of the next query
        self._topics: dict[str, Any] = {}  # publishers, by robot

    def ask(self, robot: str) -> None:
        """Start a query, unless one is in progress or was started less than `PAUSE_S` ago."""
        now = time.monotonic()
        if self._under_way is not None or now < self._free:
            return
        self._free = now + PAUSE_S
        try:
            self._under_way = call = self._call(robot)
        except SwarmError as error:
            self._end(robot, str(error))
            return
        if robot not in self._topics:
            queries, replies = call.topics
            self._topics[robot] = self._node.create_publisher(UInt8MultiArray, queries, QUERIES)
            self._node.create_subscription(UInt8MultiArray, replies, self._on_page, QUERIES, raw=True)

    def _on_page(self, data: bytes) -> None:
        if self._under_way is not None:
            self._under_way.asker.take_page(frame_from_ros(data), time.monotonic())

    def poll(self) -> None:
        """Send the request that is due, and store the journal once it is complete."""
        call = self._under_way
        if call is None:
            return
        now = time.monotonic()
        question = call.asker.due(now)
        if question is not None:
            self._topics[call.robot].publish(frame_to_ros(question))
        if call.asker.done:
            try:
                with believed(call):
                    self.latest = journal_for_page(call)
                self._under_way = None
            except SwarmError as error:
                self._end(call.robot, str(error))
        elif call.asker.fault or call.asker.silence(now) >= WAIT_S:
            self._end(call.robot, call.asker.fault or f"no answer within {WAIT_S:g} s")

    def _end(self, robot: str, wrong: str) -> None:
        self.latest, self._under_way = {"robot": robot, "wrong": wrong, "lines": []}, None
