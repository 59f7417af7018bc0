"""The Crazyflie driver's state machine, from take-off to landing, with faults."""

from __future__ import annotations

import math

import numpy as np
import pytest
from crazyflie_vehicle import STEP, Flight
from hypothesis import example, given, settings
from hypothesis import strategies as st

from swarm_consensus.robot.messages import LifeState, VelocityCommand
from swarm_consensus.vehicles.crazyflie.messages import Ascend, Land, SelectVelocityController, SetMotors, WorldVelocity


def flying(**more: object) -> Flight:
    flight = Flight(**more)  # type: ignore[arg-type]
    flight.until("")
    return flight


def test_it_climbs_to_the_takeoff_altitude_and_follows_commands() -> None:
    flight = Flight(order="disarmed")
    flight.until("on the ground, disarmed: waiting for an order")
    flight.wait(2.0)
    assert flight.crazyflie.asked == [SelectVelocityController()]
    flight.order = "armed"
    flight.until("taking off")
    flight.until("")
    assert flight.crazyflie.position[2] == pytest.approx(1.0, abs=0.15)  # NEAR
    way = [request for request in flight.crazyflie.asked if isinstance(request, Ascend)][-1]
    assert way.height == 1.0
    assert way.duration == pytest.approx(
        0.98 * 35 / 16
    )  # the peak speed, half way up, equals the robot's limit of 1 m/s
    assert not any(isinstance(request, SetMotors) for request in flight.crazyflie.asked)


def test_velocity_is_in_the_heading_frame() -> None:
    flight = flying()
    flight.crazyflie.heading = math.radians(90.0)  # north
    flight.velocity = (0.5, 0.25, 0.1)
    flight.wait(1.5)
    assert flight.crazyflie.velocity == pytest.approx([-0.25, 0.5, 0.1], abs=0.01)  # left of north is west


def test_one_that_does_not_arm_itself_is_armed_and_disarmed() -> None:
    flight = flying(arms_itself=False)
    assert flight.crazyflie.armed
    flight.order = "disarmed"
    flight.until("on the ground, disarmed: waiting for an order")
    flight.wait(STEP)
    assert not flight.crazyflie.armed


def test_it_lands_when_ordered_and_flies_again() -> None:
    flight = flying()
    flight.order = "disarmed"
    flight.until("landing, as ordered")
    flight.until("on the ground, disarmed: waiting for an order")
    assert flight.crazyflie.position[2] == pytest.approx(0.02, abs=0.001)
    assert not flight.crazyflie.damaged
    flight.order = "armed"
    flight.until("")


@pytest.mark.parametrize("after", [0.1, 0.5, 1.0, 2.0, 3.0])
def test_an_order_to_disarm_on_its_way_up_lands_it(after: float) -> None:
    flight = Flight()
    flight.until("taking off")
    flight.wait(after)
    flight.order = "disarmed"
    flight.until("landing, as ordered")
    flight.until("on the ground, disarmed: waiting for an order")
    flight.wait(3.0)
    assert flight.why == "on the ground, disarmed: waiting for an order"
    assert flight.crazyflie.position[2] == pytest.approx(0.02, abs=0.001)
    assert not flight.crazyflie.damaged


def test_putting_it_back_on_its_feet_does_not_start_the_motors() -> None:
    flight = Flight(order="disarmed")
    flight.until("on the ground, disarmed: waiting for an order")
    flight.order, flight.crazyflie.tumbled = "armed", True
    flight.wait(3.0)
    flight.crazyflie.tumbled = False
    flight.wait(5.0)
    assert flight.states[-1] is LifeState.READY
    assert flight.pilot.report(flight.crazyflie.time).vehicle.cancels
    assert flight.why.startswith("it lies on its side")


def test_take_off_does_not_resume_when_a_silent_crazyflie_returns() -> None:
    flight = Flight(order="disarmed", arms_itself=False)
    flight.until("on the ground, disarmed: waiting for an order")
    flight.order = "armed"
    flight.wait(1.9)  # just under CONFIRM_S
    flight.cut = True
    flight.wait(5.0)
    flight.cut = False
    flight.wait(10.0)
    assert SetMotors(True) not in flight.crazyflie.asked
    assert flight.why.startswith("take-off cancelled: no status from")


