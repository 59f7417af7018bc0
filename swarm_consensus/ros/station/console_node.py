"""The operator console on ROS: a ground station that receives all frames, and a web page that shows them on a map.

===========================  ===============================  ======================================================
in ``/goal_pose``            geometry_msgs/PoseStamped        m; a proposed goal, to be confirmed on the page
in ``/<robot>/status``       diagnostic_msgs/DiagnosticArray  each robot's status
out, in ``asked``, ``told``  std_msgs/UInt8MultiArray         journal queries and replies, for one robot at a time
in, out ``/swarm/air``       std_msgs/UInt8MultiArray         frames and signed requests; in simulation ``rx`` and
                                                              ``tx`` of each robot instead
===========================  ===============================  ======================================================

ROS runs in the main thread and the web server in another.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
from diagnostic_msgs.msg import DiagnosticArray
from geometry_msgs.msg import PoseStamped
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from std_msgs.msg import String

from swarm_consensus.console.server import ConsoleServer, new_code
from swarm_consensus.console.server_thread import ServerThread
from swarm_consensus.console.station import Station
from swarm_consensus.errors import SwarmError
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.ros.conversions import status_from_ros
from swarm_consensus.ros.environment import client_environment
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.scenery import publish_map
from swarm_consensus.ros.station.ground_station import PARAMETERS, Radio
from swarm_consensus.ros.station.journal_reader import JournalReader
from swarm_consensus.ros.wire import WORLD_FRAME
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.operators.roles import Order
from swarm_consensus.systems.operators.station import OperatorStation, Seal, desk, listener, said
from swarm_consensus.systems.shared_log.live import Call
from swarm_consensus.systems.shared_log.live import call as journal_call

POLL_S = 0.02  # s, polling period for orders, which bounds the latency of a halt
WORLD_S = 2.0  # s, polling period for the world file


class ConsoleNode(Node):
    """Connects a `Station` to the robots' topics.

    Parameters
    ----------
    call
        Creates the query for a robot's journal.
    topics
        The simulated robots whose topics to use; empty for the radio topic.
    """

    def __init__(self, station: Station, call: Callable[[str], Call], topics: Sequence[str] = (), **node: Any) -> None:
        super().__init__("ground_station", start_parameter_services=False, **node)
        self._station = station
        self._radio = Radio(self, topics, station.take_packet)
        self._journal = JournalReader(self, call)
        self._ruling = self.create_publisher(String, "ruling", 10)
        station.on_ruling = lambda ruling: self._ruling.publish(String(data=said(ruling)))
        self.create_subscription(PoseStamped, "/goal_pose", self._on_goal, 10)
        self._follow(station.picture.names)
        # A halt must be sent even if simulated time stands still.
        self.create_timer(POLL_S, self._poll, clock=Clock(clock_type=ClockType.STEADY_TIME))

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
                changed, known = options.scenario.stat().st_mtime_ns, self._station.picture.names
                if changed != seen:
                    scenario = load(options.scenario)
                    names = tuple(robot_names(scenario))
                    if names != known == names[: len(known)]:
                        robots = place(scenario, np.random.default_rng(0))
                        self._station.grow(scenario, robots, _side(options, scenario, names))
                        self._follow(names[len(known) :])
                    seen = changed

        self.create_timer(WORLD_S, look)

    def _on_status(self, name: str, message: DiagnosticArray) -> None:
        status = status_from_ros(message)
        if status is not None:
            self._station.take_status(name, status)

    def _on_goal(self, message: PoseStamped) -> None:
        if message.header.frame_id in ("", WORLD_FRAME):
            self._station.propose(float(message.pose.position.x), float(message.pose.position.y))

    def _poll(self) -> None:
        self._radio.send(self._station.outgoing())
        if wanted := self._station.journal_wanted():
            self._journal.ask(wanted)
        self._journal.poll()
        self._station.journal = self._journal.latest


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
    names, simulated = tuple(robot_names(scenario)), options.seal == "simulated"
    listen = partial(listener, scenario, names, "simulated", None) if simulated else None
    station = Station(scenario, robots, _side(options, scenario, names), options.operator, listen=listen)
    code = new_code() if options.operator else ""

    def call(robot: str) -> Call:
        where = options.seal, options.keys, options.swarm
        return journal_call(robot, options.scenario, "journal", *where, int(time.time()))

    with client_environment(), session([]):
        node = ConsoleNode(station, call, names if simulated else ())
        keys = key_files.folder(None if options.keys is None else str(options.keys))
        used = {"scenario": str(options.scenario), "operator": options.operator, "keys": str(keys)}
        offer_parameters(node, PARAMETERS, used | {"swarm": options.swarm or scenario.name, "seal": options.seal})
        publish_map(node, scenario)
        if scenario.control.starts == "anywhere" and not simulated:
            node.follow_additions(options)
        console = ConsoleServer(station.picture.map, station, code)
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
