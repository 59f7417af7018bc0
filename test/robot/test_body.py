"""A robot's vehicle as others count on it: where it trails and rests, whether it strays, jumps, or goes by itself."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Any

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.motion.safety.trail import distance_to_segment
from swarm_consensus.network.decoded_frame import from_decoded
from swarm_consensus.network.frame import Heard, Trail, Trails, decode, messages_of
from swarm_consensus.robot import vehicle
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import Peer
from swarm_consensus.robot.following import follow, rest_point
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.state import Odometry, TickInput, TickOutput
from swarm_consensus.robot.tracking_monitor import most_room
from swarm_consensus.robot.vehicle import FOLLOW_GAIN, VEHICLES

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
    """Return what a robot says of its own, before what it passes on."""
    return next(each for each in messages_of(decode(response.frame)) if isinstance(each, Trails)).entries[0]


@given(speed=st.floats(0.0, 8.0), turn=st.floats(-math.pi, math.pi))
def test_a_body_rests_as_far_on_as_its_data_say_whatever_its_heading(speed: float, turn: float) -> None:
    nose = np.array([0.0, 0.0, math.sin(turn / 2), math.cos(turn / 2)])
    seen = Odometry(0, np.array([1.0, 2.0, 3.0]), nose, np.array([speed, 0.0, 0.0]), np.zeros(3))
    way = rest_point(COPTER, seen) - seen.position
    far = 0.53 * speed + speed**2 / 5.8  # lag v + v^2 / 2a
    assert way == pytest.approx([far * math.cos(turn), far * math.sin(turn), 0.0], abs=1e-9)


def test_the_point_ahead_of_an_axle_also_comes_to_rest_where_the_rover_turns() -> None:
    seen = Odometry(0, np.zeros(3), np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.array([0.0, 0.0, 0.5]))
    assert rest_point(HUSKY, seen)[:2] == pytest.approx([0.4, 0.2 * 0.2 + 0.2**2 / 2], abs=1e-9)  # at 0.4 * 0.5 m/s


def swing(law: Callable[[np.ndarray], float]) -> float:
    """Return how far a copter still swings after 20 s that is told to go on by 0.6 m, m.

    Its autopilot changes velocity with a limited jerk and acceleration, as ArduCopter does by default (5 m/s^3,
    2.5 m/s^2), 0.15 s after it was told, and its body follows with a lag.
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


def test_a_copter_comes_to_rest_at_its_reference() -> None:
    assert swing(lambda gap: float(follow(COPTER, 0.0, gap, np.zeros(3), 3.0).linear[0])) < 0.01
    assert swing(lambda gap: FOLLOW_GAIN * float(gap[0])) > 0.5  # as a vehicle without inertia is led


def test_a_robot_tells_where_its_body_trails(orders: Orders) -> None:
    robot, other = copters(orders), copters(orders, index=1)
    place, speed = np.array([0.0, 0.0, 4.0]), 0.0
    heard: tuple[bytes, ...] = ()
    for tick in range(150):  # an ideal body: it is where its tail is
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


def test_who_is_carried_off_gives_way_and_needs_more_room_from_then_on(orders: Orders) -> None:
    robot, other = copters(orders), copters(orders, index=1)
    heard: tuple[bytes, ...] = ()
    for tick in range(60):
        off = min(0.05 * max(tick - 20, 0), 0.9)  # m, a gust to the south
        response = robot.tick(tick_input(tick, (0, -off, 4), frames=heard))
        heard = (other.tick(tick_input(tick, (0, 9, 4), frames=(response.frame,))).frame,)
        if tick == 15:
            least = other.neighbours.separation[0]  # type: ignore[union-attr]
    status = response.status
    assert status is not None
    assert status.tail is not None
    assert distance_to_segment(np.array([0.0, -0.9, 4.0]), status.tail, status.reference) < COPTER.reach
    assert status.strays > 0.0
    assert other.neighbours is not None
    assert other.neighbours.separation[0] == pytest.approx(least + status.strays)


@pytest.mark.parametrize("away", [0.7, 0.95])
def test_who_jumps_stands_until_its_reference_is_where_its_body_is_said_to_be(orders: Orders, away: float) -> None:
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
    assert said[0] == f"odometry jumped by {away:.2f} m: stands until its reference is there"
    assert said[-1] == "moving"
    assert response.status.strays == 0.0  # nothing has carried it


def test_one_measurement_that_is_off_is_no_jump_for_longer_than_it_lasts(orders: Orders) -> None:
    robot = copters(orders, count=1)
    modes = []
    for tick in range(8):
        response = robot.tick(tick_input(tick, (0, 0.9 if tick == 5 else 0.0, 4)))
        assert response.status is not None
        modes.append(response.status.mode)
    assert [mode.partition(" ")[0] for mode in modes] == ["moving"] * 5 + ["odometry", "moving", "moving"]


