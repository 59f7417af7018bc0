"""Vehicles with inertia: trail, stopping point, tracking error, odometry jumps and uncontrolled motion."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.flight.column import FlightColumn
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import Heard, Trail, Trails, decode, messages_of
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickInput, TickOutput
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.tracking.body import Body, VehicleControl
from swarm_consensus.robot.tracking.following import VehiclePose, follow, rest_point
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.config import Peer
from swarm_consensus.safety.lost_robots import is_grounded
from swarm_consensus.safety.tracking_monitor import max_extra_error
from swarm_consensus.safety.trail import distance_to_segment
from swarm_consensus.safety.vehicle import FOLLOW_GAIN

COPTER = presets()["copter_450"]
HUSKY = presets()["outdoor_rover"]
Orders = Callable[..., Any]


def copters(orders: Orders, index: int = 0, count: int = 2, **changes: Any) -> Agent:
    peers = [
        Peer(f"r{i}", COPTER.radius, COPTER.reach, COPTER.speed, trails=True, silence=COPTER.silence)
        for i in range(count)
    ]
    fields = {"vehicle": COPTER, "roster": tuple(peers), "radio_range": 60.0, "altitude": (0.5, 9.0)} | changes
    return Agent(orders(index=index, count=count, goal=np.array([30.0, 0.0, 4.0]), **fields))


def tick_input(
    tick: int, place: Any, velocity: Any = (0, 0, 0), frames: tuple[bytes, ...] = (), away: str = ""
) -> TickInput:
    seen = Odometry(
        tick, np.array(place, float), np.array([0.0, 0.0, 0.0, 1.0]), np.array(velocity, float), np.zeros(3)
    )
    return TickInput(tick, seen, frames, away=away)


def trail_of(response: TickOutput) -> Trail:
    """Return the sender's own trail, which precedes the relayed ones."""
    return next(each for each in messages_of(decode(response.frame)) if isinstance(each, Trails)).entries[0]


@given(speed=st.floats(0.0, 8.0), turn=st.floats(-math.pi, math.pi))
def test_stopping_point_follows_the_vehicle_model_at_any_heading(speed: float, turn: float) -> None:
    nose = np.array([0.0, 0.0, math.sin(turn / 2), math.cos(turn / 2)])
    seen = Odometry(0, np.array([1.0, 2.0, 3.0]), nose, np.array([speed, 0.0, 0.0]), np.zeros(3))
    way = rest_point(COPTER, seen) - seen.position
    far = 0.53 * speed + speed**2 / 5.8  # lag v + v^2 / 2a
    assert way == pytest.approx([far * math.cos(turn), far * math.sin(turn), 0.0], abs=1e-9)


def test_stopping_point_of_a_rover_that_turns_on_the_spot_is_its_axle() -> None:
    seen = Odometry(0, np.zeros(3), np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.array([0.0, 0.0, 0.5]))
    assert rest_point(HUSKY, seen)[:2] == pytest.approx([0.0, 0.0], abs=1e-9)


def swing(law: Callable[[np.ndarray], float]) -> float:
    """Return a copter's remaining oscillation, in m peak to peak, 20 s after a setpoint step of 0.6 m.

    The autopilot limits jerk and acceleration as ArduCopter does by default (5 m/s^3, 2.5 m/s^2) and has a dead time of
    0.15 s. The airframe follows with a first-order lag.
    """
    place, speed, shaped, push, told = 0.0, 0.0, 0.0, 0.0, [0.0] * 3
    seen = []
    for tick in range(600):
        at = tick_input(tick, (place, 0, 0), (speed, 0, 0)).odometry
        assert at is not None
        told.append(law(np.array([0.6, 0.0, 0.0]) - rest_point(COPTER, at)))
        aim = told.pop(0)
        for _ in range(10):
            left = aim - shaped
            wished = math.copysign(min(2.5, math.sqrt(10.0 * abs(left))), left)
            push += min(max(wished - push, -0.025), 0.025)
            shaped += 0.005 * push
            speed += (shaped - speed) * 0.005 / 0.15
            place += 0.005 * speed
        seen.append(place)
    return max(seen[400:]) - min(seen[400:])


def test_copter_settles_at_its_setpoint() -> None:
    assert swing(lambda gap: float(follow(COPTER, 0.0, gap, np.zeros(3), 3.0).linear[0])) < 0.01
    assert swing(lambda gap: FOLLOW_GAIN * float(gap[0])) > 0.5  # baseline: the controller for vehicles without inertia


