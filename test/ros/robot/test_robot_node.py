"""One robot node over real DDS, driven by messages: what it publishes, when, and that it stops the vehicle."""

from __future__ import annotations

import gc
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import numpy as np
import pytest
from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus
from fakes import RATE, orders, simulation
from geometry_msgs.msg import Twist, TwistStamped
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.clock import Clock, ClockType
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.task import Future
from std_msgs.msg import UInt8MultiArray
from std_srvs.srv import SetBool, Trigger
from visualization_msgs.msg import MarkerArray

from swarm_consensus.errors import SwarmError
from swarm_consensus.network.frame import Frame, decode, encode
from swarm_consensus.network.tick_batch import bundle
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.messages import LifeState, Odometry, Status, TickInput, TickOutput, VelocityCommand
from swarm_consensus.ros.conversions import odometry_to_ros, status_from_ros
from swarm_consensus.ros.executor import session
from swarm_consensus.ros.qos import CLOCK, LOCKSTEP, QosProfiles
from swarm_consensus.ros.robot import inputs, robot_node
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, load_agent, with_start_checks
from swarm_consensus.ros.sim.hosting import host
from swarm_consensus.ros.sim.process_manager import ProcessManager
from swarm_consensus.ros.ticks import read_stamp
from swarm_consensus.ros.wire import frame_to_ros
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.shared_log.log_node import LogConfig
from swarm_consensus.utilities.cdr import pack_texts

BOUND_S = 30.0  # of wall time, for what takes a fraction of a second
ALONE = Path(__file__).parents[3] / "worlds" / "alone.yaml"


def odometry(tick: int, place: tuple[float, float, float]) -> bytes:
    level = np.array([0.0, 0.0, 0.0, 1.0])
    sensed = Odometry(tick, np.array(place), level, np.zeros(3), np.zeros(3))
    return odometry_to_ros(sensed, tick, RATE, pack_texts("map", "r0/base_link"))


class OtherEnd:
    """The peer of a robot's topics, and the event loop for both."""

    def __init__(self, name: str, twist: type, qualities: QosProfiles) -> None:
        self.node = Node("tester", namespace=name, enable_rosout=False, start_parameter_services=False)
        self.executor = EventsExecutor()
        self.executor.add_node(self.node)
        self.heard: dict[str, list[Any]] = {}
        self.odom = self.node.create_publisher(OdometryMessage, "odom", qualities.control)
        self.rx = self.node.create_publisher(UInt8MultiArray, "rx", qualities.air)
        self.answer: Callable[[str], None] = lambda _: None  # called with the topic of each message
        for topic, kind, quality in (
            ("cmd_vel", twist, qualities.control),
            ("tx", UInt8MultiArray, qualities.air),
            ("status", DiagnosticArray, qualities.report),
        ):
            self.listen(topic, kind, quality)
        self._wanted: Callable[[], bool] = lambda: False
        self._future = Future()

    def listen(self, topic: str, kind: type, quality: Any) -> None:
        kept = self.heard.setdefault(topic, [])

        def hear(message: Any) -> None:
            kept.append(message)
            self.answer(topic)
            if self._wanted() and not self._future.done():
                self._future.set_result(None)

        self.node.create_subscription(kind, topic, hear, quality)

    def until(self, wanted: Callable[[], bool]) -> None:
        """Spin both nodes until a condition is true."""
        self._wanted, self._future = wanted, Future()
        if not wanted():
            self.executor.spin_until_future_complete(self._future, timeout_sec=BOUND_S)
        assert wanted(), {topic: messages[-1:] for topic, messages in self.heard.items()}

    def call(self, service: str, kind: Any = Trigger, **request: bool) -> Any:
        client = self.node.create_client(kind, service)
        assert client.wait_for_service(timeout_sec=BOUND_S)
        answer = client.call_async(kind.Request(**request))
        self.executor.spin_until_future_complete(answer, timeout_sec=BOUND_S)
        assert answer.done()
        return answer.result()

    def sense(self, tick: int, place: tuple[float, float, float] = (0.0, 0.0, 1.0)) -> None:
        self.odom.publish(odometry(tick, place))

    def stimulate(self, tick: int) -> None:
        """Send the robot a lockstep tick, and wait for its whole reply."""
        self.sense(tick)
        self.rx.publish(frame_to_ros(bundle(tick, ())))
        commands, frames = self.heard["cmd_vel"], self.heard["tx"]
        self.until(lambda: bool(commands) and stamped_at(commands[-1]) == tick and len(frames) > tick)