def test_a_vehicle_that_goes_by_itself_is_told_of_and_tied_to_nobody(orders: Orders) -> None:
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
    assert other.neighbours.positions([0])[0, 2] < 2.6  # where it would rest: others keep clear of that


def test_a_vehicle_that_waits_on_the_ground_keeps_the_links_of_its_start(orders: Orders) -> None:
    robot = copters(orders)
    for tick in range(40):
        response = robot.tick(tick_input(tick, (0, 0, 0.1), away="on the ground, disarmed: waits for an order"))
    assert response.status is not None
    assert (response.status.mode, response.status.armed) == ("waiting for r1", "disarmed")
    assert response.status.held == ("r1",)
    assert not trail_of(response).adrift


def test_who_is_carried_far_off_in_the_air_stands_until_its_reference_is_there_and_goes_on(orders: Orders) -> None:
    robot = copters(orders, count=1)
    modes = []
    for tick in range(120):
        off = min(0.1 * max(tick - 20, 0), 3.0)  # m, faster than the reference may give way
        response = robot.tick(tick_input(tick, (0, -off, 4)))
        assert response.status is not None
        modes.append(response.status.mode)
        if "off its reference" in modes[-1]:
            assert not response.command.linear.any()
    assert "1.0 m off its reference: stands until that is there" in modes
    assert modes[-1] == "moving"


def test_a_reference_stays_where_others_presume_it_while_its_robot_hears_nobody(orders: Orders) -> None:
    robot = copters(orders)  # alone it is a minority, and stands before the other one presumes it dead
    references = []
    for tick in range(200):
        response = robot.tick(tick_input(tick, (0, 0.9 if tick > 150 else 0, 4)))
        assert response.status is not None
        references.append(response.status.reference)
    assert response.status.mode.startswith("odometry jumped")
    assert references[-1] == pytest.approx(references[150])


@pytest.mark.parametrize(("told", "counts"), [(0.3, 0.3), (1e6, most_room(COPTER.reach))])
def test_room_is_what_was_said_last_and_no_liar_takes_all_there_is(orders: Orders, told: float, counts: float) -> None:
    robot = copters(orders, count=3)
    robot.tick(tick_input(0, (0, 0, 4)))
    table = robot.neighbours
    assert table is not None
    least = table.separation[1]
    for tick, room in ((1, told), (2, 0.0)):
        trail = Trail(1, tick, 0.0, 9.0, 4.0, (0.0, 9.0, 4.0), room)
        heard = Heard(1, tick, tick, (0.0, 9.0, 4.0), (0.0, 0.0, 0.0), b"", False, (Trails((trail,)),))
        table.update(from_decoded(heard))
        assert table.separation[1] == pytest.approx(least + (counts if room else 0.0))


def test_who_goes_by_itself_says_where_it_will_be_when_that_is_heard(orders: Orders) -> None:
    robot = copters(orders, count=1)
    for tick in range(40):
        home = "flies home by itself" if tick > 30 else ""
        response = robot.tick(tick_input(tick, (0.25 * max(tick - 30, 0), 0, 4), (5.0 if home else 0, 0, 0), away=home))
    assert trail_of(response).tail == pytest.approx((0.25 * 10, 0, 4))  # at the end of the period
    assert trail_of(response).x - trail_of(response).tail[0] == pytest.approx(COPTER.stopping(5.0))


def test_one_without_inertia_that_goes_by_itself_takes_its_reference_along(orders: Orders) -> None:
    robot = Agent(orders(count=1, vehicle=VEHICLES["multirotor"]))
    for tick in range(20):
        response = robot.tick(tick_input(tick, (0.1 * tick, 0, 1), away="a pilot steers" if tick else ""))
    assert decode(response.frame).position == pytest.approx((1.9, 0, 1))


def test_a_rover_with_inertia_is_on_the_ground_whatever_its_odometry_counts_altitude_from(orders: Orders) -> None:
    peer = Peer("r0", HUSKY.radius, HUSKY.reach, HUSKY.speed, trails=True)
    rover = Agent(orders(count=1, vehicle=HUSKY, roster=(peer,)))
    trail = trail_of(rover.tick(tick_input(0, (0, 0, 120.0))))
    assert trail.z == trail.tail[2] == HUSKY.height


def test_drivers_of_version_0_1_find_what_they_follow_with() -> None:
    assert vehicle.heading_of(np.array([0.0, 0.0, 1.0, 0.0])) == pytest.approx(math.pi)
    assert not hasattr(vehicle, "lead")  # nothing else
