"""Tick inputs: complete, ordered and unique in lockstep; fresh and bounded in real time."""

from __future__ import annotations

import numpy as np
import pytest
from fakes import RATE, FakeClock, FakeNode, orders
from hypothesis import given
from hypothesis import strategies as st
from sensor_msgs.msg import BatteryState
from std_msgs.msg import Float64MultiArray

from swarm_consensus.network.frame import FrameError
from swarm_consensus.network.tick_batch import bundle, unbundle
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Fix, LifeState, Odometry, TickInput, VehicleState
from swarm_consensus.ros.conversions import charge_to_ros, odometry_to_ros, readings_to_ros, vehicle_state_to_ros
from swarm_consensus.ros.drivers.driver_node import vehicle_to_ros
from swarm_consensus.ros.qos import CLOCK, LOCKSTEP
from swarm_consensus.ros.robot.inputs import DEADMAN_S, OLD_CHARGE_S, FromClock, FromWorld
from swarm_consensus.ros.ticks import tick_nanoseconds
from swarm_consensus.ros.wire import frame_to_ros
from swarm_consensus.utilities.cdr import pack_texts

FRAMES = pack_texts("map", "r0/base_link")


def odometry(tick: int, speed: float = 0.0) -> bytes:
    level = np.array([0.0, 0.0, 0.0, 1.0])
    sensed = Odometry(tick, np.array([float(tick), 0.0, 0.0]), level, np.array([speed, 0.0, 0.0]), np.zeros(3))
    return odometry_to_ros(sensed, tick, RATE, FRAMES)


def heard(tick: int) -> bytes:
    return frame_to_ros(bundle(tick, (b"frame %d" % tick,)))


def from_world() -> tuple[FakeNode, list[TickInput]]:
    node, stimuli = FakeNode(), list[TickInput]()
    FromWorld(node, RATE, LOCKSTEP, stimuli.append)
    return node, stimuli


def readings(tick: int, *numbers: float) -> Float64MultiArray:
    message = Float64MultiArray()
    readings_to_ros(numbers, tick, message)
    return message


def test_a_simulated_drone_waits_for_its_drivers_report_of_the_same_tick() -> None:
    node, stimuli, battery = FakeNode(), list[TickInput](), BatteryState()
    FromWorld(node, RATE, LOCKSTEP, stimuli.append, driver=True)
    charge_to_ros(float("nan"), 1, RATE, battery)
    for topic, message in (("odom", odometry(1)), ("rx", heard(1)), ("battery", battery)):
        node.hear(topic, message)
    assert stimuli == []
    vehicle = VehicleState(LifeState.FAILSAFE, Fix.GLITCH, 5.0, 1.0)
    node.hear("vehicle", vehicle_to_ros("r0", "stopped", "", {**vehicle_state_to_ros(vehicle), "tick": "1"}))
    assert [(each.away, each.vehicle, each.charge) for each in stimuli] == [("stopped", vehicle, None)]


def test_a_robot_with_sensors_waits_for_its_readings_of_the_same_tick() -> None:
    node, stimuli = FakeNode(), list[TickInput]()
    FromWorld(node, RATE, LOCKSTEP, stimuli.append, readings=2)
    node.hear("readings", readings(0, 7.0, 8.0))
    node.hear("odom", odometry(1))
    node.hear("rx", heard(1))
    node.hear("readings", Float64MultiArray(data=[5.0]))  # has no tick
    assert stimuli == []
    node.hear("readings", readings(1, 9.0, 8.5))
    (tick_input,) = stimuli
    assert (tick_input.tick, tick_input.readings) == (1, (9.0, 8.5))


def test_stale_readings_are_dropped() -> None:
    node, stimuli, steady = FakeNode(), list[TickInput](), FakeClock()
    source = FromClock(node, RATE, CLOCK, stimuli.append, steady, readings=1)
    node.hear("readings", Float64MultiArray(data=[5.0]))
    for passed in (1 / RATE, DEADMAN_S):
        node.clock.pass_s(passed)
        steady.pass_s(passed)
        source._look()
    assert [tick_input.readings for tick_input in stimuli] == [(5.0,), ()]


def charged(tick: int, share: float) -> BatteryState:
    message = BatteryState()
    charge_to_ros(share, tick, RATE, message)
    return message