def test_robot_broadcasts_its_trail(orders: Orders) -> None:
    robot, other = copters(orders), copters(orders, index=1)
    place, speed = np.array([0.0, 0.0, 4.0]), 0.0
    heard: tuple[bytes, ...] = ()
    for tick in range(150):  # an ideal vehicle, always at the tail of its trail
        response = robot.tick(tick_input(tick, place, (speed, 0, 0), heard))
        heard = (other.tick(tick_input(tick, (0, 9, 4), frames=(response.frame,))).frame,)
        trail = trail_of(response)
        moved = np.array(trail.tail) - place
        place, speed = np.array(trail.tail), float(moved[0]) * 20
    assert response.status is not None
    assert response.status.mode == "moving"
    assert speed == pytest.approx(3.0, abs=0.1)
    assert trail.x - trail.tail[0] == pytest.approx(COPTER.stopping(3.0), abs=0.1)
    assert other.neighbours is not None
    assert other.neighbours.places.tails()[0] == pytest.approx(np.array(trail.tail))


def test_disturbed_robot_moves_its_setpoint_and_requests_more_separation(orders: Orders) -> None:
    robot, other = copters(orders), copters(orders, index=1)
    heard: tuple[bytes, ...] = ()
    place = np.array([0.0, 0.0, 4.0])
    others_place = np.array([0.0, 9.0, 4.0])
    for tick in range(60):
        response = robot.tick(tick_input(tick, tuple(place), frames=heard))
        place += [0.0, -0.05, 0.0] if 20 <= tick < 38 else response.command.linear / 20  # a gust of 0.9 m to the south
        answer = other.tick(tick_input(tick, tuple(others_place), frames=(response.frame,)))
        others_place += answer.command.linear / 20
        heard = (answer.frame,)
        if tick == 15:
            least = other.neighbours.separation[0]  # type: ignore[union-attr]
    status = response.status
    assert status is not None
    assert status.tail is not None
    assert distance_to_segment(place, status.tail, status.reference) < COPTER.reach
    assert status.strays > 0.0
    assert other.neighbours is not None
    assert other.neighbours.separation[0] == pytest.approx(least + status.strays)


@pytest.mark.parametrize("away", [0.7, 0.95])
def test_odometry_jump_stops_the_robot_until_the_setpoint_reaches_the_new_position(orders: Orders, away: float) -> None:
    robot = copters(orders, count=1)
    for tick in range(5):
        robot.tick(tick_input(tick, (0, 0, 4)))
    said = []
    for tick in range(5, 30):
        response = robot.tick(tick_input(tick, (0, away, 4)))
        assert response.status is not None
        said.append(response.status.mode)
        if said[-1] == "moving":
            break
        assert not response.command.linear.any()
    assert said[0] == f"odometry jumped by {away:.2f} m: stopped until the setpoint is back at the vehicle"
    assert said[-1] == "moving"
    assert response.status.strays == 0.0  # a jump is not a disturbance


def test_single_odometry_outlier_stops_the_robot_for_one_tick_only(orders: Orders) -> None:
    robot = copters(orders, count=1)
    modes = []
    for tick in range(8):
        response = robot.tick(tick_input(tick, (0, 0.9 if tick == 5 else 0.0, 4)))
        assert response.status is not None
        modes.append(response.status.mode)
    assert [mode.partition(" ")[0] for mode in modes] == ["moving"] * 5 + ["odometry", "moving", "moving"]


def test_uncontrolled_vehicle_is_announced_and_drops_its_links(orders: Orders) -> None:
    robot, other = copters(orders), copters(orders, index=1)
    heard: tuple[bytes, ...] = ()
    for tick in range(70):
        lands = "lands by itself: battery failsafe" if tick >= 40 else ""
        height = 4.0 - 0.05 * max(tick - 40, 0)
        response = robot.tick(tick_input(tick, (0, 0, height), (0, 0, -1.0 if lands else 0.0), heard, lands))
        answer = other.tick(tick_input(tick, (0, 9, 4), frames=(response.frame,)))
        heard = (answer.frame,)
        if tick == 39:
            assert answer.status is not None
            assert answer.status.held == ("r0",)
    assert response.status is not None
    assert answer.status is not None
    assert response.status.mode == "lands by itself: battery failsafe"
    assert not response.command.linear.any()
    assert trail_of(response).adrift
    assert answer.status.held == response.status.held == ()
    assert other.neighbours is not None
    assert other.neighbours.positions([0])[0, 2] < 2.6  # the stopping point, which others avoid


def test_vehicle_waiting_on_the_ground_keeps_its_initial_links(orders: Orders) -> None:
    robot = copters(orders)
    for tick in range(40):
        response = robot.tick(tick_input(tick, (0, 0, 0.1), away="on the ground, disarmed: waiting for an order"))
    assert response.status is not None
    assert (response.status.mode, response.status.armed) == ("waiting for r1", "disarmed")
    assert response.status.held == ("r1",)
    assert not trail_of(response).adrift


