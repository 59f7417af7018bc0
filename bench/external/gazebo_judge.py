"""Starts a world with ``ros2 launch`` for gazebo_ros.py, and observes Gazebo's true poses and contacts."""

from __future__ import annotations

import json
import math
import os
import signal
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
import shapely
from diagnostic_msgs.msg import DiagnosticArray
from gazebo import CHASSIS, hull
from gazebo_server import read_contacts
from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.task import Future
from rosgraph_msgs.msg import Clock
from sensor_msgs.msg import LaserScan

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.executor import session
from swarm_consensus.run.gazebo.messages import read_clock
from swarm_consensus.run.gazebo.sdf import Chassis, world_sdf
from swarm_consensus.run.gazebo.transport import GazeboNode
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import dump
from swarm_consensus.simulation.pedestrians import Crowd

PATIENCE_S = 120  # of wall time, for the next step of the simulation
TRACE_S = 0.1  # between two lines of the trace


class State(NamedTuple):
    """A robot's true state: m, rad, m/s forward and rad/s."""

    x: float
    y: float
    yaw: float
    speed: float
    turn: float


class Command(NamedTuple):
    """A message on a command topic: the simulated time of its arrival, m/s and rad/s."""

    time: float
    speed: float
    turn: float


class Encounter(NamedTuple):
    """The start of a contact between a robot's hull and a pedestrian."""

    time: float  # s
    robot: str
    speed: float  # m/s, of the robot


def chassis_by_name(scenario: Scenario) -> dict[str, Chassis]:
    """Return the chassis of the presets, and of the world's vehicles that are like one."""
    return CHASSIS | {name: CHASSIS[each.like] for name, each in scenario.vehicles.items() if each.like}


class Judge(Node):
    """Records what the robots do, and runs callbacks only inside `wait`.

    If `unfiltered`, it copies ``cmd_vel_in`` to the bases, which the robots' nodes do not command. Scans reach
    the nodes through it, so that it can withhold them.
    """

    def __init__(self, scenario: Scenario, gazebo: GazeboNode, folder: Path, unfiltered: bool) -> None:
        super().__init__("judge_recorder", start_parameter_services=False)
        robots = place(scenario, np.random.default_rng(0))
        self.folder, self.names, self.model = folder, [robot.name for robot in robots], robots[0].model
        self.period, self.time = 1.0 / scenario.control.rate_hz, 0.0  # s
        self.true: dict[str, State] = {}
        self.status: dict[str, str] = {}
        self.outputs: dict[str, list[Command]] = {name: [] for name in self.names}  # on cmd_vel
        self.contacts: set[str] = set()
        self.touches: list[Encounter] = []
        self.cut: set[str] = set()  # robots that get no scans
        self.to_robot = self.to_wall = math.inf  # m, least true distance from a hull
        self.lag = 0.0  # s, largest age of a non-zero command on Gazebo's own clock; high on an overloaded computer
        self._gazebo_clock = b""
        self.trace: list[str] = []
        self.programs: dict[str, subprocess.Popen[bytes]] = {}
        self._chassis = chassis_by_name(scenario)[robots[0].vehicle]
        self._crowd = Crowd(scenario.pedestrians) if scenario.pedestrians else None
        self._touching: dict[str, tuple[float, set[int]]] = {}  # the time of each robot's state, and whom it touches
        self._walls = shapely.MultiPolygon([shapely.Polygon(each.polygon_m) for each in scenario.obstacles])
        self._active: dict[str, str] = {}
        self._stepped, self._trace_due = Future(), 0.0
        self._inputs: dict[str, Any] = {}
        self.create_subscription(Clock, "/clock", self._on_clock, 1)
        gazebo.subscribe("/clock", partial(setattr, self, "_gazebo_clock"))
        for name in self.names:
            gazebo.subscribe(f"/{name}/contacts", self._on_contacts)
            self.create_subscription(Odometry, f"/{name}/odom", partial(self._on_odometry, name), 1)
            self.create_subscription(DiagnosticArray, f"/{name}/status", partial(self._on_status, name), 10)
            self.create_subscription(TwistStamped, f"/{name}/cmd_vel", partial(self._on_output, name), 10)
            if self.model.scanners:
                relay = partial(self._on_scan, name, self.create_publisher(LaserScan, f"/{name}/relayed", 1))
                self.create_subscription(LaserScan, f"/{name}/scan", relay, 1)
            if unfiltered:
                base = self.create_publisher(TwistStamped, f"/{name}/cmd_vel", 1)
                self.create_subscription(TwistStamped, f"/{name}/cmd_vel_in", partial(base.publish), 1)
        self.events = EventsExecutor()
        self.events.add_node(self)

    def _on_contacts(self, data: bytes) -> None:
        if models := read_contacts(data):
            self.contacts = self.contacts | {" and ".join(sorted(models))}  # a copy, since this is another thread

    def _on_odometry(self, name: str, message: Odometry) -> None:
        at, turned, twist = message.pose.pose.position, message.pose.pose.orientation, message.twist.twist
        state = State(at.x, at.y, 2.0 * math.atan2(turned.z, turned.w), twist.linear.x, twist.angular.z)
        if self._crowd is not None:
            self._meet(name, state, message.header.stamp.sec + 1e-9 * message.header.stamp.nanosec, self._crowd)
        self.true[name] = state

    def _meet(self, name: str, state: State, time: float, crowd: Crowd) -> None:
        """Record new contacts. Gazebo's actors have no collisions, and its twist lags, so both come from poses."""
        gaps = shapely.distance(hull(self._chassis, *state[:3]), shapely.points(crowd.at(time))) - crowd.radius
        touched = set(np.flatnonzero(gaps <= 0.0).tolist())
        then, before = self._touching.get(name, (time, touched))
        self.touches += [Encounter(time, name, self.distance(name, state) / (time - then)) for _ in touched - before]
        self._touching[name] = time, touched

    def _on_scan(self, name: str, publisher: Any, message: LaserScan) -> None:
        if name not in self.cut:
            publisher.publish(message)

    def _on_status(self, name: str, message: DiagnosticArray) -> None:
        self.status[name] = message.status[0].message
        self._active[name] = next(pair.value for pair in message.status[0].values if pair.key == "active")

    def _on_output(self, name: str, message: TwistStamped) -> None:
        self.outputs[name].append(Command(self.time, message.twist.linear.x, message.twist.angular.z))
        if any(self.outputs[name][-1][1:]):
            stamp = message.header.stamp
            self.lag = max(self.lag, 1e-9 * (read_clock(self._gazebo_clock) - stamp.nanosec) - stamp.sec)

    def _on_clock(self, message: Clock) -> None:
        self.time = message.clock.sec + 1e-9 * message.clock.nanosec
        self._stepped.set_result(None)
        if self.time < self._trace_due:
            return
        self._trace_due = self.time + 0.99 * TRACE_S
        hulls = [hull(self._chassis, *state[:3]) for state in self.true.values()]
        for i, (name, state) in enumerate(self.true.items()):
            self.to_robot = min([self.to_robot, *shapely.distance(hulls[i], hulls[:i])])
            self.to_wall = float(np.fmin(self.to_wall, hulls[i].distance(self._walls)))  # NaN without walls
            command = self.outputs[name][-1][1:] if self.outputs[name] else ()
            numbers = {"true": np.round(state, 3).tolist(), "command": np.round(command, 3).tolist()}
            told = {"mode": self.status.get(name), "active": self._active.get(name)}
            self.trace.append(json.dumps({"time": round(self.time, 2), "robot": name, **numbers, **told}) + "\n")

    def wait(self, seconds: float, until: Callable[[], object] = lambda: False) -> bool:
        """Let simulated time pass, and return whether the condition was met before that time was over."""
        end = self.time + seconds - 1e-6
        while not until():
            if self.time >= end:
                return False
            self._step()
        return True

    def _step(self) -> None:
        for _ in range(PATIENCE_S):
            if failed := [name for name, program in self.programs.items() if program.poll()]:
                raise SwarmError(f"a program has failed; {failed[0]}.log is in the folder of --traces")
            self._stepped = Future()
            self.events.spin_until_future_complete(self._stepped, timeout_sec=1.0)
            if self._stepped.done():
                return
        raise SwarmError(f"no /clock for {PATIENCE_S} s; launch.log is in the folder of --traces")

    def send(self, name: str, speed: float, turn: float) -> None:
        """Publish a command on a robot's ``cmd_vel_in``, in m/s and rad/s."""
        if name not in self._inputs:
            self._inputs[name] = self.create_publisher(TwistStamped, f"/{name}/cmd_vel_in", 1)
        message = TwistStamped()
        message.twist.linear.x, message.twist.angular.z = float(speed), float(turn)
        self._inputs[name].publish(message)

    def distance(self, name: str, point: Sequence[float]) -> float:
        """Return a robot's true distance from a point, m."""
        return math.dist(self.true[name][:2], point[:2])


