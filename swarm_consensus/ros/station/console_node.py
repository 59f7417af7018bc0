"""The operator console on ROS: a ground station that receives all frames, and a web page that shows them on a map.

==============================  ===============================  ===================================================
in ``/goal_pose``               geometry_msgs/PoseStamped        m; a proposed goal, to be confirmed on the page
in ``/<robot>/status``          diagnostic_msgs/DiagnosticArray  each robot's status
in ``/<robot>/preflight``       diagnostic_msgs/DiagnosticArray  measurements, of a few robots at a time
in ``/<robot>/discovered_map``  nav_msgs/OccupancyGrid           of one robot at a time
out, in ``asked``, ``told``     std_msgs/UInt8MultiArray         journal queries and replies, of one robot at a time
in, out ``/swarm/air``          std_msgs/UInt8MultiArray         frames, signed requests and notices; in simulation
                                                                 ``rx`` and ``tx`` of each robot instead
==============================  ===============================  ===================================================

ROS runs in the main thread and the web server in another.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from diagnostic_msgs.msg import DiagnosticArray
from geometry_msgs.msg import PoseStamped
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from std_msgs.msg import String

from swarm_consensus.console.background import Background
from swarm_consensus.console.picture import SILENT_S
from swarm_consensus.console.server import ConsoleServer, new_code
from swarm_consensus.console.server_thread import ServerThread
from swarm_consensus.console.station import ConsoleStation
from swarm_consensus.errors import SwarmError
from swarm_consensus.network import key_files
from swarm_consensus.preflight.live import LivePreflight
from swarm_consensus.robot.messages import Status
from swarm_consensus.ros.conversions import status_from_ros
from swarm_consensus.ros.environment import client_environment
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.scenery import publish_map
from swarm_consensus.ros.station.console_files import Additions, ConsoleFiles, ConsoleOptions, read_files
from swarm_consensus.ros.station.fleet_actions import FleetActions, fleet_of
from swarm_consensus.ros.station.ground_station import PARAMETERS, RadioTopics
from swarm_consensus.ros.station.journal_reader import JournalReader
from swarm_consensus.ros.station.map_feed import MapFeed
from swarm_consensus.ros.station.preflight import PreflightFeed
from swarm_consensus.ros.wire import WORLD_FRAME
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.operators.station import listener, said
from swarm_consensus.systems.shared_log.live import Call
from swarm_consensus.systems.shared_log.live import call as journal_call

POLL_S = 0.02  # s, polling period for orders, which bounds the latency of a halt
EVALUATE_S = 0.1  # s between the preflight evaluations of two robots
REVIEW_S = 0.5  # s, period with which the subscriptions follow the roster and the running robots


class ConsoleNode(Node):
    """Connects a station and the map's background to the robots' topics. `fleet` changes the fleet, if permitted."""

    def __init__(
        self,
        options: ConsoleOptions,
        files: ConsoleFiles,
        station: ConsoleStation,
        background: Background,
        fleet: FleetActions | None = None,
        **node: Any,
    ) -> None:
        super().__init__("ground_station", start_parameter_services=False, **node)
        self._options, self._station, self._fleet = options, station, fleet
        simulated = options.seal == "simulated"
        self._radio = RadioTopics(self, files.names if simulated else (), self._on_packet)
        if fleet is not None:
            fleet.send = self._radio.send
        self._journal = JournalReader(self, self._journal_call)
        self._ruling = self.create_publisher(String, "ruling", 10)
        station.on_ruling = lambda ruling: self._ruling.publish(String(data=said(ruling)))
        self.create_subscription(PoseStamped, "/goal_pose", self._on_goal, 10)
        self._statuses: dict[str, tuple[float, Status]] = {}  # the last of each robot, with its time of arrival
        self._follow(files.names)
        self._map = MapFeed(self, background.show) if any(robot.model.scanners for robot in files.robots) else None
        self._preflight = None if files.preflight is None else PreflightFeed(self, LivePreflight(files.preflight))
        grows = files.scenario.control.starts == "anywhere" and not simulated
        self._additions = Additions(options, files.names) if grows else None
        steady = Clock(clock_type=ClockType.STEADY_TIME)  # a halt must be sent even if simulated time stands still
        for period, callback in ((POLL_S, self._poll), (EVALUATE_S, self._evaluate), (REVIEW_S, self._review)):
            self.create_timer(period, callback, clock=steady)

    def _follow(self, names: Sequence[str]) -> None:
        for name in names:
            report = partial(self._on_status, name)
            self.create_subscription(DiagnosticArray, f"/{name}/status", report, CLOCK.report)

    def _on_packet(self, packet: bytes) -> None:
        self._station.take_packet(packet)
        if self._fleet is not None:
            self._fleet.take_packet(packet)

    def _on_status(self, name: str, message: DiagnosticArray) -> None:
        status = status_from_ros(message)
        if status is not None:
            self._statuses[name] = time.monotonic(), status
            self._station.take_status(name, status)

    def _on_goal(self, message: PoseStamped) -> None:
        if message.header.frame_id in ("", WORLD_FRAME):
            self._station.propose(float(message.pose.position.x), float(message.pose.position.y))

    def _journal_call(self, robot: str) -> Call:
        options = self._options
        where = options.seal, options.keys, options.swarm
        return journal_call(robot, options.scenario, "journal", *where, int(time.time()))

    def _poll(self) -> None:
        self._radio.send(self._station.outgoing())
        if wanted := self._station.journal_wanted():
            self._journal.ask(wanted)
        self._journal.poll()
        self._station.journal = self._journal.latest

    def _evaluate(self) -> None:
        if self._preflight is not None and (result := self._preflight.live.evaluate()):
            self._station.take_preflight(*result)

    def _review(self) -> None:
        if self._additions is not None and (files := self._additions.poll()):
            self._grow(files)
        now = time.monotonic()
        running = {name: status for name, (at, status) in self._statuses.items() if now - at <= SILENT_S}
        if self._preflight is not None:
            self._preflight.update(running, now)
        if self._map is not None:
            self._map.update(list(running), now)

    def _grow(self, files: ConsoleFiles) -> None:
        known = len(self._station.picture.names)
        self._station.grow(files.scenario, files.robots, files.side)
        if self._preflight is not None and files.preflight is not None:
            self._preflight.live.world = files.preflight
        self._follow(files.names[known:])


def serve(
    options: ConsoleOptions, tell: Callable[[str], None], background_of: Callable[[Scenario], Background] = Background
) -> None:
    """Serve the console until SIGINT or SIGTERM. `tell` receives the lines to print once the server is up.

    Raises `SwarmError` if a key is missing, the world file or background is invalid, or the address cannot be bound.
    """
    files = read_files(options)
    scenario, background = files.scenario, background_of(files.scenario)
    listen = partial(listener, scenario, files.names, "simulated", None) if options.seal == "simulated" else None
    station = ConsoleStation(scenario, files.robots, files.side, options.operator, listen=listen)
    fleet, note = _fleet(options, scenario)
    station.actions = [] if fleet is None else fleet.actions()
    code = new_code() if options.operator else ""
    with client_environment(), session([]):
        node = ConsoleNode(options, files, station, background, fleet)
        keys = key_files.folder(None if options.keys is None else str(options.keys))
        used = {"scenario": str(options.scenario), "operator": options.operator, "keys": str(keys)}
        offer_parameters(node, PARAMETERS, used | {"swarm": options.swarm or scenario.name, "seal": options.seal})
        publish_map(node, scenario)
        console = ConsoleServer(station.picture.map, station, code, background=background)
        server = ServerThread(console.app(), options.address, options.port)
        loop = EventLoop()
        loop.add(node)
        try:
            tell(f"http://{options.address}:{server.start()}")
            if options.operator:
                tell(f"To give orders as {options.operator} log in with {code}")
            if note:
                tell(f"The page cannot add or retire robots: {note}")
            loop.run()
        finally:
            if fleet is not None:
                fleet.close()
            server.stop()
            loop.close()


def _fleet(options: ConsoleOptions, scenario: Scenario) -> tuple[FleetActions | None, str]:
    """Return the actions on the fleet; or None and, if the operator may expect them, the reason."""
    if not options.operator or options.seal == "simulated" or scenario.control.starts != "anywhere":
        return None, ""
    try:
        return FleetActions(fleet_of(options.scenario), options.operator, options.sim_time), ""
    except SwarmError as error:
        return None, str(error)
