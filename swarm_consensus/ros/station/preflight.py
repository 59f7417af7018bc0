"""Collects the measurements of all robots for `swarm preflight`.

==============================  =================================  ==========================================
in ``/<robot>/preflight``       diagnostic_msgs/DiagnosticArray    measurements, published while subscribed
in ``/<robot>/status``          diagnostic_msgs/DiagnosticArray    the robot's status
==============================  =================================  ==========================================
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from diagnostic_msgs.msg import DiagnosticArray
from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.preflight.readiness import Readiness, decode
from swarm_consensus.ros.executor import visit
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot.preflight_probe import MEASURED, TOPIC

POLL_S = 0.1  # s, polling period


class PreflightNode(Node):
    """Calls `end` once every robot has reported its measurements, battery included, or after `wait` s."""

    def __init__(self, names: Sequence[str], wait: float, end: Callable[[], None], **node: Any) -> None:
        super().__init__("preflight", start_parameter_services=False, enable_rosout=False, **node)
        self.readiness: dict[str, Readiness] = {}
        self.modes: dict[str, str] = {}
        self._names, self._until, self._end = names, time.monotonic() + wait, end
        for name in names:
            self.create_subscription(DiagnosticArray, f"/{name}/{TOPIC}", partial(self._on_report, name), CLOCK.report)
            self.create_subscription(DiagnosticArray, f"/{name}/status", partial(self._on_status, name), CLOCK.report)
        self.create_timer(POLL_S, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _on_report(self, name: str, message: DiagnosticArray) -> None:
        values = {pair.key: pair.value for status in message.status[:1] for pair in status.values}
        measured = decode(values.get(MEASURED, ""))
        if measured is not None and measured.robot == name:
            self.readiness[name] = measured

    def _on_status(self, name: str, message: DiagnosticArray) -> None:
        if message.status:
            self.modes[name] = message.status[0].message

    def _look(self) -> None:
        complete = sum(not each.battery_pending for each in self.readiness.values())
        if complete == len(self._names) or time.monotonic() >= self._until:
            self._end()


def listen(names: Sequence[str], wait: float) -> tuple[dict[str, Readiness], dict[str, str]]:
    """Return the measurements and status modes of the robots that report within `wait` s.

    Raises `KeyboardInterrupt` on SIGINT or SIGTERM.
    """
    node = visit(lambda end: PreflightNode(names, wait, end))
    return node.readiness, node.modes
