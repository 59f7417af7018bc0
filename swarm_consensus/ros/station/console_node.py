"""The operator console on ROS: a ground station that receives all frames, and a web page that shows them on a map.

==============================  ===============================  ===================================================
in ``/goal_pose``               geometry_msgs/PoseStamped        m; a proposed goal, to be confirmed on the page
in ``/<robot>/status``          diagnostic_msgs/DiagnosticArray  each robot's status
in ``/<robot>/preflight``       diagnostic_msgs/DiagnosticArray  measurements, of a few robots at a time
in ``/<robot>/discovered_map``  nav_msgs/OccupancyGrid           of one robot at a time
out, in ``asked``, ``told``     std_msgs/UInt8MultiArray         queries for a journal, and the replies
out, in ``/<robot>/task/...``   std_msgs/String                  ``submit``, ``cancel``, ``reply``; without operators
in, out ``/swarm/air``          std_msgs/UInt8MultiArray         frames, requests, notices, queries and reports; in
                                                                 simulation ``rx`` and ``tx`` of each robot instead
==============================  ===============================  ===================================================

ROS runs in the main thread and the web server in another.
"""

from __future__ import annotations

import json
import os
import secrets
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import Any

from diagnostic_msgs.msg import DiagnosticArray
from geometry_msgs.msg import PoseStamped
from nav_msgs.msg import OccupancyGrid
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from std_msgs.msg import String

from swarm_consensus.errors import UNREADABLE, SwarmError
from swarm_consensus.ground_station.console.actions import Action, ActionField, ActionRequest
from swarm_consensus.ground_station.console.background import Background
from swarm_consensus.ground_station.console.journal_reader import JournalReader
from swarm_consensus.ground_station.console.picture import SILENT_S
from swarm_consensus.ground_station.console.server import ConsoleServer, ServerThread, new_code
from swarm_consensus.ground_station.console.station import ConsoleStation
from swarm_consensus.ground_station.fleet.changes import add, note_retired, open_fleet
from swarm_consensus.ground_station.fleet.courier import AGAIN_S, Courier
from swarm_consensus.ground_station.fleet.record import GROUND, KEYS, WORLD
from swarm_consensus.ground_station.fleet.starter import HOME, START, copy_command
from swarm_consensus.ground_station.preflight.live import LivePreflight
from swarm_consensus.ground_station.relay.collector import ReportCollector
from swarm_consensus.ground_station.relay.packets import STATUS
from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.network import key_files
from swarm_consensus.network.kinds import TOLD
from swarm_consensus.robot.admission.notices import FLEET, WordKind
from swarm_consensus.robot.presets import presets
from swarm_consensus.ros.conversions import status_from_ros
from swarm_consensus.ros.discovered_map import PERIOD_S, TOPIC, grid_from_ros
from swarm_consensus.ros.environment import client_environment
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.guarded_node import GuardedNode
from swarm_consensus.ros.link.radio_link import station_radio
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.qos import CLOCK, LATCHED, TEXTS
from swarm_consensus.ros.reports import status_from_report
from swarm_consensus.ros.scenery import publish_map
from swarm_consensus.ros.station.console_files import Additions, ConsoleFiles, ConsoleOptions, read_files
from swarm_consensus.ros.station.ground_station import PARAMETERS
from swarm_consensus.ros.station.preflight import PreflightFeed, reported
from swarm_consensus.ros.station.query_topics import QueryTopics
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.operators.public import Body, Order, Ruling, includes, listener, said
from swarm_consensus.systems.shared_log.public import RADIO_ROOM, Call, call
from swarm_consensus.systems.tasks.public import PREFIX, REPLY
from swarm_consensus.utilities.cdr import WORLD_FRAME