def test_odometry_loss_during_takeoff_lands_it() -> None:
    flight = Flight()
    flight.until("taking off")
    flight.pilot.take_motion = lambda *_: None  # type: ignore[method-assign]
    flight.until("failsafe landing: no odometry from")
    flight.until("no odometry from")
    assert flight.crazyflie.position[2] == pytest.approx(0.02, abs=0.001)


def test_without_commands_it_stops_within_the_timeout_then_lands() -> None:
    flight = flying()
    flight.velocity = (1.0, 0.0, 0.0)
    flight.wait(2.0)
    flight.velocity = None
    flight.wait(0.5)  # `silence_s` of the preset
    assert flight.crazyflie.asked[-1] == WorldVelocity(0.0, 0.0, 0.0)
    assert flight.why == "hovering: no velocity from the robot's node"
    assert flight.state is LifeState.FAILSAFE
    flight.wait(8.0)
    assert flight.crazyflie.position[2] == pytest.approx(1.0, abs=0.15)
    flight.until("failsafe landing: no velocity from the robot's node")
    flight.until("on the ground, disarmed: waiting for the robot's node")
    assert not flight.crazyflie.damaged
    flight.velocity = (0.0, 0.0, 0.0)
    flight.until("on the ground, disarmed: to fly again it must be ordered to disarm, then to arm")


def test_commands_that_resume_in_time_are_followed() -> None:
    flight = flying()
    flight.velocity = None
    flight.until("hovering")
    flight.velocity = (0.5, 0.0, 0.0)
    flight.wait(1.0)
    assert flight.why == ""
    assert flight.crazyflie.velocity[0] == pytest.approx(0.5, abs=0.02)


def test_when_its_driver_ends_it_lands_by_itself() -> None:
    flight = flying()
    flight.velocity = (1.0, 0.0, 0.0)
    flight.wait(2.0)
    for requests in flight.pilot.leave():
        for request in requests:
            flight.crazyflie.hear(request)
        for _ in range(2):
            flight.crazyflie.step()
    for _ in range(round(5.0 / STEP)):
        flight.crazyflie.step()
    assert flight.crazyflie.position[2] == pytest.approx(0.02, abs=0.001)
    assert not flight.crazyflie.damaged
    assert Flight().pilot.leave() == []


def test_a_low_battery_lands_it() -> None:
    flight = flying()
    flight.velocity = (1.0, 0.0, 0.0)
    flight.wait(1.0)
    flight.crazyflie.power = 3
    flight.until("failsafe landing: its battery is low")
    flight.until("its battery is low")
    assert flight.states[-3:] == [LifeState.IN_SWARM, LifeState.FAILSAFE, LifeState.PREFLIGHT]
    assert not flight.crazyflie.damaged
    flight.crazyflie.power = 1
    flight.until("on the ground, disarmed: to fly again")


@pytest.mark.parametrize(
    ("damage", "words"),
    [
        ("tumbled", "it lies on its side or back: put it on its feet"),
        ("locked", "it has locked its motors: switch it off and on"),
        ("crashed", "the firmware reports a crash"),
    ],
)
def test_a_crashed_crazyflie_gets_no_request_until_a_new_order(damage: str, words: str) -> None:
    flight = flying()
    flight.crazyflie.position[2], flight.crazyflie.velocity = 0.02, np.zeros(3)
    setattr(flight.crazyflie, damage, True)
    flight.until(words)
    flight.crazyflie.asked.clear()
    flight.wait(3.0)
    assert flight.crazyflie.asked == []
    flight.crazyflie.tumbled = flight.crazyflie.locked = flight.crazyflie.crashed = False
    flight.until("on the ground, disarmed: to fly again")


def test_a_short_radio_outage_is_survived() -> None:
    flight = flying()
    flight.wait(1.0)
    flight.cut = True
    flight.wait(0.6)
    assert flight.why.startswith("no odometry")
    flight.cut = False
    flight.until("", seconds=1.0)
    assert not flight.crazyflie.damaged