def stamped_at(message: Any) -> int:
    return read_stamp(message.header.stamp, RATE)


def moves(twist: Twist) -> bool:
    return bool(twist.linear.x or twist.linear.y or twist.linear.z or twist.angular.z)


@pytest.fixture
def pair(ros: int, request: pytest.FixtureRequest) -> Iterator[tuple[OtherEnd, RobotNode]]:
    """A robot and its tester on one executor; by default in lockstep."""
    given_ = {"pace": "lockstep", "stamped": True} | getattr(request, "param", {})
    qualities = LOCKSTEP if given_["pace"] == "lockstep" else CLOCK
    tester = OtherEnd("r0", TwistStamped if given_["stamped"] else Twist, qualities)
    robot = RobotNode(Agent(orders()), namespace="r0", enable_rosout=False, **given_)
    tester.executor.add_node(robot)
    yield tester, robot
    tester.executor.shutdown()
    robot.destroy_node()
    tester.node.destroy_node()


def test_it_sends_a_frame_and_a_command_each_tick_and_its_status_twice_a_second(
    pair: tuple[OtherEnd, RobotNode],
) -> None:
    tester, _ = pair
    for tick in range(25):
        tester.stimulate(tick)
    tester.until(lambda: len(tester.heard["status"]) == 3)
    assert [stamped_at(message) for message in tester.heard["cmd_vel"]] == list(range(25))
    assert tester.heard["cmd_vel"][0].header.frame_id == "r0/base_link"
    # a frame holds the setpoint at the end of the period
    assert [decode(message.data.tobytes()).tick for message in tester.heard["tx"]] == list(range(1, 26))
    assert [stamped_at(message) for message in tester.heard["status"]] == [0, 10, 20]
    status = status_from_ros(tester.heard["status"][0])
    assert status is not None
    assert status.mode == "moving"


def test_halt_stops_the_robot_from_the_next_tick_on(pair: tuple[OtherEnd, RobotNode]) -> None:
    tester, _ = pair
    tester.stimulate(0)
    assert moves(tester.heard["cmd_vel"][-1].twist)
    answer = tester.call("halt")
    assert answer.success
    assert answer.message == "r0 stops until it is resumed"
    for tick in range(1, 31):
        tester.stimulate(tick)
    assert not any(moves(message.twist) for message in tester.heard["cmd_vel"][1:])
    assert len(tester.heard["cmd_vel"]) == 31
    tester.until(lambda: len(tester.heard["status"]) == 4)
    status = status_from_ros(tester.heard["status"][-1])
    assert status is not None
    assert status.mode == "halted"


def test_without_operators_orders_are_services_and_are_reported_at_once(pair) -> None:
    tester, _ = pair
    tester.stimulate(0)
    assert tester.call("disarm").success
    for tick in (1, 2):
        tester.stimulate(tick)
    tester.until(lambda: len(tester.heard["status"]) == 2)  # the next regular one is that of tick 10
    status = status_from_ros(tester.heard["status"][-1])
    assert status.armed != "armed"
    assert status.state is not LifeState.IN_SWARM


def test_a_node_that_has_not_passed_its_start_check_does_not_rejoin(tmp_path: Path) -> None:
    def start(rejoin: bool) -> Agent:
        name = load(ALONE).robots[0].name
        return load_agent(with_start_checks(RobotParameters(ALONE, name, rejoin=rejoin, storage=tmp_path, seal="none")))

    assert start(True).config.start is None  # as after an upgrade: nothing is stored
    start(False)
    agent = start(True)
    assert agent.config.start is not None
    level = np.array([0.0, 0.0, 0.0, 1.0])
    agent.tick(TickInput(0, Odometry(0, agent.config.start, level, np.zeros(3), np.zeros(3)), ()))
    agent.halt()
    agent.close()
    agent = start(True)
    assert agent.config.start is None
    assert (
        agent.tick(TickInput(1, Odometry(1, np.ones(3), level, np.zeros(3), np.zeros(3)), ())).status.mode == "halted"
    )


def test_locks_of_the_swarms_log_are_services(ros: int) -> None:
    log = LogConfig((0,), locks=("gate",))
    config = orders()
    config = replace(config, systems=(Equipment(LogComponent, log, founders=log.config(len(config.roster))),))
    robot = RobotNode(Agent(config), "lockstep", namespace="r0", enable_rosout=False)
    tester = OtherEnd("r0", TwistStamped, LOCKSTEP)
    tester.executor.add_node(robot)
    try:
        ticks = iter(range(400))
        tester.stimulate(next(ticks))
        asked = tester.call("lock/gate", SetBool, data=True)
        assert (asked.success, asked.message) == (False, "it waits for its turn; ask again")
        while not (held := tester.call("lock/gate", SetBool, data=True)).success:
            tester.stimulate(next(ticks))
        assert held.message.startswith("token ")
        given = tester.call("lock/gate", SetBool, data=False)
        assert (given.success, given.message) == (True, "given back")
        tester.stimulate(next(ticks))
        assert not tester.call("lock/gate", SetBool, data=True).success  # that ended this tenure
    finally:
        tester.executor.shutdown()
        robot.destroy_node()
        tester.node.destroy_node()