def test_a_robot_with_a_battery_waits_for_its_charge_of_the_same_tick() -> None:
    node, stimuli = FakeNode(), list[TickInput]()
    FromWorld(node, RATE, LOCKSTEP, stimuli.append, battery=True)
    node.hear("battery", charged(0, 0.75))
    node.hear("odom", odometry(1))
    node.hear("rx", heard(1))
    assert stimuli == []
    node.hear("battery", charged(1, 0.5))
    assert [(each.tick, each.charge) for each in stimuli] == [(1, 0.5)]


def test_stale_charge_is_dropped() -> None:
    node, stimuli, steady = FakeNode(), list[TickInput](), FakeClock()
    source = FromClock(node, RATE, CLOCK, stimuli.append, steady, battery=True)
    node.hear("battery", charged(0, 0.5))
    for passed in (1 / RATE, OLD_CHARGE_S):
        node.clock.pass_s(passed)
        steady.pass_s(passed)
        source._look()
    assert [tick_input.charge for tick_input in stimuli] == [0.5, None]


def test_odometry_or_bundle_alone_gives_no_input() -> None:
    node, stimuli = from_world()
    node.hear("odom", odometry(0))
    node.hear("odom", odometry(1))
    node.hear("rx", heard(0))
    assert stimuli == []
    node.hear("rx", heard(1))
    (tick_input,) = stimuli
    assert tick_input.tick == 1
    assert tick_input.odometry is not None
    assert tick_input.odometry.position[0] == 1.0
    assert tick_input.frames == (b"frame 1",)


def test_late_message_does_not_replace_a_newer_one() -> None:
    node, stimuli = from_world()
    for topic, message in (("odom", odometry(5)), ("odom", odometry(4)), ("rx", heard(5))):
        node.hear(topic, message)
    assert [tick_input.tick for tick_input in stimuli] == [5]


def test_silent_sensor_still_completes_an_input() -> None:
    node, stimuli = from_world()
    node.hear("odom", odometry_to_ros(None, 3, RATE, FRAMES))
    node.hear("rx", heard(3))
    assert [(tick_input.tick, tick_input.odometry) for tick_input in stimuli] == [(3, None)]


@pytest.mark.slow
@given(st.lists(st.tuples(st.sampled_from(["odom", "rx"]), st.integers(0, 6)), max_size=30))
def test_inputs_are_complete_unique_and_ordered_for_any_arrival_order(arrivals: list[tuple[str, int]]) -> None:
    node, stimuli = from_world()
    for topic, tick in arrivals:
        node.hear(topic, odometry(tick) if topic == "odom" else heard(tick))
    ticks = [tick_input.tick for tick_input in stimuli]
    assert ticks == sorted(set(ticks))
    for tick_input in stimuli:
        assert tick_input.odometry is not None
        assert tick_input.odometry.tick == tick_input.tick
        assert tick_input.frames == (b"frame %d" % tick_input.tick,)
    newest = {topic: max((tick for name, tick in arrivals if name == topic), default=-1) for topic in ("odom", "rx")}
    if newest["odom"] == newest["rx"] >= 0:
        assert ticks[-1] == newest["rx"]


@given(st.binary(max_size=200) | st.binary(max_size=200).map(lambda tail: b"SB" + tail))
def test_non_bundle_is_ignored_in_lockstep(garbage: bytes) -> None:
    try:
        unbundle(garbage)
    except FrameError:
        node, stimuli = from_world()
        rubbish = frame_to_ros(garbage)
        for topic, message in (("odom", odometry(0)), ("rx", rubbish), ("rx", heard(0)), ("rx", rubbish)):
            node.hear(topic, message)
        assert [tick_input.tick for tick_input in stimuli] == [0]


class ByTheClock:
    """A `FromClock` with manual clocks."""

    def __init__(self) -> None:
        self.node, self.steady, self.stimuli = FakeNode(), FakeClock(), list[TickInput]()
        FromClock(self.node, RATE, CLOCK, self.stimuli.append, self.steady)

    def look(self, tick: int) -> list[TickInput]:
        """Set the node's clock to the start of a tick, and return the resulting inputs."""
        before = len(self.stimuli)
        self.node.clock.nanoseconds = tick_nanoseconds(tick, RATE)
        for timer in self.node.timers:
            timer()
        return self.stimuli[before:]


@pytest.fixture
def by_the_clock() -> ByTheClock:
    return ByTheClock()


def test_one_input_per_period_at_any_polling_rate(by_the_clock: ByTheClock) -> None:
    assert [len(by_the_clock.look(tick)) for tick in (7, 7, 7, 8, 8, 11)] == [1, 0, 0, 1, 0, 1]


