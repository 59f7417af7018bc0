"""Connects a `SwarmClient` to real robots over their radio link, or to simulated ones over their topics."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from contextlib import AbstractContextManager, closing
from functools import partial
from typing import Any, TypeAlias

from diagnostic_msgs.msg import DiagnosticArray
from rclpy.clock import Clock, ClockType

from swarm_consensus.ground_station.client.errors import UnconfirmedError
from swarm_consensus.ground_station.client.swarm_client import Submitted, SwarmClient
from swarm_consensus.ground_station.relay.collector import ReportCollector
from swarm_consensus.ground_station.relay.packets import STATUS
from swarm_consensus.ros.conversions import status_from_ros
from swarm_consensus.ros.environment import client_environment
from swarm_consensus.ros.executor import EventLoop, session, visit
from swarm_consensus.ros.guarded_node import GuardedNode
from swarm_consensus.ros.link.radio_link import station_radio
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.reports import status_from_report
from swarm_consensus.ros.station.console_files import Additions, ConsoleFiles, ConsoleOptions, read_files
from swarm_consensus.ros.station.query_topics import QueryTopics
from swarm_consensus.systems.operators.public import Ruling, said

POLL_S = 0.02
ClientRequest: TypeAlias = tuple[str, Callable[[SwarmClient], Future[Any]]]  # a title, and what begins it


class ClientNode(GuardedNode):
    """The `client` gets real robots' statuses as relayed reports, so it needs none of their topics.

    In a simulation, it uses the topics of one `robot`, or else of all. Unless it `watches`, it asks for no statuses.
    """

    def __init__(self, options: ConsoleOptions, files: ConsoleFiles, robot: str = "", watches: bool = True) -> None:
        super().__init__("swarm_client", start_parameter_services=False, enable_rosout=False)
        self.client = SwarmClient(files.scenario, files.side)
        simulated = (robot,) if robot else files.names if options.seal == "simulated" else ()
        self._calls_for_reports = watches and not simulated
        self._radio = station_radio(self, self.guarded("a packet", self._on_packet), options.link, simulated)
        self._reports = ReportCollector(len(files.names), files.scenario.control.rate_hz, files.side.ears)
        self._queries = QueryTopics(self, self.client.take_packet) if simulated else None
        for name in simulated:
            self.create_subscription(DiagnosticArray, f"/{name}/status", partial(self._on_status, name), CLOCK.report)
        grows = files.scenario.control.starts == "anywhere" and self._calls_for_reports
        self._additions = Additions(options, files.names) if grows else None
        steady = Clock(clock_type=ClockType.STEADY_TIME)
        self.create_timer(POLL_S, self._poll, clock=steady)
        self.create_timer(1.0, self._grow, clock=steady)

    def _on_status(self, robot: str, message: DiagnosticArray) -> None:
        if (status := status_from_ros(message)) is not None:
            self.client.take_status(robot, status)

    def _on_packet(self, packet: bytes) -> None:
        self.client.take_packet(packet)
        for report in self._reports.take(packet, int(time.time())):
            if report.kind == STATUS and (status := status_from_report(report.data)[0]) is not None:
                self.client.take_status(self.client.names[report.robot], status, report.age)

    def _poll(self) -> None:
        for packet, robot in self.client.poll():
            if robot is not None and self._queries is not None:
                self._queries.send(self.client.names[robot], packet)
            else:
                self._radio.send(packet)
        if self._calls_for_reports:
            self._radio.send(self._reports.call(range(len(self.client.names)), (), time.monotonic()))

    def _grow(self) -> None:
        if self._additions is not None and (files := self._additions.poll()):
            self.client.grow(files.scenario, files.side)
            self._reports.count, self._reports.ears = len(files.names), files.side.ears


def request_each(
    options: ConsoleOptions, robot: str, wait: float, requests: Sequence[ClientRequest], tell: Callable[[str], None]
) -> bool:
    """Make requests one by one, up to the first that takes longer than `wait` s. Return whether all have succeeded."""
    files, left, failed = read_files(options), list(requests), list[str]()

    def make(end: Callable[[], None]) -> ClientNode:
        node, rulings = ClientNode(options, files, robot, watches=False), list[Ruling]()

        def settle(future: Future[Any]) -> None:
            (title, _), error = left.pop(0), future.exception()
            lines = [said(each) for each in rulings]
            if error is not None:
                failed.append(title)
                if all(each.why != str(error) for each in rulings):
                    lines.append(f"{title}: {error}")
            elif isinstance(result := future.result(), Submitted) and not result.is_new:
                lines = [f"{title}: submitted before, and {result.task.state}"]
            tell("\n".join(lines) or f"{title}: ordered before")
            rulings.clear()
            if left and not isinstance(error, UnconfirmedError):
                left[0][1](node.client).add_done_callback(settle)
            else:
                end()

        node.client.wait_for(wait)
        node.client.orders.on_ruling = rulings.append
        left[0][1](node.client).add_done_callback(settle)
        return node

    visit(make)
    return not failed


def await_request(
    options: ConsoleOptions, wait: float, begin: Callable[[SwarmClient], Future[Any]]
) -> tuple[SwarmClient, Future[Any]]:
    """Run a client that watches the robots until a request has ended, or for at most `wait` s."""
    files, begun = read_files(options), list[Future[Any]]()

    def make(end: Callable[[], None]) -> ClientNode:
        node = ClientNode(options, files)
        node.client.wait_for(wait)
        node.create_timer(wait, end, clock=Clock(clock_type=ClockType.STEADY_TIME))
        begun.append(begin(node.client))
        begun[0].add_done_callback(lambda _: end())
        return node

    return visit(make).client, begun[0]


def serve(options: ConsoleOptions, serving: Callable[[SwarmClient], AbstractContextManager[None]]) -> None:
    """Run a client within `serving` until SIGINT or SIGTERM. Raises `SwarmError` if a file or key is unusable."""
    files = read_files(options)
    with client_environment(), session([]):
        node = ClientNode(options, files)
        with closing(EventLoop(node)) as loop, serving(node.client):
            loop.run()
