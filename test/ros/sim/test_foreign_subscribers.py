"""A simulation beside a real vehicle's driver on the same computer."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest
from geometry_msgs.msg import TwistStamped
from rclpy import clock as clocks
from rclpy.node import Node
from ros.fakes import orders
from rosgraph_msgs.msg import Clock

from swarm_consensus.cli import main
from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.ros.environment import UNICAST, profile_variable
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot import foreign_subscribers
from swarm_consensus.ros.robot.commands import UNNAMED
from swarm_consensus.ros.robot.foreign_subscribers import NAMING_S, VARIABLE
from swarm_consensus.ros.robot.robot_parameters import Pace
from swarm_consensus.ros.sim.composed import Composed
from swarm_consensus.ros.sim.simulated_robot import simulated_node

STEADY = clocks.Clock(clock_type=clocks.ClockType.STEADY_TIME)
BASE = """
import os, sys, rclpy
from geometry_msgs.msg import TwistStamped
rclpy.init()
node = rclpy.create_node("base")
node.create_subscription(TwistStamped, "/rover/cmd_vel", print, 1)
print("ready", flush=True)
sys.stdin.read()
os._exit(0)
"""


@contextmanager
def subscriber(name: str) -> Iterator[None]:
    node = Node(name, start_parameter_services=False)
    node.create_subscription(TwistStamped, "/r0/cmd_vel", print, CLOCK.command)
    if name == "own_simulator":
        node.create_publisher(Clock, "/clock", 1)
    try:
        yield
    finally:
        node.destroy_node()


def test_a_simulated_robot_ends_when_a_driver_appears(ros: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(VARIABLE, "logger, plotter")
    robot, stops = simulated_node(Agent(orders()), "clock"), []
    monkeypatch.setattr(robot, "stop", lambda: stops.append(True))
    try:
        with subscriber("own_simulator"), subscriber("_ros2cli_77"), subscriber("ros_gz_bridge"), subscriber("plotter"):
            robot._tick(TickInput(1, None, ()))
            with subscriber("base"), pytest.raises(SwarmError, match=f"/base subscribes.*{VARIABLE}=base"):
                robot._tick(TickInput(2, None, ()))
        assert stops == [True]
    finally:
        robot.destroy_node()


@contextmanager
def beside_an_unnamed_subscriber(pace: Pace, monkeypatch: pytest.MonkeyPatch) -> Iterator[SimpleNamespace]:
    """Yield a robot, the subscriber, the guard's clock and the commands sent. Sleeping fails the test."""
    clock = SimpleNamespace(now=0.0, sleep=lambda _: pytest.fail("the node sleeps"), monotonic=lambda: clock.now)
    monkeypatch.setattr(foreign_subscribers, "time", clock)
    robot, sent = simulated_node(Agent(orders()), pace), []
    unnamed = SimpleNamespace(node_name=UNNAMED, node_namespace="/")
    monkeypatch.setattr(robot, "get_subscriptions_info_by_topic", lambda _: [unnamed])
    monkeypatch.setattr(robot, "_wants", lambda _: True)
    monkeypatch.setattr(robot, "stop", lambda: sent.append("stop"))
    monkeypatch.setattr(robot, "_drive", lambda _, tick: sent.append(tick))
    try:
        yield SimpleNamespace(robot=robot, subscriber=unnamed, clock=clock, sent=sent)
    finally:
        robot.destroy_node()


def test_a_robot_stands_while_a_subscriber_has_no_name_and_refuses_one_that_gets_none(
    ros: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    with beside_an_unnamed_subscriber("clock", monkeypatch) as rig:
        rig.robot._tick(TickInput(1, None, ()))
        rig.clock.now = NAMING_S
        with pytest.raises(SwarmError, match=f"/{UNNAMED} subscribes"):
            rig.robot._tick(TickInput(2, None, ()))
    assert rig.sent == ["stop", "stop"]


def test_in_lockstep_the_tick_runs_once_the_subscriber_has_a_name(ros: int, monkeypatch: pytest.MonkeyPatch) -> None:
    with beside_an_unnamed_subscriber("lockstep", monkeypatch) as rig, closing(EventLoop(rig.robot)) as loop:
        rig.robot._tick(TickInput(1, None, ()))
        assert rig.sent == []  # the simulator would take a stop for the tick's command
        rig.robot.create_timer(0.03, lambda: setattr(rig.subscriber, "node_name", "world"), clock=STEADY)
        rig.robot.create_timer(0.1, lambda: rig.sent and loop.end(), clock=STEADY)
        loop.run()
    assert rig.sent == [1]


@pytest.mark.slow
def test_a_run_does_not_start_beside_a_driver(
    domain: int, tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Composed, "start", lambda *_, **__: pytest.fail("a robot has started"))
    usual = os.environ | {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST", profile_variable(): str(UNICAST)}
    command = [sys.executable, "-c", BASE]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=usual) as base:
        assert base.stdout.readline() == b"ready\n"
        options = "--transport dds --processes one --physics kinematic --duration 1"
        assert main(["run", "alone", *options.split(), "--out", str(tmp_path / "run")]) == 2
    assert "/base subscribes to /rover/cmd_vel" in " ".join(capfd.readouterr().err.split())
