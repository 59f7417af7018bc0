"""Reads robots' journals for the operator's map, one at a time, by the topics of `queries`."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from rclpy.node import Node
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.console.journal import told_journal
from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.qos import QUESTIONS
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros
from swarm_consensus.systems.shared_log.live import Call, believed

WAIT_S = 5.0  # s without anything of use, after which a robot is given up
PAUSE_S = 1.0  # s between two journals: whoever opens the page may ask for them, and orders go first


class JournalReader:
    """Asks for one journal at a time; all calls come from the thread that serves the node.

    Parameters
    ----------
    node
        That asks.
    call
        Returns what it takes to ask a robot; raises SwarmError if nobody can.
    """

    def __init__(self, node: Node, call: Callable[[str], Call]) -> None:
        self.told: dict[str, Any] | None = None  # the last journal, as a page shows it
        self._node, self._call = node, call
        self._under_way: Call | None = None
        self._free = 0.0  # s, from when on another one may be asked
        self._topics: dict[str, Any] = {}  # publishers, by robot

    def ask(self, robot: str) -> None:
        """Ask a robot, unless another one is being asked, or was just then."""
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
            asked, told = call.topics
            self._topics[robot] = self._node.create_publisher(UInt8MultiArray, asked, QUESTIONS)
            self._node.create_subscription(UInt8MultiArray, told, self._on_page, QUESTIONS, raw=True)

    def _on_page(self, data: bytes) -> None:
        if self._under_way is not None:
            self._under_way.asker.take_page(frame_from_ros(data), time.monotonic())

    def look(self) -> None:
        """Send what is due, and take in what is whole."""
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
                    self.told = told_journal(call)
                self._under_way = None
            except SwarmError as error:
                self._end(call.robot, str(error))
        elif call.asker.fault or call.asker.silence(now) >= WAIT_S:
            self._end(call.robot, call.asker.fault or f"no answer within {WAIT_S:g} s")

    def _end(self, robot: str, wrong: str) -> None:
        self.told, self._under_way = {"robot": robot, "wrong": wrong, "lines": []}, None
