"""A simulated robot in lockstep: one message each way per tick, and the usual topics while subscribed."""

from __future__ import annotations

import math
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from fakes import RATE, FakeCrew, FakeLoop, FakeNode, orders, simulation
from geometry_msgs.msg import TwistStamped
from hypothesis import given
from hypothesis import strategies as st
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.task import Future
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.flight_record.events import encode as pack_input
from swarm_consensus.network.frame import FASTEST, MTU
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, Status, TickInput, TickOutput, Value, VelocityCommand
from swarm_consensus.ros.conversions import odometry_from_ros
from swarm_consensus.ros.qos import LOCKSTEP
from swarm_consensus.ros.sim.lockstep import Lockstep
from swarm_consensus.ros.sim.simulated_robot import (
    ANSWER,
    TICK,
    pack_output,
    simulated_node,
    unpack_input,
    unpack_output,
)
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros

BOUND_S = 30.0  # of wall time, for what takes a fraction of a second
ALONE = Path(__file__).parents[3] / "worlds" / "alone.yaml"
numbers = st.floats(allow_nan=False)
points = st.lists(numbers, min_size=3, max_size=3).map(np.array)


def same(first: Any, second: Any) -> bool:
    """Compare bit for bit, including nested vectors."""
    return pack_input(first) == pack_input(second)


def status(**more: Any) -> Status:
    still = np.zeros(3)
    return Status("moving", still, still, still, ("b",), (), ("fence",), 0, **more)


@pytest.mark.slow
@given(points, numbers, st.lists(st.binary(max_size=50)), st.lists(st.floats()), st.none() | numbers)
def test_tick_input_round_trip(
    place: np.ndarray, speed: float, frames: list[bytes], readings: list[float], charge: float | None
) -> None:
    odometry = Odometry(7, place, np.array([0.0, 0.0, 0.0, 1.0]), np.array([speed, 0.0, 0.0]), np.zeros(3))
    sent = TickInput(7, odometry, tuple(frames), tuple(readings), charge, "lands")
    got = unpack_input(pack_input(sent))
    assert got is not None
    assert same(got, sent)
    assert got.odometry is not None
    got.odometry.position[0] = 1.0  # the array is a writable copy


@pytest.mark.slow
@given(points, st.none() | st.builds(status, lambda2=numbers, tail=points, charge=st.floats(0, 1)))
def test_tick_output_round_trip(place: np.ndarray, told: Status | None) -> None:
    answer = unpack_output(pack_output(3, TickOutput(VelocityCommand(np.ones(3), 0.5), b"frame", told)))
    assert answer is not None
    assert (answer.tick, answer.heard, answer.command.yaw_rate) == (3, b"frame", 0.5)
    assert same(answer.status, told)


def test_numpy_scalars_and_vectors_are_serialised() -> None:
    told = status(values=(Value("heat", np.array([1, 2]), np.float64(0.5)),), systems={"own": {"load": np.float32(2)}})
    answer = unpack_output(pack_output(0, TickOutput(VelocityCommand(np.zeros(3), 0.0), b"", told)))
    assert answer is not None
    assert answer.status is not None
    assert answer.status.values[0].value.tolist() == [1.0, 2.0]
    assert answer.status.systems == {"own": {"load": 2.0}}


@pytest.mark.parametrize("bad", [math.nan, math.inf, -2.0 * FASTEST])
def test_invalid_command_becomes_a_stop(bad: float) -> None:
    for command in (VelocityCommand(np.array([0.1, bad, 0.0]), 0.0), VelocityCommand(np.ones(3), bad)):
        answer = unpack_output(pack_output(0, TickOutput(command, bytes(MTU + 1), None)))
        assert answer is not None
        assert not answer.command.linear.any()
        assert answer.command.yaw_rate == 0.0
        assert answer.heard == b""


@given(st.binary(max_size=200))
def test_invalid_bytes_are_ignored(garbage: bytes) -> None:
    assert unpack_input(garbage) is None
    assert unpack_output(garbage) is None


class World:
    """A world without ROS, whose three robots are played by the test."""

    def __init__(self, listeners: bool) -> None:
        crew, self.node, self.loop = FakeCrew(), FakeNode(), FakeLoop()
        crew.direct = True
        self.node.others = listeners
        self.simulation = simulation()
        self.driver = Lockstep(self.node, self.simulation, crew, self.loop)
        self.driver.start()

    def answer(self, told: Status | None) -> None:
        tick = self.simulation.tick
        for name in "abc":
            response = TickOutput(VelocityCommand(np.array([0.1, 0.0, 0.0]), 0.0), b"frame", told)
            self.node.hear(f"/{name}/{ANSWER}", frame_to_ros(pack_output(tick, response)))


def test_a_tick_is_one_message_to_each_robot_and_one_back() -> None:
    world = World(listeners=False)
    for tick in range(20):
        assert world.simulation.tick == tick
        world.answer(status() if tick % 10 == 0 else None)
    assert world.loop.ended
    sent = {topic: len(messages) for topic, messages in world.node.sent.items() if messages and topic != "/clock"}
    assert sent == {f"/{name}/{TICK}": 20 for name in "abc"}
    assert sorted(world.node.listeners) == [f"/{name}/{ANSWER}" for name in "abc"]


