"""The operator console on ROS: a ground station that receives all frames, and a web page that shows them on a map.

===========================  ===============================  ======================================================
in ``/goal_pose``            geometry_msgs/PoseStamped        m; a proposed goal, to be confirmed on the page
in ``/<robot>/status``       diagnostic_msgs/DiagnosticArray  each robot's status
out, in ``asked``, ``told``  std_msgs/UInt8MultiArray         journal queries and replies, for one robot at a time
in, out ``/swarm/air``       std_msgs/UInt8MultiArray         frames and signed requests; in simulation ``rx`` and
                                                              ``tx`` of each robot instead
===========================  ===============================  ======================================================

ROS runs in the main thread and the web server in another. One lock guards their shared state.
"""

from __future__ import annotations

import secrets
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
from diagnostic_msgs.msg import DiagnosticArray

from swarm_consensus.console.ordering import OrderBook
from swarm_consensus.console.picture import SILENT_S, SwarmPicture
from swarm_consensus.console.server import ConsoleServer, new_code
from swarm_consensus.console.server_thread import ServerThread
from swarm_consensus.errors import SwarmError
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.link_security import FrameVerifier
from swarm_consensus.ros.conversions import status_from_ros
from swarm_consensus.ros.environment import client_environment
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.scenery import publish_map
from swarm_consensus.ros.station.ground_station import PARAMETERS, GroundStation
from swarm_consensus.ros.station.journal_reader import JournalReader
from swarm_consensus.ros.wire import WORLD_FRAME
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.operators.roles import Order, Ruling
from swarm_consensus.systems.operators.station import OperatorStation, Seal, desk, listener
from swarm_consensus.systems.shared_log.live import Call
from swarm_consensus.systems.shared_log.live import call as journal_call

LATE_TICKS = 50  # allowed age of a frame relative to the previous one: clocks differ, and frames are reordered
POLL_S = 0.02  # s, polling period for orders, which bounds the latency of a halt
WORLD_S = 2.0  # s, polling period for the world file


class ConsoleNode(GroundStation):
    """A ground station that records received frames and sends the orders given on the web page.

    Parameters
    ----------
    side
        The operator's key and the verifier of the robots' frames.
    call
        Creates the query for a robot's journal.
    listen
        Creates a new frame verifier, because a restarted simulation counts from 0 again. None for real robots, whose
        old frames must never be accepted again.
    topics
        The robots whose topics to use; empty for the radio topic.
    """

    def __init__(
        self,
        side: OperatorStation,
        picture: SwarmPicture,
        book: OrderBook,
        call: Callable[[str], Call],
        listen: Callable[[], FrameVerifier] | None = None,
        topics: Sequence[str] = (),
        **node: Any,
    ) -> None:
        self.lock = threading.Lock()
        self.picture, self.book = picture, book
        self.proposal: tuple[float, float] | None = None
        self._tick = 0  # tick of the latest frame
        self._wanted = ""  # robot whose journal the page has requested
        self.journal = JournalReader(self, call)
        super().__init__(side, topics or "", self._on_ruling, self._note, **node)
        self._follow(picture.names)
        self.create_timer(POLL_S, self._look)
        if listen is not None:
            self.create_timer(SILENT_S, lambda: self._listen_anew(listen))

    def _follow(self, names: Sequence[str]) -> None:
        for name in names:
            report = partial(self._on_status, name)
            self.create_subscription(DiagnosticArray, f"/{name}/status", report, CLOCK.report)

    def follow_additions(self, options: ConsoleOptions) -> None:
        """Watch the world file, and include the robots that ``swarm fleet add`` appends to it."""
        seen = 0

        def look() -> None:
            nonlocal seen
            with suppress(OSError, SwarmError):  # the file is being edited, or a key has not been written yet
                changed, known = options.scenario.stat().st_mtime_ns, self.picture.names
                if changed != seen:
                    scenario = load(options.scenario)
                    names = tuple(robot_names(scenario))
                    if names != known == names[: len(known)]:
                        self._side = _side(options, scenario, names)
                        with self.lock:
                            self.picture.grow(scenario, place(scenario, np.random.default_rng(0)))
                            self.book.count = len(names)
                        self._follow(names[len(known) :])
                    seen = changed

        self.create_timer(WORLD_S, look)

    def _listen_anew(self, listen: Callable[[], FrameVerifier]) -> None:
        if self.picture.is_silent(time.monotonic()):
            self._side = replace(self._side, ears=listen())

    def _note(self, frame: Any) -> None:
        with self.lock:
            if frame.tick < self._tick - LATE_TICKS:
                self.book.forget()  # a new run has started
            self._tick = frame.tick
            self.picture.take_frame(frame, time.monotonic())

    def _on_status(self, name: str, message: DiagnosticArray) -> None:
        status = status_from_ros(message)
        if status is not None:
            with self.lock:
                self.picture.take_status(name, status, time.monotonic())
                self.book.update(self.picture.status)

    def _on_ruling(self, ruling: Ruling) -> None:
        with self.lock:
            self.book.answer(ruling)

    def _on_goal(self, message: Any) -> None:
        """Store a goal as a proposal. Its publisher is not authenticated, so an operator must confirm it."""
        if message.header.frame_id in ("", WORLD_FRAME):
            place = message.pose.position
            with self.lock:
                self.proposal = round(float(place.x), 2), round(float(place.y), 2)

    def _look(self) -> None:
        with self.lock:
            body, wanted, self._wanted = self.book.due(), self._wanted, ""
        if body is not None:
            self.ask(body)
        if wanted:
            self.journal.ask(wanted)
        self.journal.poll()

    # The web server calls the following methods from its own thread.

    def moment(self) -> Mapping[str, Any]:
        """Return the current positions of all robots."""
        with self.lock:
            return self.picture.moment(time.monotonic())

    def lists(self) -> Mapping[str, Any]:
        """Return the contents of the panels next to the map."""
        now = time.monotonic()
        with self.lock:
            orders = self.book.lines(self.picture.names, self.picture.status, now)
            update = {"status": self.picture.statuses(now), "orders": orders, "proposal": self.proposal}
            update["gone"] = self.picture.gone(now)
            return update | ({} if self.journal.latest is None else {"journal": self.journal.latest})

    def give(self, words: Sequence[str], to: Sequence[str]) -> str:
        """Queue an order. Return why it is refused, or ''."""
        try:
            body = self._side.asked(words, to)
        except SwarmError as error:
            return str(error)
        text = " ".join([*words, *(["for", ", ".join(to)] if to else [])])
        with self.lock:
            return self.book.give(text, body, time.monotonic())

    def dismiss(self, place: Sequence[float]) -> None:
        """Dismiss a proposed goal, unless a newer one has replaced it."""
        with self.lock:
            if self.proposal is not None and [*self.proposal] == place:
                self.proposal = None

    def read_journal(self, robot: str) -> None:
        """Start reading a robot's journal. The default is the robot that was received most recently."""
        with self.lock:
            self._wanted = robot or self.picture.heard_last()


