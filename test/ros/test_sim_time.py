"""Nodes with ``use_sim_time``: a slow simulation expires nothing, and one that stands still gets a stop."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
from diagnostic_msgs.msg import DiagnosticStatus
from fakes import RATE, FakeClock, orders
from geometry_msgs.msg import TwistStamped
from rclpy.node import Node
from rclpy.parameter import Parameter
from rclpy.time import Time

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.ros.conversions import odometry_to_ros, status_from_ros
from swarm_consensus.ros.drivers.deadman import DeadmanNode
from swarm_consensus.ros.drivers.driver_node import DriverNode
from swarm_consensus.ros.robot.robot_node import REPORTS_HZ, RobotNode
from swarm_consensus.ros.station.preflight import PreflightNode
from swarm_consensus.ros.stopwatch import STALL_S, Stopwatch
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.utilities.cdr import pack_texts

SIMULATED = {"parameter_overrides": [Parameter("use_sim_time", value=True)]}


class Times:
    """Creates a node on simulated time, and sets that time and the wall time by hand."""

    def __init__(self) -> None:
        self.wall, self.node = FakeClock(), None

    def start(self, make: Callable[..., Node]) -> Any:
        self.node = make(**SIMULATED)
        self.set(100.0, 0.0)
        return self.node

    def set(self, simulated: float, wall_passed: float) -> None:
        self.wall.pass_s(wall_passed)
        self.node.get_clock().set_ros_time_override(Time(nanoseconds=round(simulated * 1e9)))


@pytest.fixture
def times(ros: int, monkeypatch: pytest.MonkeyPatch) -> Iterator[Times]:
    made, plain = Times(), Stopwatch.__init__
    monkeypatch.setattr(Stopwatch, "__init__", lambda self, simulated=None, _=None: plain(self, simulated, made.wall))
    yield made
    made.node.destroy_node()


def test_stopwatch_of_a_real_vehicle_follows_the_wall_and_never_pauses() -> None:
    wall = FakeClock()
    stopwatch = Stopwatch(None, wall)
    wall.pass_s(60.0)
    assert stopwatch() == pytest.approx(60.0)
    assert not stopwatch.is_paused()


def test_stopwatch_starts_at_the_first_clock_message_and_counts_a_reset_forwards() -> None:
    readings = iter([0, 50, 52, 1])
    stopwatch = Stopwatch(lambda: next(readings) * 10**9)
    assert [stopwatch() for _ in range(4)] == pytest.approx([0.0, 0.0, 2.0, 53.0])


def test_odometry_ages_in_simulated_time(times: Times, monkeypatch: pytest.MonkeyPatch) -> None:
    node, given = times.start(lambda **node: RobotNode(Agent(orders()), "clock", **node)), []
    monkeypatch.setattr(node._inputs, "_deliver", given.append)
    sensed = Odometry(100 * RATE, np.ones(3), np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.zeros(3))
    node._inputs._on_odometry(odometry_to_ros(sensed, 100 * RATE, RATE, pack_texts("map", "r0/base_link")))
    for simulated, wall_passed in ((100.05, 60.0), (100.6, 0.0)):  # after a pause; in a fast simulation
        times.set(simulated, wall_passed)
        node._inputs._look()
    assert [each.odometry is not None for each in given] == [True, False]


@pytest.mark.parametrize(
    ("simulated", "wall_passed", "stops"),
    [(100.01, 2 * STALL_S, False), (100.0, STALL_S, True), (3.0, 0.1, True)],
    ids=["slow", "paused or lost", "reset"],
)
def test_robot_without_a_tick_stops_unless_the_simulation_is_only_slow(
    times: Times, monkeypatch: pytest.MonkeyPatch, simulated: float, wall_passed: float, stops: bool
) -> None:
    node, sent = times.start(lambda **node: RobotNode(Agent(orders()), "clock", **node)), []
    monkeypatch.setattr(node, "stop", lambda: sent.append(True))
    node._inputs._look()
    node._watch()
    times.set(simulated, wall_passed)
    node._inputs._look()
    node._watch()
    assert bool(sent) == stops


def test_after_a_reset_the_robot_stops_at_once_and_keeps_saying_why(
    times: Times, monkeypatch: pytest.MonkeyPatch
) -> None:
    node, stops, sent = times.start(lambda **node: RobotNode(Agent(orders()), "clock", **node)), [], []
    monkeypatch.setattr(node, "stop", lambda: stops.append(True))
    monkeypatch.setattr(node._status, "publish", sent.append)
    (watch,) = (each for each in node.timers if each.callback == node._watch_clock)
    assert watch.timer_period_ns == 10**9 // RATE
    node._inputs._look()
    watch.callback()
    assert (len(stops), len(sent)) == (0, 1)
    times.set(3.0, 0.0)
    for _ in range(2 * RATE):
        watch.callback()
    assert (len(stops), len(sent)) == (2 * RATE, 1 + 2 * REPORTS_HZ)
    assert sent[-1].status[0].level == DiagnosticStatus.WARN
    assert "the clock was set back; resumes in 97.0 s" in sent[-1].status[0].message
    assert status_from_ros(sent[-1]).reason is Reason.CLOCK

    told = []
    driver = SimpleNamespace(_pilot=SimpleNamespace(told=lambda order, _: told.append(order)), _steady=times.wall)
    for message in sent:
        DriverNode._on_status(driver, message)
    assert len(told) == 1  # only a tick's status renews the arming order

    times.set(100.0 + 1.0 / RATE, 0.0)
    node._inputs._look()
    assert status_from_ros(sent[-1]).reason is not Reason.CLOCK


@pytest.mark.parametrize(
    ("simulated", "wall_passed", "stops"),
    [(100.39, 60.0, False), (100.41, 0.0, True), (100.0, STALL_S, True), (3.0, 0.0, True)],
    ids=["slow", "fast", "paused or lost", "reset"],
)
def test_deadman_times_out_in_simulated_time(
    times: Times, monkeypatch: pytest.MonkeyPatch, simulated: float, wall_passed: float, stops: bool
) -> None:
    node, sent = times.start(lambda **node: DeadmanNode(0.4, **node)), []
    monkeypatch.setattr(node, "_commands", SimpleNamespace(publish=sent.append))
    command = TwistStamped()
    command.twist.linear.x = 0.3
    node._on_command(command)
    times.set(simulated, wall_passed)
    node._look()
    assert bool(sent) == stops


@pytest.mark.parametrize(
    ("simulated", "ends", "paused"),
    [(114.0, False, False), (115.1, True, False), (100.0, True, True)],
    ids=["slow", "timeout", "paused"],
)
def test_preflight_waits_in_simulated_time(times: Times, simulated: float, ends: bool, paused: bool) -> None:
    ended: list[bool] = []
    node = times.start(lambda **node: PreflightNode(["r0"], 15.0, lambda: ended.append(True), **node))
    node._look()
    times.set(simulated, 600.0)
    node._look()
    assert (bool(ended), node.paused) == (ends, paused)
