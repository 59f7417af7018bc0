"""Collects the measurements of all robots for `swarm preflight` and the console.

==============================  =================================  ==========================================
in ``/<robot>/preflight``       diagnostic_msgs/DiagnosticArray    measurements, published while subscribed
in ``/<robot>/status``          diagnostic_msgs/DiagnosticArray    the robot's status
in, out ``/swarm/air``          std_msgs/UInt8MultiArray           calls and reports, if those topics are silent
==============================  =================================  ==========================================
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

from diagnostic_msgs.msg import DiagnosticArray
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from rclpy.parameter import Parameter

from swarm_consensus.errors import SwarmError
from swarm_consensus.ground_station.preflight.live import LivePreflight
from swarm_consensus.ground_station.preflight.readiness import Readiness, decode
from swarm_consensus.ground_station.preflight.report import gone
from swarm_consensus.ground_station.relay.collector import Delivery, ReportCollector
from swarm_consensus.ground_station.relay.packets import STATUS
from swarm_consensus.network.link_settings import LinkSettings
from swarm_consensus.robot.messages import Status
from swarm_consensus.ros.conversions import status_from_ros
from swarm_consensus.ros.executor import visit
from swarm_consensus.ros.link.radio_link import station_radio
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.reports import expand, status_from_report
from swarm_consensus.ros.robot.preflight_probe import MEASURED, TOPIC
from swarm_consensus.ros.stopwatch import Stopwatch

POLL_S = 0.1  # s, polling period


class PreflightNode(Node):
    """Calls `end` once all robots that have not left have reported, battery included, or after `wait` s.

    With ``use_sim_time``, `wait` is in simulated time, and a pause of the simulation ends the wait.
    With a `collector`, it calls on the `link` for the robots whose topics do not arrive.
    """

    def __init__(
        self,
        names: Sequence[str],
        wait: float,
        end: Callable[[], None],
        collector: ReportCollector | None = None,
        link: LinkSettings | None = None,
        **node: Any,
    ) -> None:
        super().__init__("preflight", start_parameter_services=False, enable_rosout=False, **node)
        self.readiness: dict[str, Readiness] = {}
        self.statuses: dict[str, Status] = {}
        self.paused = False  # simulated time stood still
        self._stopwatch, self._wall = Stopwatch.of(self), Stopwatch()
        self._names, self._until, self._end = names, self._stopwatch() + wait, end
        self._discovered = self._wall() + wait  # by then /clock has arrived, if there is one
        self._collector, self._published = collector, set[str]()  # robots whose status topic has arrived
        self._radio = None if collector is None else station_radio(self, self._on_packet, link)
        for name in names:
            self.create_subscription(DiagnosticArray, f"/{name}/{TOPIC}", partial(self._on_report, name), CLOCK.report)
            self.create_subscription(DiagnosticArray, f"/{name}/status", partial(self._on_status, name), CLOCK.report)
        self.create_timer(POLL_S, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _on_report(self, name: str, message: DiagnosticArray) -> None:
        if (measured := _measurements(name, message)) is not None:
            self.readiness[name] = measured

    def _on_status(self, name: str, message: DiagnosticArray) -> None:
        status = status_from_ros(message)
        if status is not None:
            self.statuses[name] = status
            self._published.add(name)

    def _on_packet(self, packet: bytes) -> None:
        assert self._collector is not None
        for report in self._collector.take(packet, int(time.time())):
            name = self._names[report.robot]
            if report.kind == STATUS and (status := status_from_report(report.data)[0]) is not None:
                self.statuses[name] = status
            elif (measured := reported(name, report)) is not None:
                self.readiness[name] = measured

    def _look(self) -> None:
        complete = {name for name, each in self.readiness.items() if not each.battery_pending}
        if self._collector is not None and self._radio is not None:
            asked = [robot for robot, name in enumerate(self._names) if name not in self._published]
            pending = [robot for robot in asked if self._names[robot] not in complete]
            self._radio.send(self._collector.call(asked, pending, time.monotonic()))
        absent = gone(self.statuses.values()).keys() - self.statuses.keys()
        self.paused = self._stopwatch.is_paused() and self._wall() >= self._discovered
        if (complete and complete | absent >= set(self._names)) or self._stopwatch() >= self._until or self.paused:
            self._end()


class PreflightFeed:
    """Subscribes to the robots that `live` asks to measure, and hands it their reports."""

    def __init__(self, node: Node, live: LivePreflight) -> None:
        self._node, self.live = node, live
        self._subscriptions: dict[str, Any] = {}
        self._now = 0.0
        self.asked: set[str] = set()

    def update(self, running: Mapping[str, Status], now: float) -> None:
        """Adjust the subscriptions to the statuses of the running robots; `now` is monotonic time, s."""
        self.asked, self._now = self.live.ask(running, now), now
        for name in self._subscriptions.keys() - self.asked:
            self._node.destroy_subscription(self._subscriptions.pop(name))
        for name in self.asked - self._subscriptions.keys():
            topic, report = f"/{name}/{TOPIC}", partial(self._on_report, name)
            self._subscriptions[name] = self._node.create_subscription(DiagnosticArray, topic, report, CLOCK.report)

    def _on_report(self, name: str, message: DiagnosticArray) -> None:
        if (measured := _measurements(name, message)) is not None:
            self.live.take(measured, self._now)


def _measurements(name: str, message: DiagnosticArray) -> Readiness | None:
    values = {pair.key: pair.value for status in message.status[:1] for pair in status.values}
    measured = decode(values.get(MEASURED, ""))
    return measured if measured is not None and measured.robot == name else None


def reported(name: str, report: Delivery) -> Readiness | None:
    """Return the measurements in a robot's report; None if it has none."""
    measured = decode(expand(report.data))
    return measured if measured is not None and measured.robot == name else None


def listen(
    names: Sequence[str],
    wait: float,
    sim_time: bool = False,
    collector: ReportCollector | None = None,
    link: LinkSettings | None = None,
) -> tuple[dict[str, Readiness], dict[str, Status]]:
    """Return the measurements and statuses of the robots that report within `wait` s.

    Raises `KeyboardInterrupt` on SIGINT or SIGTERM, and `SwarmError` if `sim_time` is set but does not advance.
    """
    overrides = [Parameter("use_sim_time", value=sim_time)]
    node = visit(lambda end: PreflightNode(names, wait, end, collector, link, parameter_overrides=overrides))
    if node.paused:
        raise SwarmError("--sim-time: simulated time (/clock) is not advancing: start or resume the simulation")
    return node.readiness, node.statuses