def test_drone_blown_far_off_stops_until_the_setpoint_catches_up_and_then_resumes(orders: Orders) -> None:
    robot = copters(orders, count=1)
    modes = []
    place = np.array([0.0, 0.0, 4.0])
    for tick in range(120):
        response = robot.tick(tick_input(tick, tuple(place)))
        place += [0.0, -0.1, 0.0] if 20 <= tick < 50 else response.command.linear / 20  # faster than the setpoint
        assert response.status is not None
        modes.append(response.status.mode)
        if "tracking error" in modes[-1]:
            assert not response.command.linear.any()
    assert "tracking error 1.0 m: stopped until the setpoint is back at the vehicle" in modes
    assert modes[-1] == "moving"


def test_setpoint_stays_fixed_while_the_robot_receives_no_frames(orders: Orders) -> None:
    robot = copters(orders)  # a minority on its own, it stops before the other robot declares it lost
    references = []
    for tick in range(200):
        response = robot.tick(tick_input(tick, (0, 0.9 if tick > 150 else 0, 4)))
        assert response.status is not None
        references.append(response.status.reference)
    assert response.status.mode.startswith("odometry jumped")
    assert references[-1] == pytest.approx(references[150])


@pytest.mark.parametrize(("told", "counts"), [(0.3, 0.3), (1e6, max_extra_error(COPTER.reach))])
def test_extra_margin_is_the_latest_reported_value_and_is_capped(orders: Orders, told: float, counts: float) -> None:
    robot = copters(orders, count=3)
    robot.tick(tick_input(0, (0, 0, 4)))
    table = robot.neighbours
    assert table is not None
    least = table.separation[1]
    for tick, room in ((1, told), (2, 0.0)):
        trail = Trail(1, tick, 0.0, 9.0, 4.0, (0.0, 9.0, 4.0), room)
        heard = Heard(1, tick, tick, (0.0, 9.0, 4.0), (0.0, 0.0, 0.0), b"", False, (Trails((trail,)),))
        table.update(DecodedFrame(heard))
        assert table.separation[1] == pytest.approx(least + (counts if room else 0.0))


def test_uncontrolled_vehicle_broadcasts_its_position_predicted_to_the_end_of_the_period(orders: Orders) -> None:
    robot = copters(orders, count=1)
    for tick in range(40):
        home = "flies home by itself" if tick > 30 else ""
        response = robot.tick(tick_input(tick, (0.25 * max(tick - 30, 0), 0, 4), (5.0 if home else 0, 0, 0), away=home))
    assert trail_of(response).tail == pytest.approx((0.25 * 10, 0, 4))  # at the end of the period
    assert trail_of(response).x - trail_of(response).tail[0] == pytest.approx(COPTER.stopping(5.0), abs=0.001)  # mm


def test_setpoint_follows_an_uncontrolled_vehicle_without_inertia(orders: Orders) -> None:
    robot = Agent(orders(count=1, vehicle=VEHICLES["multirotor"]))
    for tick in range(20):
        response = robot.tick(tick_input(tick, (0.1 * tick, 0, 1), away="a pilot steers" if tick else ""))
    assert decode(response.frame).position == pytest.approx((1.9, 0, 1))


def test_rover_with_inertia_is_at_ground_level_for_any_altitude_datum(orders: Orders) -> None:
    peer = Peer("r0", HUSKY.radius, HUSKY.reach, HUSKY.speed, trails=True)
    rover = Agent(orders(count=1, vehicle=HUSKY, roster=(peer,)))
    trail = trail_of(rover.tick(tick_input(0, (0, 0, 120.0))))
    assert trail.z == trail.tail[2] == HUSKY.height


@pytest.mark.parametrize(("error", "grounded"), [(0.0, True), (0.3, True), (-0.3, True), (2.0, False)])
def test_parked_drone_counts_as_grounded_despite_altitude_drift(orders: Orders, error: float, grounded: bool) -> None:
    agent, control = copters(orders), VehicleControl()
    control.held = FlightColumn(agent.config, agent.parts.shield)
    control.held.top = 4.0
    shield, pose = agent.parts.shield, VehiclePose(tick_input(0, (0.0, 0.0, COPTER.height + error)).odometry)
    Body(agent.config, shield).check(0, pose, control, True, 0)
    peer = replace(agent.config.roster[0], flies=True, height=COPTER.height)
    assert is_grounded(peer, shield.setpoint, shield.tail[2], None) == grounded