@contextmanager
def process(command: Sequence[str], log: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Run a program in a process group of its own, and end it as Ctrl-C does."""
    environment = {name: value for name, value in os.environ.items() if name != "LD_PRELOAD"}  # only the judge needs it
    with log.open("w", encoding="utf-8") as output:
        running = subprocess.Popen(command, stdout=output, stderr=output, env=environment, start_new_session=True)
    try:
        yield running
    finally:
        with suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(running.pid, signal.SIGINT)
            running.wait(30.0)
        with suppress(ProcessLookupError):
            os.killpg(running.pid, signal.SIGKILL)
        running.wait()


@contextmanager
def launched(
    scenario: Scenario, programs: dict[str, list[str]], folder: Path, factor: float, unfiltered: bool
) -> Iterator[Judge]:
    """Launch a world at a real-time `factor` beside the user's `programs`, and wait for each robot's first status.

    The folder gets ``world.yaml``, each program's output and ``trace.jsonl``.
    """
    world, sdf = folder / "world.yaml", folder / "world.sdf"
    world.write_text(dump(scenario), encoding="utf-8")
    text = world_sdf(scenario, place(scenario, np.random.default_rng(0)), chassis_by_name(scenario))
    sdf.write_text(text.replace("<real_time_factor>1<", f"<real_time_factor>{factor}<"), encoding="utf-8")
    launch = ["ros2", "launch", "swarm_consensus", "gazebo.launch.py", "gui:=false", f"world:={world}", f"sdf:={sdf}"]
    launch += [f"out:={folder / 'export'}", "scan:=relayed", *(["cmd_vel:=unused"] if unfiltered else [])]
    with ExitStack() as stack:
        signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the programs are ended too
        stack.enter_context(session())
        judge = Judge(scenario, stack.enter_context(closing(GazeboNode())), folder, unfiltered)
        stack.callback(judge.events.shutdown)
        stack.callback(lambda: (folder / "trace.jsonl").write_text("".join(judge.trace), encoding="utf-8"))
        for name, command in (programs | {"launch": launch}).items():
            judge.programs[name] = stack.enter_context(process(command, folder / f"{name}.log"))
        if not judge.wait(60.0, lambda: len(judge.status) == len(judge.true) == len(judge.names)):
            raise SwarmError("a robot sends no status; launch.log is in the folder of --traces")
        yield judge