def test_markers_are_published_with_the_status_once_subscribed(pair: tuple[OtherEnd, RobotNode]) -> None:
    tester, _ = pair
    tester.listen("markers", MarkerArray, 1)
    tester.listen("neighbours", MarkerArray, 1)
    ticks = iter(range(10_000))
    while not (tester.heard["markers"] and tester.heard["neighbours"]):  # until it has discovered the subscribers
        tester.stimulate(next(ticks))
    assert {marker.ns for marker in tester.heard["markers"][0].markers} == {
        "r0/reference",
        "r0/desired",
        "r0/permitted",
    }


def test_swarm_wide_topics_carry_markers_and_diagnostics(pair: tuple[OtherEnd, RobotNode]) -> None:
    tester, _ = pair
    tester.listen("/swarm/markers", MarkerArray, 10)
    tester.listen("/diagnostics", DiagnosticArray, 10)
    ticks = iter(range(10_000))
    while not (tester.heard["/swarm/markers"] and tester.heard["/diagnostics"]):
        tester.stimulate(next(ticks))
    assert {marker.ns.partition("/")[0] for marker in tester.heard["/swarm/markers"][0].markers} == {"r0"}
    assert status_from_ros(tester.heard["/diagnostics"][0]) is not None


@pytest.mark.parametrize("pair", [{"pace": "clock", "stamped": False}, {"pace": "clock"}], indirect=True)
def test_in_real_time_it_stops_until_it_has_odometry(pair: tuple[OtherEnd, RobotNode]) -> None:
    tester, _ = pair
    twists = tester.heard["cmd_vel"]

    def newest() -> Twist:
        return twists[-1].twist if isinstance(twists[-1], TwistStamped) else twists[-1]

    tester.until(lambda: len(twists) > 3)
    assert not moves(newest())
    assert not tester.heard["tx"]  # other robots would count an empty frame as garbage
    tester.answer = lambda topic: tester.sense(0) if topic == "cmd_vel" else None
    tester.until(lambda: moves(newest()))
    statuses = tester.heard["status"]
    tester.until(lambda: bool(statuses) and statuses[-1].status[0].message == "moving")


@pytest.mark.parametrize("pair", [{"pace": "clock", "stamped": False}], indirect=True)
@pytest.mark.usefixtures("survived_errors")
def test_a_message_whose_callback_fails_is_reported_and_the_robot_drives_on(
    pair: tuple[OtherEnd, RobotNode], capfd: pytest.CaptureFixture[str]
) -> None:
    tester, _ = pair
    vehicle = tester.node.create_publisher(DiagnosticStatus, "vehicle", CLOCK.control)
    tester.answer = lambda topic: (tester.sense(0), vehicle.publish(DiagnosticStatus())) if topic == "cmd_vel" else None
    statuses, twists = tester.heard["status"], tester.heard["cmd_vel"]
    with patch.object(inputs, "vehicle_state_from_ros", side_effect=KeyError("odd")):
        tester.until(
            lambda: bool(statuses) and bool(status_from_ros(statuses[-1]).internal_error) and moves(twists[-1])
        )
    status = status_from_ros(statuses[-1])
    assert status.internal_error.startswith("dropped a message on vehicle: internal error")
    assert dict(status.refused)["internal error"] > 0
    assert "Traceback" in capfd.readouterr().err


@pytest.mark.parametrize("pair", [{"pace": "clock", "stamped": False}], indirect=True)
@pytest.mark.usefixtures("survived_errors")
def test_a_status_that_cannot_be_published_does_not_hold_up_the_command(pair: tuple[OtherEnd, RobotNode]) -> None:
    tester, robot = pair
    tester.answer = lambda topic: tester.sense(0) if topic == "cmd_vel" else None
    twists = tester.heard["cmd_vel"]
    with patch.object(robot_node, "status_to_ros", side_effect=KeyError("odd")):
        tester.until(lambda: robot.errors.dropped > 1 and bool(twists) and moves(twists[-1]))
    assert robot.errors.text.startswith("dropped its status")