def test_odometry_is_published_every_tick_while_subscribed() -> None:
    world = World(listeners=True)
    for tick in range(20):
        world.answer(status() if tick % 10 == 0 else None)
    told = [odometry_from_ros(data, RATE) for data in world.node.sent["/a/odom"]]
    given_ = [unpack_input(frame_from_ros(data)) for data in world.node.sent[f"/a/{TICK}"]]
    assert len(told) == 20
    for (tick, odometry), tick_input in zip(told, given_, strict=True):
        assert tick_input is not None
        assert tick == tick_input.tick
        assert same(odometry, tick_input.odometry)


def test_unreadable_reply_or_reply_to_another_tick_is_ignored() -> None:
    world = World(listeners=False)
    world.answer(None)  # a node's first reply includes its status
    assert world.simulation.tick == 0
    world.answer(status())
    assert world.simulation.tick == 1
    world.node.hear(f"/a/{ANSWER}", frame_to_ros(b"garbage"))
    stale = pack_output(0, TickOutput(VelocityCommand(np.ones(3), 0.0), b"", None))
    for name in "abc":
        world.node.hear(f"/{name}/{ANSWER}", frame_to_ros(stale))
    assert world.simulation.tick == 1


class OtherSide:
    """The peer of a simulated robot's topics, over real DDS."""

    def __init__(self) -> None:
        self.node = Node("tester", namespace="r0", enable_rosout=False, start_parameter_services=False)
        self.robot = simulated_node(Agent(orders()), "lockstep")
        self.executor = EventsExecutor()
        self.executor.add_node(self.node)
        self.executor.add_node(self.robot)
        self.ticks = self.node.create_publisher(UInt8MultiArray, TICK, LOCKSTEP.control)
        self.answers: list[Any] = []
        self.commands: list[TwistStamped] = []
        self._future = Future()
        self.node.create_subscription(UInt8MultiArray, ANSWER, self._hear, LOCKSTEP.air, raw=True)

    def _hear(self, data: bytes) -> None:
        self.answers.append(unpack_output(frame_from_ros(data)))
        self._future.set_result(None)

    def tick(self, tick: int) -> None:
        level = np.array([0.0, 0.0, 0.0, 1.0])
        odometry = Odometry(tick, np.array([0.0, 0.0, 1.0]), level, np.zeros(3), np.zeros(3))
        self._future = Future()
        self.ticks.publish(frame_to_ros(pack_input(TickInput(tick, odometry, ()))))
        self.executor.spin_until_future_complete(self._future, timeout_sec=BOUND_S)

    def close(self) -> None:
        self.executor.shutdown()
        self.robot.destroy_node()
        self.node.destroy_node()


@pytest.fixture
def tester(ros: int) -> Iterator[OtherSide]:
    made = OtherSide()
    yield made
    made.close()


def test_over_dds_a_tick_has_one_reply_and_cmd_vel_is_published_once_subscribed(
    tester: OtherSide, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SWARM_SIM_SUBSCRIBERS", "tester")
    for tick in range(12):
        tester.tick(tick)
    assert [answer.tick for answer in tester.answers] == list(range(12))
    assert [answer.tick for answer in tester.answers if answer.status is not None] == [0, 10]
    tester.node.create_subscription(TwistStamped, "cmd_vel", tester.commands.append, LOCKSTEP.command)
    tick = 12
    while not tester.commands and tick < 10_000:  # until it has discovered the subscriber
        tester.tick(tick)
        tick += 1
    command = {answer.tick: answer.command for answer in tester.answers}
    first = tester.commands[0]
    stamped = round((first.header.stamp.sec + first.header.stamp.nanosec * 1e-9) * RATE)
    assert first.twist.linear.x == command[stamped].linear[0]


# the fork server's preparation, followed by a robot's start-up until its first tick
LOADS = """
import sys
from pathlib import Path
from swarm_consensus.ros.sim import fork_server
from swarm_consensus.ros.executor import session
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, load_agent
from swarm_consensus.ros.sim.simulated_robot import simulated_node
path = Path(sys.argv[1])
scenario = fork_server.prepare(fork_server.SharedSettings(str(path), "lockstep", ours=True))
before = set(sys.modules)
with session(["a"]):
    agent = load_agent(RobotParameters(path, "rover", "lockstep", seal="simulated"), scenario)
    simulated_node(agent, "lockstep").destroy_node()
print(*sorted(set(sys.modules) - before))
print(*sorted(name for name in before if name.startswith(("swarm_consensus.simulation", "swarm_consensus.evaluation"))))
"""


@pytest.mark.slow
def test_fork_server_preloads_all_robot_modules_and_no_simulator(domain: int) -> None:
    call = [sys.executable, "-c", LOADS, str(ALONE)]
    result = subprocess.run(call, capture_output=True, text=True, check=True)
    assert result.stdout.split() == []