POLL_S = 0.02  # s, polling period for orders, which bounds the latency of a halt
EVALUATE_S = 0.1  # s between the preflight evaluations of two robots
REVIEW_S = 0.5  # s, period with which the subscriptions follow the roster and the running robots
BUDGET = 50_000  # bytes/s; the map shares the radio with the robots' frames
ROLE = "administrator"
CONFIRMATION_S = 15.0  # for a robot's confirmation
_GROUP = "Fleet"
_WORDS: dict[WordKind, tuple[str, str]] = {  # label and question
    "retire": ("Retire", "Retire this robot? It stops or lands, and can never join again."),
    "away": ("Declare away", "Is this robot switched off and off the site? The others will not avoid its place."),
    "parked": ("Declare parked", "Is this robot switched off and inside a parking area?"),
}


def fleet_of(world: Path) -> Path:
    """Return the fleet's folder, given the world file of its ground station. Raises `SwarmError` for any other."""
    path = world.resolve()
    if (path.parent.name, path.name) != (GROUND, WORLD):
        raise SwarmError(f"the world file is {world}, must be {GROUND}/{WORLD} of a folder made by 'swarm fleet make'")
    return path.parents[1]


class FleetActions:
    """Changes the fleet in a folder. The actions run in the server's worker thread, so they never delay an order.

    Parameters
    ----------
    operator
        Must have the role `ROLE` in the world file.
    sim_time
        The robots run in simulated time.

    Attributes
    ----------
    send
        Transmits a packet on the radio, from any thread. The transport sets it.

    Raises
    ------
    SwarmError
        If the fleet cannot change while it runs, the fleet key is missing, or the operator lacks the role.
    """

    def __init__(self, fleet: Path, operator: str, sim_time: bool = False) -> None:
        self._fleet, self._sim_time = fleet, sim_time
        record, self._scenario = open_fleet(fleet)
        role = next((each.role for each in self._scenario.operators if each.name == operator), None)
        if role is None or not includes(role, ROLE):
            raise SwarmError(f"the role of {operator} in the world file is {role or 'none'}, must be {ROLE}")
        key_files.private_key(fleet / GROUND / KEYS, FLEET)
        self.send: Callable[[bytes], None] = lambda _: None
        self._user = record.starting.user
        self._inbox: SimpleQueue[bytes] | None = None  # while a word is being delivered
        self._closed = False

    def actions(self) -> list[Action]:
        vehicles = tuple(dict.fromkeys([*(each.vehicle for each in self._scenario.robots), *self._scenario.vehicles]))
        vehicles += tuple(name for name in presets() if name not in vehicles)
        fields = (ActionField("name", "Name"), ActionField("vehicle", "Vehicle", vehicles))
        text = [
            Action(kind, label, _GROUP, partial(self._tell, kind), "robot", question=question)
            for kind, (label, question) in _WORDS.items()
            if kind != "parked" or self._scenario.parking_m
        ]
        return [Action("add", "Add robot", _GROUP, self._add, fields=fields), *text]

    def take_packet(self, packet: bytes) -> None:
        """Handle a radio packet; called by the transport."""
        if (inbox := self._inbox) is not None:
            inbox.put(packet)

    def close(self) -> None:
        """End a delivery that is under way, so that the console can exit."""
        self._closed = True

    def _add(self, request: ActionRequest) -> str:
        name = request.values["name"].strip()
        add(self._fleet, name, request.values["vehicle"])
        copy = copy_command(self._fleet, name, self._user)
        return f"{name} is added. Copy its folder with '{copy}', then run 'sh {HOME}/{START}' on it."

    def _tell(self, kind: WordKind, request: ActionRequest) -> str:
        (name,) = request.robots
        courier = Courier(self._fleet, name, (kind,), sim_time=self._sim_time)
        self._deliver(courier)
        if "retire" in courier.accepted:
            note_retired(self._fleet, name)
        if failure := courier.failure(CONFIRMATION_S, os.environ.get("ROS_DOMAIN_ID") or "0"):
            raise SwarmError(failure)
        return "".join(f"{line}. " for line in courier.confirmations()).strip()

    def _deliver(self, courier: Courier) -> None:
        inbox = self._inbox = SimpleQueue[bytes]()
        due, end = 0.0, time.monotonic() + CONFIRMATION_S
        try:
            while not (self._closed or courier.is_finished(time.time()) or time.monotonic() >= end):
                if time.monotonic() >= due:
                    due = time.monotonic() + AGAIN_S
                    for packet in courier.packets(time.time()):
                        self.send(packet)
                with suppress(Empty):
                    courier.take(inbox.get(timeout=AGAIN_S), time.time())
        finally:
            self._inbox = None