def clock_at(periods: float) -> SimpleNamespace:
    return SimpleNamespace(now=lambda: SimpleNamespace(nanoseconds=round(periods * 1e9 / RATE)))


@pytest.mark.parametrize("pair", [{"pace": "clock"}], indirect=True)
@pytest.mark.parametrize(("ready", "is_sent"), [(7.98, True), (8.0, False), (12.0, False), (3.0, False)])
def test_command_is_sent_only_within_the_period_of_its_tick(
    pair: tuple[OtherEnd, RobotNode], ready: float, is_sent: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    _, robot = pair
    forward, sent = VelocityCommand(np.array([1.0, 0.0, 0.0]), 0.0), []
    robot._agent.parts.shield.gate.open(7)
    with monkeypatch.context() as patched:
        patched.setattr(robot, "get_clock", lambda: clock_at(ready))
        patched.setattr(robot._commands, "send", lambda command, *_: sent.append(command.linear[0]))
        robot._send(TickOutput(forward, b"", None), 7)
    assert sent == [1.0 if is_sent else 0.0]


@pytest.mark.parametrize(("pair", "slow"), [({"pace": "clock"}, True), ({}, False)], indirect=["pair"])
def test_slow_tick_is_logged(pair: tuple[OtherEnd, RobotNode], slow: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    _, robot = pair
    moments, said = iter((5.0, 5.2)), []
    logger = SimpleNamespace(warning=lambda words, **_: said.append(words), info=lambda words, **_: None)
    monkeypatch.setattr(robot_node, "time", SimpleNamespace(monotonic=lambda: next(moments)))
    monkeypatch.setattr(robot, "get_logger", lambda: logger)
    monkeypatch.setattr(robot, "get_clock", lambda: clock_at(7.0))
    robot._tick(TickInput(7, None, ()))
    monkeypatch.undo()
    assert said == ["a tick took 0.20 s, but the period is 0.05 s: the computer is overloaded"] * slow
    assert robot.longest_tick() == (pytest.approx(0.2) if slow else None)


@pytest.mark.parametrize("pair", [{"pace": "clock"}], indirect=True)
def test_status_has_the_longest_tick_of_the_last_ten_seconds(pair: tuple[OtherEnd, RobotNode]) -> None:
    tester, robot = pair
    robot._note_duration(60.0)
    statuses = tester.heard["status"]
    tester.until(lambda: bool(statuses) and status_from_ros(statuses[-1]).longest_tick == 60.0)
    for _ in range(200):  # at 20 Hz
        robot._note_duration(0.003)
    assert robot.longest_tick() == 0.003


@pytest.mark.parametrize("pair", [{"pace": "clock"}], indirect=True)
def test_a_vehicle_is_stopped_if_the_clock_is_set_back(pair: tuple[OtherEnd, RobotNode]) -> None:
    tester, robot = pair
    commands, reliable = tester.heard["cmd_vel"], []
    tester.node.create_subscription(TwistStamped, "cmd_vel", reliable.append, 10)  # reliable, as most drivers subscribe
    tester.answer = lambda topic: tester.sense(0) if topic == "cmd_vel" else None
    tester.until(lambda: bool(commands) and moves(commands[-1].twist))
    robot._inputs._clock = Clock(clock_type=ClockType.STEADY_TIME)  # its epoch is the machine's boot
    tester.until(lambda: not moves(commands[-1].twist))
    tester.until(lambda: bool(reliable) and not moves(reliable[-1].twist))


@pytest.mark.slow
def test_in_real_time_the_last_command_at_shutdown_is_a_stop(domain: int, tmp_path: Path) -> None:
    (world := tmp_path / "armed.yaml").write_text(f"{Path(ALONE).read_text()}armed: true\n")
    parameters = ("-p", f"scenario:={world}", "-p", "robot:=rover", "-p", "pace:=clock", "-p", "seal:=none")
    command = [sys.executable, "-m", "swarm_consensus.ros.robot.robot_node", "--ros-args", *parameters]
    with session(), subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
        tester = OtherEnd("rover", TwistStamped, CLOCK)
        commands = tester.heard["cmd_vel"]
        tester.answer = lambda topic: tester.sense(0, (0.0, 0.0, 0.06)) if topic == "cmd_vel" else None
        try:
            tester.until(lambda: bool(commands) and moves(commands[-1].twist))
            process.send_signal(signal.SIGTERM)
            tester.until(lambda: not moves(commands[-1].twist))  # its odometry never grew old
            _, said = process.communicate(timeout=BOUND_S)
            assert process.returncode == 0
            assert "Traceback" not in said
        finally:
            process.kill()
            tester.executor.shutdown()
            tester.node.destroy_node()


@pytest.fixture
def robot(ros: int) -> Iterator[RobotNode]:
    """A node that is not spun: the test calls its callbacks."""
    node = RobotNode(Agent(orders(count=3)), "lockstep", enable_rosout=False)
    yield node
    node.destroy_node()


def damaged(draw: st.DrawFn) -> bytes:
    """A valid frame with a few bytes changed, or truncated."""
    numbers = draw(st.tuples(st.integers(0, 255), st.integers(0, 2**53), st.floats(-1e7, 1e7)))
    sender, tick, place = numbers
    frame = bytearray(encode(Frame(sender, tick, tick, (place, 0.0, 1.0), (0.0, 0.0, 0.0), b"\x07", True)))
    for where, byte in draw(st.lists(st.tuples(st.integers(0, len(frame) - 1), st.integers(0, 255)), max_size=3)):
        frame[where] = byte
    return bytes(frame[: draw(st.integers(0, len(frame)))] if draw(st.booleans()) else frame)


FRAMES = st.binary(max_size=200) | st.composite(damaged)() | st.binary(max_size=1500).map(lambda tail: b"SC\x01" + tail)


@pytest.mark.slow
@settings(max_examples=200, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(frames=st.lists(FRAMES, max_size=6), bare=st.binary(max_size=100), sensed=st.tuples(*[st.floats()] * 3))
def test_no_received_bytes_or_odometry_make_a_tick_raise(
    robot: RobotNode, frames: list[bytes], bare: bytes, sensed: tuple[float, float, float]
) -> None:
    stimuli = robot._inputs
    tick = stimuli.tick + 1
    with np.errstate(all="raise", under="ignore"):  # underflow to 0 is correct
        for data in (bare, bundle(tick, frames)):
            stimuli._on_bundle(frame_to_ros(data))
        stimuli._on_odometry(odometry(tick, sensed))
    assert stimuli.tick == tick


def test_failing_behaviour_is_reported_and_the_node_continues(robot: RobotNode) -> None:
    still = np.zeros(3)
    for tick, faulty in enumerate((False, True, False)):
        robot._report(Status(f"mode {tick}", still, still, still, (), (), (), 0, faulty=faulty), tick)
    assert robot._mode == "mode 2"


def test_stalled_world_raises_and_cancels_its_alarm(ros: int) -> None:
    before = signal.getsignal(signal.SIGALRM)
    with pytest.raises(SwarmError, match=r"the world made no progress for 0\.2 s after tick 0, and was ended"):
        host(simulation(), lambda _: ProcessManager(), "fast", stall=0.2)
    assert signal.getsignal(signal.SIGALRM) is before
    assert signal.getitimer(signal.ITIMER_REAL) == (0.0, 0.0)


@pytest.mark.parametrize("pair", [{"pace": "clock"}], indirect=True)
def test_rejected_frames_are_logged_once(pair: tuple[OtherEnd, RobotNode], monkeypatch: pytest.MonkeyPatch) -> None:
    _, robot = pair
    said: list[str] = []
    logger = SimpleNamespace(warning=lambda words, **_: said.append(words), info=lambda words, **_: None)
    monkeypatch.setattr(robot, "get_logger", lambda: logger)
    still = np.zeros(3)
    for tick, refused in enumerate(((), (("late", 3),), (("forged", 1),), (("forged", 2), ("unkept", 1)))):
        robot._report(Status("moving", still, still, still, (), (), (), 0, refused=refused), tick)
    monkeypatch.undo()
    assert said == [
        "rejects frames (forged): run 'swarm preflight' to see the senders and which keys to copy",
        "rejects frames (unkept): its disk does not store their replay counters; free space on it. The radio works",
    ]


@pytest.mark.parametrize("pair", [{"pace": "clock"}], indirect=True)
def test_garbage_collection_waits_until_the_command_is_sent(pair: tuple[OtherEnd, RobotNode]) -> None:
    _, robot = pair
    enabled: list[bool] = []
    with patch.object(robot, "_send", lambda *_: enabled.append(gc.isenabled())):
        robot._tick(TickInput(1, None, ()))
    assert (enabled, gc.isenabled()) == ([False], True)


def test_a_mistyped_robot_name_leaves_no_folder(tmp_path):
    with_start_checks(RobotParameters(ALONE, "nobody", storage=tmp_path, seal="none"))
    assert not list(tmp_path.iterdir())