@dataclass(frozen=True, slots=True)
class ConsoleOptions:
    """The console's address and operator."""

    scenario: Path  # world file with placed robots, the same as on the robots
    operator: str = ""  # operator whose private key signs orders; '': read-only
    seal: Seal = "identity"  # frame authentication; ``simulated`` for a local real-time simulation
    keys: Path | None = None  # key directory
    swarm: str = ""  # swarm name that signatures are bound to
    address: str = "127.0.0.1"  # address on which the server listens
    port: int = 8765


def serve(options: ConsoleOptions, tell: Callable[[str], None]) -> None:
    """Serve the console until SIGINT or SIGTERM. `tell` receives the lines to print once the server is up.

    Raises `SwarmError` if a key is missing, the world file is invalid, or the address cannot be bound.
    """
    scenario = load(options.scenario)
    robots = place(scenario, np.random.default_rng(0))
    picture = SwarmPicture(scenario, robots)
    side = _side(options, scenario, picture.names)
    simulated = options.seal == "simulated"
    listen = partial(listener, scenario, picture.names, "simulated", None) if simulated else None
    topics = picture.names if simulated else ()
    code = new_code() if options.operator else ""

    def call(robot: str) -> Call:
        where = options.seal, options.keys, options.swarm
        return journal_call(robot, options.scenario, "journal", *where, int(time.time()))

    with client_environment(), session([]):
        node = ConsoleNode(side, picture, OrderBook(options.operator, len(robots)), call, listen, topics)
        keys = key_files.folder(None if options.keys is None else str(options.keys))
        used = {"scenario": str(options.scenario), "operator": options.operator, "keys": str(keys)}
        offer_parameters(node, PARAMETERS, used | {"swarm": options.swarm or scenario.name, "seal": options.seal})
        publish_map(node, scenario)
        if scenario.control.starts == "anywhere" and not simulated:
            node.follow_additions(options)
        console = ConsoleServer(picture.map, node, code)
        server = ServerThread(console.app(), options.address, options.port)
        loop = EventLoop()
        loop.add(node)
        try:
            tell(f"http://{options.address}:{server.start()}")
            if options.operator:
                tell(f"To give orders as {options.operator} log in with {code}")
            loop.run()
        finally:
            server.stop()
            loop.close()


def _side(options: ConsoleOptions, scenario: Scenario, names: Sequence[str]) -> OperatorStation:
    if options.operator:
        return desk(options.scenario, options.operator, (), options.seal, options.keys, options.swarm)
    ears = listener(scenario, names, options.seal, options.keys, options.swarm)
    unused = PrivateKey(secrets.token_bytes(32))  # a read-only console sends nothing
    return OperatorStation(unused, b"", ears, None, lambda *_: Order("look"))