class UnsignedTasks:
    """Sends a station's orders about tasks to a robot's topics, one at a time, in a world without operators."""

    def __init__(self, node: Node, station: ConsoleStation) -> None:
        self._node, self._station = node, station
        self._order: Body | None = None  # that awaits its reply
        self._id, self._due = "", 0.0  # of its request; s, time of the next transmission
        self._topics: dict[tuple[str, str], Any] = {}  # publishers, by robot and request

    def poll(self, now: float, answer: Ruling | None = None) -> None:
        if self._order is None or answer is not None:
            self._order, self._id, self._due = self._station.unsigned(answer), secrets.token_hex(8), now
        if isinstance(self._order, Order) and now >= self._due and (robot := self._station.contact()):
            self._due, request = now + AGAIN_S, "submit" if self._order.action == "task" else self._order.action
            if (robot, request) not in self._topics:
                self._topics[robot, request] = self._node.create_publisher(String, f"/{robot}/{PREFIX}{request}", TEXTS)
                self._node.create_subscription(String, f"/{robot}/{REPLY}", self._on_reply, TEXTS)
            content = json.loads(self._order.data) | {"id": self._id}
            self._topics[robot, request].publish(String(data=json.dumps(content)))

    def _on_reply(self, message: String) -> None:
        with suppress(*UNREADABLE, LookupError, TypeError):  # any node can publish there
            if (reply := json.loads(message.data))["id"] == self._id:
                self.poll(time.monotonic(), Ruling(1, "", "task", bool(reply["accepted"]), str(reply["reason"])))


class MapFeed:
    """Subscribes to the map of one running robot, and passes each to `show`. It pauses after a large map."""

    def __init__(self, node: Node, show: Callable[[Grid], None]) -> None:
        self._node, self._show = node, show
        self._robot = ""
        self._subscription: Any = None
        self._received = 0  # bytes since the last `update`
        self._resumes = 0.0  # s

    def update(self, running: Sequence[str], now: float) -> None:
        """Choose among the running robots; `now` is monotonic time, s."""
        if self._received > BUDGET * PERIOD_S:
            self._resumes = now + self._received / BUDGET
        self._received = 0
        if self._subscription is not None and (self._robot not in running or now < self._resumes):
            self._node.destroy_subscription(self._subscription)
            self._subscription = None
        if self._subscription is None and running and now >= self._resumes:
            self._robot = running[0]
            topic = f"/{self._robot}/{TOPIC}"
            self._subscription = self._node.create_subscription(OccupancyGrid, topic, self._on_map, LATCHED)

    def _on_map(self, message: OccupancyGrid) -> None:
        self._received += len(message.data)
        if (grid := grid_from_ros(message)) is not None:
            self._show(grid)


