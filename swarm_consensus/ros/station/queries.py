"""Queries a running robot over ROS, for `swarm log ROBOT --live` and similar commands.

==============================  =========================  ===================================================
out ``/<robot>/asked``          std_msgs/UInt8MultiArray   a query, repeated until it is answered
in ``/<robot>/told``            std_msgs/UInt8MultiArray   pages of the log or journal (docs/specification/frames.md)
==============================  =========================  ===================================================

If the robot keeps these topics on board, the same packets travel on the radio, in smaller pages.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from typing import Any

from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.network.kinds import TOLD
from swarm_consensus.network.link_settings import LinkSettings
from swarm_consensus.ros.executor import visit
from swarm_consensus.ros.link.radio_link import station_radio
from swarm_consensus.ros.station.query_topics import QueryTopics
from swarm_consensus.systems.shared_log.public import RADIO_ROOM, ROOM, Call, check

POLL_S = 0.1  # s, polling period


class QueryNode(Node):
    """Queries one robot, and calls `end` once the reply is complete, has failed, or has stalled for `wait` s.

    `link` is that of real robots; None in a simulation.
    """

    def __init__(
        self,
        call: Call,
        wait: float,
        end: Callable[[], None],
        steady: Callable[[], float] = time.monotonic,
        link: LinkSettings | None = None,
        **node: Any,
    ) -> None:
        super().__init__("asker", start_parameter_services=False, enable_rosout=False, **node)
        self._asker, self._wait, self._end, self._steady = call.asker, wait, end, steady
        self._over = False
        self._robot, self._topics = call.robot, QueryTopics(self, self._on_page)
        self._topics.connect(call.robot)
        self._radio = None if link is None else station_radio(self, self._on_packet, link)
        self.create_timer(POLL_S, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _on_packet(self, packet: bytes) -> None:
        if packet[:2] == TOLD:
            self._on_page(packet)

    def _on_page(self, data: bytes) -> None:
        self._asker.take_page(data, self._steady())
        self._look()

    def _look(self) -> None:
        now = self._steady()
        radio = None if self._topics.reaches(self._robot) else self._radio
        self._asker.room = ROOM if radio is None else RADIO_ROOM
        question = self._asker.due(now)
        if radio is not None:
            radio.send(question)
        elif question is not None:
            self._topics.send(self._robot, question)
        if not self._over and (self._asker.done or self._asker.fault or self._asker.silence(now) >= self._wait):
            self._over = True
            self._end()


def ask(call: Call, wait: float, link: LinkSettings | None = None) -> None:
    """Query a robot and return when the reply is complete. The result is in ``call.asker``.

    Raises
    ------
    SwarmError
        If the robot does not reply for `wait` s, or its reply is invalid.
    KeyboardInterrupt
        On SIGINT or SIGTERM.
    """
    visit(lambda end: QueryNode(call, wait, end, link=link))
    check(call, wait, os.environ)