def test_a_long_radio_outage_makes_the_firmware_stop_the_motors() -> None:
    flight = flying()
    flight.wait(1.0)
    flight.cut = True
    flight.wait(4.0)
    assert flight.crazyflie.damaged
    flight.cut = False
    flight.until("it has locked its motors")


def test_without_odometry_it_lands() -> None:
    flight = flying()
    flight.pilot.take_motion = lambda *_: None  # type: ignore[method-assign]
    flight.until("hovering: no odometry from Crazyswarm2")
    flight.until("failsafe landing: no odometry")
    flight.until("no odometry")
    assert flight.crazyflie.position[2] == pytest.approx(0.02, abs=0.001)
    assert not flight.crazyflie.damaged


def test_somebody_elses_flight_is_left_alone() -> None:
    flight = Flight()
    flight.crazyflie.hear(Ascend(0.5, 1.0))
    flight.until("airborne, but not started by this driver")
    flight.crazyflie.asked.clear()
    flight.order = "disarmed"
    flight.wait(3.0)
    assert (flight.state, flight.crazyflie.asked) == (LifeState.PILOT, [])
    flight.order = "armed"
    flight.crazyflie.hear(Land(0.04, 1.0))
    flight.until("on the ground, disarmed: to fly again")


def test_unmet_preconditions_are_reported() -> None:
    flight = Flight(altitude=0.2)
    assert flight.why == "waits"
    flight.pilot.tick(0.0)
    assert flight.why == "no status from Crazyswarm2"
    flight.until("its take-off altitude is 0.2 m, must be 0.3 m or more above the ground")


def test_it_does_not_start_with_a_controller_that_would_drop_it() -> None:
    flight = Flight()
    flight.pilot.take_controller = lambda: None  # type: ignore[method-assign]
    flight.until("waiting for Crazyswarm2 to set its stabilizer.controller to 1")
    flight.wait(10.0)
    assert set(flight.crazyflie.asked) == {SelectVelocityController()}
    assert len(flight.crazyflie.asked) <= 13  # once a second


def test_stale_or_invalid_commands_are_not_forwarded() -> None:
    flight = flying()
    now = flight.crazyflie.time
    assert flight.pilot.steer(VelocityCommand(np.ones(3), 0.0), now, age=0.3) == []
    assert flight.pilot.steer(VelocityCommand(np.array([math.nan, 0.0, 0.0]), 0.0), now) == []
    assert len(flight.pilot.steer(VelocityCommand(np.ones(3), 0.0), now, age=0.1)) == 1


@pytest.mark.parametrize("arms_itself", [True, False])
def test_two_sorties_with_a_node_that_waits_for_each_state(arms_itself: bool) -> None:
    """The node arms only a READY vehicle, and sends zero velocities until it is IN_SWARM."""
    flight = Flight(order="disarmed", arms_itself=arms_itself)
    for _ in range(2):
        flight.wait(15.0)
        assert flight.state is LifeState.READY
        flight.order = "armed"
        flight.until("")
        flight.order = "disarmed"
    flight.wait(15.0)
    states = [state.value for state in flight.states if state is not LifeState.PREFLIGHT]  # it sets the controller
    arming = [] if arms_itself else ["armed"]  # its status shows the disarming up to 1 s late
    sortie = [*arming, "taking_off", "in_swarm", "landing", *arming, "ready"]
    assert states == ["booting", "ready", *sortie, *sortie]


def test_ready_needs_no_robot_node_and_ends_with_the_contact() -> None:
    flight = Flight()
    flight.velocity = None
    flight.wait(3.0)
    assert flight.state is LifeState.READY
    flight.cut = True
    flight.wait(4.0)
    assert flight.state is LifeState.BOOTING


@pytest.mark.parametrize("words", ["taking off", "", "landing, as ordered"])
def test_lost_contact_in_flight_is_a_failsafe(words: str) -> None:
    flight = Flight()
    flight.until("taking off")
    flight.order = "disarmed" if words.startswith("landing") else "armed"
    flight.until(words)
    flight.cut = True
    flight.wait(4.0)
    assert flight.state is LifeState.FAILSAFE