class ConsoleNode(GuardedNode):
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
        self._options, self._station, self._fleet, self._scenario = options, station, fleet, files.scenario
        simulated = options.seal == "simulated"
        self._reports = ReportCollector(len(files.names), files.scenario.control.rate_hz, files.side.ears)
        on_packet = self.guarded("a packet", self._on_packet)
        self._radio = station_radio(self, on_packet, options.link, files.names if simulated else ())
        if fleet is not None:
            fleet.send = self._radio.send
        self._reader = JournalReader(station, self._call)
        self._queries = QueryTopics(self, self._on_page)
        self._unsigned = None if files.scenario.operators else UnsignedTasks(self, station)
        self._ruling = self.create_publisher(String, "ruling", 10)
        station.on_ruling = lambda ruling: self._ruling.publish(String(data=said(ruling)))
        self.create_subscription(PoseStamped, "/goal_pose", self._on_goal, 10)
        self._published: dict[str, float] = {}  # s, arrival of the last message on each robot's status topic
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
        if packet[:2] == TOLD:
            self._reader.take_page(packet, time.monotonic())
        if self._fleet is not None:
            self._fleet.take_packet(packet)
        for report in self._reports.take(packet, int(time.time())):
            status, is_placed = status_from_report(report.data) if report.kind == STATUS else (None, False)
            if status is not None:
                self._station.take_report(report.robot, status, report.age, report.via if is_placed else None)
            elif self._preflight is not None and (found := reported(self._station.picture.names[report.robot], report)):
                self._preflight.live.take(found, time.monotonic())

    def _on_status(self, name: str, message: DiagnosticArray) -> None:
        status = status_from_ros(message)
        if status is not None:
            self._published[name] = time.monotonic()
            self._station.take_status(name, status)

    def _on_goal(self, message: PoseStamped) -> None:
        if message.header.frame_id in ("", WORLD_FRAME):
            self._station.propose(float(message.pose.position.x), float(message.pose.position.y))

    def _call(self, robot: str) -> Call:
        options = self._options
        asked = call(robot, self._scenario, "journal", options.seal, options.keys, options.swarm, int(time.time()))
        if options.seal != "simulated" and robot not in self._published:  # it keeps its topics on board
            asked.asker.room = RADIO_ROOM
        return asked

    def _on_page(self, page: bytes) -> None:
        self._reader.take_page(page, time.monotonic())
        self._station.take_packet(page)

    def _poll(self) -> None:
        for packet, robot in self._station.outgoing():
            if robot is not None and self._options.seal == "simulated":
                self._queries.send(self._station.picture.names[robot], packet)
            else:
                self._radio.send(packet)
        if self._preflight is not None:  # simulated robots send no reports
            asked, names = self._station.indirect(), self._station.picture.names
            measuring = [robot for robot in asked if names[robot] in self._preflight.asked]
            self._radio.send(self._reports.call(asked, measuring, time.monotonic()))
        if due := self._reader.due(time.monotonic()):
            if due[0].asker.room == RADIO_ROOM:
                self._radio.send(due[1])
            else:
                self._queries.send(due[0].robot, due[1])
        if self._unsigned is not None:
            self._unsigned.poll(time.monotonic())

    def _evaluate(self) -> None:
        if self._preflight is not None and (result := self._preflight.live.evaluate()):
            self._station.take_preflight(*result)

    def _review(self) -> None:
        if self._additions is not None and (files := self._additions.poll()):
            self._grow(files)
        now = time.monotonic()
        if self._preflight is not None:
            self._preflight.update(self._station.running(), now)
        if self._map is not None:
            self._map.update([name for name, at in self._published.items() if now - at <= SILENT_S], now)

    def _grow(self, files: ConsoleFiles) -> None:
        known, self._scenario = len(self._station.picture.names), files.scenario
        self._station.grow(files.scenario, files.robots, files.side)
        self._reports.count, self._reports.ears = len(files.names), files.side.ears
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
    code = new_code() if options.operator or (station.tasks and not scenario.operators) else ""
    with client_environment(), session([]):
        node = ConsoleNode(options, files, station, background, fleet)
        keys = key_files.folder(None if options.keys is None else str(options.keys))
        used = {"scenario": str(options.scenario), "operator": options.operator, "keys": str(keys)}
        offer_parameters(node, PARAMETERS, used | {"swarm": options.swarm or scenario.name, "seal": options.seal})
        publish_map(node, scenario)
        console = ConsoleServer(station.picture.map, station, code, background=background)
        server = ServerThread(console.app(), options.address, options.port)
        loop = EventLoop(node)
        try:
            tell(f"http://{options.address}:{server.start()}")
            if code:
                purpose = f"give orders as {options.operator}" if options.operator else "submit and cancel tasks"
                tell(f"To {purpose} log in with {code}")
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