def test_unstarted_paused_or_rewound_clock_gives_no_tick(by_the_clock: ByTheClock) -> None:
    assert by_the_clock.look(0) == []  # simulated time before the first /clock message
    assert len(by_the_clock.look(50)) == 1
    assert [by_the_clock.look(tick) for tick in (50, 49, 0, 50)] == [[]] * 4
    assert [tick_input.tick for tick_input in by_the_clock.look(51)] == [51]


def test_odometry_is_none_before_the_first_message_and_after_the_timeout(by_the_clock: ByTheClock) -> None:
    assert by_the_clock.look(1)[0].odometry is None
    by_the_clock.node.hear("odom", odometry(1))
    by_the_clock.steady.pass_s(DEADMAN_S - 0.001)
    assert by_the_clock.look(2)[0].odometry is not None
    by_the_clock.steady.pass_s(0.001)
    assert by_the_clock.look(3)[0].odometry is None
    by_the_clock.node.hear("odom", odometry(1))
    assert by_the_clock.look(4)[0].odometry is None  # a repeated message is not a new measurement
    by_the_clock.node.hear("odom", odometry(4))
    assert by_the_clock.look(5)[0].odometry is not None


def test_odometry_with_an_old_stamp_is_rejected_with_a_reason(by_the_clock: ByTheClock) -> None:
    late = round(DEADMAN_S * RATE)
    by_the_clock.look(100)
    by_the_clock.node.hear("odom", odometry(100 - late))
    (tick_input,) = by_the_clock.look(101)
    assert (tick_input.odometry, tick_input.fault) == (None, "its stamp is 0.5 s behind this computer's ROS time")
    by_the_clock.node.hear("odom", odometry(102 - late))
    by_the_clock.node.hear("odom", odometry(100 - late))  # it does not replace a timely message either
    assert by_the_clock.look(102)[0].odometry.tick == 102 - late


def test_odometry_without_a_stamp_may_repeat_itself(by_the_clock: ByTheClock) -> None:
    for tick in (1, 2):
        by_the_clock.node.hear("odom", odometry(0))
        assert by_the_clock.look(tick)[0].odometry is not None
        by_the_clock.steady.pass_s(DEADMAN_S)


def test_broken_sensor_invalidates_odometry_at_once(by_the_clock: ByTheClock) -> None:
    by_the_clock.node.hear("odom", odometry(1))
    by_the_clock.node.hear("odom", odometry(2, speed=float("nan")))
    assert by_the_clock.look(2)[0].odometry is None


def test_frames_are_delivered_once_in_arrival_order(by_the_clock: ByTheClock) -> None:
    for message in (frame_to_ros(b"one"), frame_to_ros(b"two"), frame_to_ros(bundle(9, (b"three", b"four")))):
        by_the_clock.node.hear("rx", message)
    assert by_the_clock.look(1)[0].frames == (b"one", b"two", b"three", b"four")
    assert by_the_clock.look(2)[0].frames == ()


@pytest.mark.parametrize("in_bundles", [False, True])
def test_flood_keeps_the_newest_frames(by_the_clock: ByTheClock, in_bundles: bool) -> None:
    frames = [b"%d" % number for number in range(3000)]
    for message in [frame_to_ros(bundle(0, frames))] if in_bundles else map(frame_to_ros, frames):
        by_the_clock.node.hear("rx", message)
    assert by_the_clock.look(1)[0].frames == tuple(frames[-1024:])  # the backlog


def test_bundle_does_not_displace_frames(by_the_clock: ByTheClock) -> None:
    for message in (b"one", bundle(0, [b""] * 690), bundle(0, [b""] * 690), b"two"):
        by_the_clock.node.hear("rx", frame_to_ros(message))
    assert by_the_clock.look(1)[0].frames[:2] == (b"one", b"two")


def test_damaged_bundle_is_passed_to_the_agent_as_a_frame(by_the_clock: ByTheClock) -> None:
    damaged = bundle(1, (b"frame",))[:-2]
    by_the_clock.node.hear("rx", frame_to_ros(damaged))
    (tick_input,) = by_the_clock.look(1)
    assert tick_input.frames == (damaged,)
    response = Agent(orders()).tick(tick_input)
    assert response.status is not None
    assert response.status.dropped == 1


@given(st.lists(st.binary(max_size=300) | st.binary(max_size=300).map(lambda tail: b"SB" + tail), max_size=5))
def test_any_bytes_are_delivered_in_real_time(garbage: list[bytes]) -> None:
    by_the_clock = ByTheClock()
    for piece in garbage:
        by_the_clock.node.hear("rx", frame_to_ros(piece))
    assert len(by_the_clock.look(1)) == 1