def test_zero_velocities_end_a_failsafe_hover_and_disarmed_lands_it() -> None:
    flight = flying()
    flight.velocity = None
    flight.until("hovering")
    flight.velocity = (0.0, 0.0, 0.0)
    flight.step()
    assert flight.states[-2:] == [LifeState.FAILSAFE, LifeState.IN_SWARM]
    flight.velocity = None
    flight.until("hovering")
    flight.pilot.told("disarmed", flight.crazyflie.time)
    flight.step()
    assert flight.state is LifeState.LANDING


def test_disarming_keeps_following_velocities() -> None:
    flight = flying()
    flight.order, flight.velocity = "disarming", (0.5, 0.0, 0.0)
    flight.wait(2.0)
    assert flight.state is LifeState.IN_SWARM
    assert flight.crazyflie.velocity[0] == pytest.approx(0.5, abs=0.01)


def test_disarming_before_lift_off_prevents_the_takeoff() -> None:
    flight = Flight(arms_itself=False)
    flight.until("taking off")
    flight.order = "disarming"
    flight.wait(5.0)
    assert flight.crazyflie.turned == -math.inf


def test_a_lost_request_to_disarm_is_repeated() -> None:
    flight = flying(arms_itself=False)
    flight.order, flight.crazyflie.ignores = "disarmed", (SetMotors,)
    flight.wait(15.0)
    assert flight.state is LifeState.ARMED
    flight.crazyflie.ignores = ()
    flight.wait(2.5)  # one status to see it disarmed, one request to set the controller
    assert (flight.state, flight.crazyflie.armed) == (LifeState.READY, False)


@pytest.mark.parametrize("arms_itself", [True, False])
@pytest.mark.parametrize(
    ("name", "value", "words"),
    [("deck_fault", True, "a deck reports a hardware fault"), ("checks_pass", False, "its firmware reports that it")],
)
def test_one_that_cannot_fly_fails_preflight(arms_itself: bool, name: str, value: bool, words: str) -> None:
    flight = Flight(arms_itself=arms_itself)
    setattr(flight.crazyflie, name, value)
    flight.wait(20.0)
    assert flight.why.startswith(words)
    assert flight.states == [LifeState.BOOTING, LifeState.PREFLIGHT]
    assert flight.crazyflie.asked == [SelectVelocityController()]
    setattr(flight.crazyflie, name, not value)
    flight.until("")


@pytest.mark.parametrize(("ignored", "cause"), [(SetMotors, "it does not arm"), (Ascend, "it ignores the take-off")])
def test_a_takeoff_that_does_not_begin_times_out_and_needs_a_new_order(ignored: type, cause: str) -> None:
    flight = Flight(arms_itself=False)
    flight.crazyflie.ignores = (ignored,)
    flight.until("taking off")
    flight.until(f"take-off timed out after 10 s: {cause}", seconds=10.1)
    flight.crazyflie.ignores = ()
    flight.wait(20.0)
    assert flight.why.startswith("take-off timed out")
    assert flight.why.endswith("to disarm, then to arm")
    assert not flight.crazyflie.armed
    flight.order = "disarmed"
    flight.step()
    flight.order = "armed"
    flight.until("")


@pytest.mark.release
@settings(max_examples=40, deadline=None)
@given(
    loss=st.floats(0.0, 0.3),
    seed=st.integers(0, 1000),
    gaps=st.lists(st.tuples(st.floats(0.1, 4.0), st.floats(0.05, 0.9)), max_size=4),
    silent=st.booleans(),
)
@example(loss=0.25, seed=196, gaps=[], silent=False)
def test_packet_loss_and_short_outages_cause_no_crash(
    loss: float, seed: int, gaps: list[tuple[float, float]], silent: bool
) -> None:
    flight = Flight(seed=seed)
    flight.loss = loss
    if not flight.says(""):  # lost statuses may cancel the take-off, which must end on the ground too
        flight.until("take-off cancelled")
    flight.velocity = (0.7, -0.3, 0.0)
    for apart, gap in gaps:
        flight.wait(apart)
        flight.cut = True
        flight.wait(gap)
        flight.cut = False
    if silent:
        flight.velocity = None
        flight.wait(25.0)
    else:
        flight.order = "disarmed"
        flight.wait(15.0)
    assert not flight.crazyflie.damaged
    assert flight.crazyflie.position[2] == pytest.approx(0.02, abs=0.001)
