"""The robot's tick: how it reacts to odometry and frames, including malformed and hostile ones."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import numpy as np
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from peer_frames import echo, roll_call

from swarm_consensus.network.frame import (
    COMPACT,
    Frame,
    Sighting,
    Sightings,
    decode,
    encode,
    pack_ids,
    packed,
    unpack_ids,
)
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.deadlock import _can_step_aside
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.safety.limits import Kind, Limit
from swarm_consensus.safety.obstacles import Prism, fence_corners
from swarm_consensus.safety.vehicle import RESERVE

Orders = Callable[..., AgentConfig]
At = Callable[..., TickInput]


def news(
    sender: int,
    tick: int,
    place: tuple[float, float, float],
    held: tuple[int, ...] = (0,),
    messages: tuple = (),
    count: int = 2,
    silent: dict[int, int] | None = None,
) -> bytes:
    messages = (packed(echo(count, silent, tick)), packed(roll_call(count)), *messages)
    return encode(Frame(sender, tick, tick, place, (0.0, 0.0, 0.0), pack_ids(held), False, messages), COMPACT)


def still(response: TickOutput) -> bool:
    return not response.status.velocity.any()


def test_single_robot_moves_to_its_goal(orders: Orders, at: At) -> None:
    response = Agent(orders(count=1)).tick(at(0))
    assert response.status.mode == "moving"
    np.testing.assert_allclose(response.command.linear, [1.0, 0.0, 0.0])  # full speed east, facing east


def test_robot_steers_around_a_concave_geofence_corner(orders: Orders, at: At) -> None:
    corners = np.array([[-1, -1], [9, -1], [9, 9], [5, 9], [5, 3], [-1, 3]], dtype=float)
    response = Agent(orders(count=1, fence=corners, goal=np.array([7.0, 8.0, 1.0]))).tick(at(0))
    east, north, _ = response.status.velocity
    assert east > north  # heading straight for the goal, [7, 8], would give east < north; the corner is at [5, 3]


def test_robot_waits_until_it_has_the_state_of_every_other_robot(orders: Orders, at: At) -> None:
    agent = Agent(orders(count=3))
    assert agent.tick(at(0)).status.mode == "waiting for r1"
    response = agent.tick(at(1, frames=(news(1, 1, (1.5, 1.0, 1.0), count=3),)))
    assert response.status.mode == "waiting for r2"
    assert still(response)
    second_hand = packed(Sightings((Sighting(2, 1, 0.0, 3.0, 1.0),)))
    for tick in (2, 3):  # the roll call needs a report that matches its complete view
        response = agent.tick(at(tick, frames=(news(1, tick, (1.5, 1.0, 1.0), messages=(second_hand,), count=3),)))
    assert response.status.mode == "moving"


def test_silent_linked_neighbour_stops_the_robot_until_it_is_declared_lost(orders: Orders, at: At) -> None:
    agent = Agent(orders())
    for tick in (0, 1):
        status = agent.tick(at(tick, frames=(news(1, tick, (0.0, 2.0, 1.0)),))).status
    modes = []
    for tick in range(2, 110):
        status = agent.tick(at(tick, tuple(status.reference))).status  # the vehicle follows its setpoint
        modes.append(status.mode)
    assert modes[19] == "moving"  # the state is 20 ticks old, exactly max_age
    assert modes[20] == "no data from r1"
    assert modes[99] == "no data from r1"
    assert modes[100] == "alone"  # 101 ticks without a frame
    assert agent.tick(at(110, tuple(status.reference))).status.lost == ("r1",)


def test_lost_robot_rejoins_when_its_frames_arrive_again(orders: Orders, at: At) -> None:
    agent = Agent(orders())
    for tick in range(105):
        agent.tick(at(tick))
    assert agent.tick(at(105)).status.lost == ("r1",)
    response = agent.tick(at(106, frames=(news(1, 106, (0.0, 2.0, 1.0)),)))
    assert response.status.lost == ()
    response = agent.tick(at(120, frames=(news(1, 120, (0.0, 2.0, 1.0)),)))  # links form at the end of an epoch
    assert response.status.held == ("r1",)


@pytest.mark.parametrize(("until", "mode"), [(101, "moving"), (80, "alone")])
def test_unlinked_robot_moves_away_from_a_blocking_wall_only_while_it_receives_frames(
    orders: Orders, at: At, until: int, mode: str
) -> None:
    wall = Prism(np.array([[0.3, -2.0], [0.6, -2.0], [0.6, 2.0], [0.3, 2.0]]), 3.0)
    fence = fence_corners([[-5, -5], [6, 5]])
    agent = Agent(orders(start_links=frozenset(), obstacles=(wall,), blocking=(wall,), fence=fence))
    for tick in range(102):
        response = agent.tick(at(tick, frames=(news(1, tick, (-3.0, 0.0, 1.0)),) if tick <= until else ()))
    assert response.status.mode == mode
    assert response.status.held == ()
    assert (response.status.velocity[0] < -0.5) == (mode == "moving")


@pytest.mark.slow
def test_lost_robot_remains_an_obstacle_at_its_last_known_position(orders: Orders, at: At) -> None:
    # r1 fails on the path; r2 stays alive far to the side, so the robot is not alone
    agent = Agent(orders(count=3, goal=np.array([6.0, 0.0, 1.0]), radio_range=30.0))
    place = np.array([0.0, 0.0, 1.0])
    nearest = np.inf
    for tick in range(900):
        frames = [news(2, tick, (3.0, 8.0, 1.0), count=3, silent={1: 1} if tick > 60 else None)]
        if tick < 2:
            frames.append(news(1, tick, (3.0, 0.0, 1.0), count=3))
        response = agent.tick(at(tick, tuple(place), tuple(frames)))
        place = place + 0.05 * response.command.linear
        nearest = min(nearest, float(np.linalg.norm(place - [3.0, 0.0, 1.0])))
    # S = 2 (0.07 + 0.20), plus up to 1.1 s at 1 m/s of uncertainty about where r1 stopped
    assert nearest >= 0.54
    assert np.linalg.norm(place - [6.0, 0.0, 1.0]) < 0.1


@pytest.mark.slow
def test_positions_of_lost_robots_are_relayed_to_a_newly_started_robot(orders: Orders, at: At) -> None:
    """The new robot waits indefinitely for these positions: nothing else prevents a collision with a lost robot."""
    knows, comes = Agent(orders(count=3)), Agent(orders(index=2, count=3, start_links=frozenset()))
    knows.tick(at(0, frames=(news(1, 1, (7.0, 0.0, 1.0)), news(2, 0, (0.0, 2.0, 1.0)))))  # r1 outlives r2's start
    said = b""
    for tick in range(1, 401):
        response = comes.tick(at(tick, (0.0, 2.0, 1.0), (said,) if tick > 300 else (news(0, tick, (0, 0, 1)),)))
        if 5 < tick <= 300:
            assert response.status.mode == "waiting for r1"
        said = knows.tick(at(tick, frames=(response.frame,))).frame
    assert comes.neighbours is not None
    np.testing.assert_allclose(comes.neighbours.positions([1]), [[7.0, 0.0, 1.0]])
    assert comes.neighbours.lost == (1,)
    assert response.status.mode == "moving"


def test_without_odometry_the_command_is_zero(orders: Orders, at: At) -> None:
    agent = Agent(orders(count=1))
    agent.tick(at(0))
    response = agent.tick(TickInput(1, None, ()))
    assert response.status.mode == "odometry stale"
    assert not response.command.linear.any()


@pytest.mark.parametrize("value", [np.nan, np.inf])
def test_non_finite_odometry_counts_as_missing(orders: Orders, at: At, value: float) -> None:
    agent = Agent(orders(count=1))
    first = agent.tick(at(0, (value, 0.0, 1.0)))
    assert first.status.mode == "odometry stale"
    assert first.frame == b""  # a robot without a position sends no frame
    agent.tick(at(1))
    assert agent.tick(at(2, (0.0, value, 1.0))).status.mode == "odometry stale"


def test_halt_stops_the_robot_and_persists(orders: Orders, at: At) -> None:
    agent = Agent(orders(count=1))
    agent.tick(at(0))
    agent.halt()
    for tick in (1, 2):
        response = agent.tick(at(tick))
        assert response.status.mode == "halted"
        assert not response.command.linear.any()
        assert response.command.yaw_rate == 0.0
    assert decode(response.frame).position == decode(agent.tick(at(3)).frame).position


def test_halt_is_released_by_resume_or_by_a_later_operator_order(orders: Orders, at: At) -> None:
    agent = Agent(orders(count=1))
    agent.tick(at(0))
    agent.halt()
    assert agent.tick(at(1)).status.mode == "halted"
    agent.resume()
    assert agent.tick(at(2)).status.mode == "moving"
    agent.halt()
    agent.parts.orders.released = 2  # this order predates the halt
    assert agent.tick(at(3)).status.mode == "halted"
    agent.parts.orders.released = 3
    assert agent.tick(at(4)).status.mode == "moving"


def test_frame_carries_the_setpoint_at_the_end_of_the_period(orders: Orders, at: At) -> None:
    agent = Agent(orders(count=1))
    frame = decode(agent.tick(at(7)).frame)
    assert frame.tick == 8
    # the setpoint starts at the robot's position and advances for one period at 1 m/s
    np.testing.assert_allclose(frame.position, [0.05, 0.0, 1.0])


def test_link_forms_only_well_within_range_or_when_the_neighbour_advertises_it(orders: Orders, at: At) -> None:
    kept = 6.0 - 0.1 - 2 * 0.2  # range minus the margin and both tracking error bounds
    step = 0.05  # m, position uncertainty after one period

    def holds(distance: float, held: tuple[int, ...]) -> bool:
        agent = Agent(orders(start_links=frozenset()))
        agent.tick(at(0, frames=(news(1, 0, (0.0, distance, 1.0), held),)))
        frame = decode(agent.tick(at(20, frames=(news(1, 20, (0.0, distance, 1.0), held),))).frame)  # the next epoch
        return 1 in unpack_ids(frame.held)

    assert holds(0.95 * kept - step - 1e-6, ())
    assert not holds(0.95 * kept - step + 1e-6, ())
    assert holds(kept - step - 1e-6, (0,))
    assert not holds(kept - step + 1e-6, (0,))


def test_frames_of_a_restarted_robot_are_accepted(orders: Orders, at: At) -> None:
    listener = Agent(orders(index=1))
    first = Agent(orders(index=0))
    for tick in range(50):
        listener.tick(at(tick, (0.0, 2.0, 1.0), (first.tick(at(tick)).frame,)))
    again = Agent(orders(index=0, start_links=frozenset()))
    status = None
    for tick in range(60, 64):
        status = listener.tick(at(tick, (0.0, 2.0, 1.0), (again.tick(at(tick)).frame,))).status
    assert status is not None
    assert status.dropped == 0
    assert listener.neighbours.newest(0) == 64


@pytest.mark.slow
@settings(max_examples=200, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(st.lists(st.binary(max_size=200), max_size=5))
def test_random_bytes_from_the_radio_never_raise(orders: Orders, at: At, noise: list[bytes]) -> None:
    agent = Agent(orders())
    response = agent.tick(at(0, frames=tuple(noise)))
    assert still(response)
    assert response.status.dropped == len(noise)


@pytest.mark.release
@settings(max_examples=200, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(
    st.tuples(*[st.floats(-9.0, 9.0) | st.floats(-1e7, 1e7)] * 3),
    st.tuples(*[st.floats(-1e4, 1e4)] * 3),
    st.binary(max_size=32),
    st.lists(st.tuples(st.integers(0, 255), st.integers(0, 2**40), st.floats(-1e6, 1e6)), max_size=8),
)
def test_command_stays_bounded_for_any_neighbour_frame(
    orders: Orders,
    at: At,
    place: tuple[float, float, float],
    velocity: tuple[float, float, float],
    held: bytes,
    seen: list[tuple[int, int, float]],
) -> None:
    agent = Agent(orders())
    message = packed(Sightings(tuple(Sighting(robot, when, x, x, x) for robot, when, x in seen)))
    for now in range(3):
        frame = encode(Frame(1, now, now, place, velocity, held, True, (message,)))
        response = agent.tick(at(now, frames=(frame,)))
        assert (response.status.dropped, response.status.mode) != (0, "waiting for r1")  # the frame was accepted
        assert np.isfinite(response.command.linear).all()
        assert np.linalg.norm(response.command.linear) <= RESERVE + 1e-9


def test_setpoint_does_not_run_away_from_a_stalled_vehicle(orders: Orders, at: At) -> None:
    agent = Agent(orders(count=1))
    for tick in range(100):
        reference = agent.tick(at(tick)).status.reference
    # the tracking error bound; the setpoint's lead is limited to less
    assert np.linalg.norm(reference - [0.0, 0.0, 1.0]) <= 0.2 + 1e-9


def test_safety_filter_overrides_the_behaviour(orders: Orders, at: At) -> None:
    """The geofence stops the robot at its clearance, although the preferred velocity points beyond it."""
    fence = np.array([[-3.0, -3.0], [3.0, -3.0], [3.0, 3.0], [-3.0, 3.0]])
    agent = Agent(replace(orders(count=1, goal=np.array([50.0, 0.0, 1.0])), fence=fence))
    place = np.array([0.0, 0.0, 1.0])
    for tick in range(200):
        response = agent.tick(at(tick, tuple(place)))
        place = place + 0.05 * response.command.linear
    assert response.status.reference[0] <= 3.0 - 0.07 - 0.2 - 0.02 + 1e-6
    assert response.status.active == ("fence",)
    assert np.linalg.norm(response.status.desired) == pytest.approx(1.0)


@pytest.mark.parametrize(
    ("active", "guided", "helps"),
    [
        (("near",), True, True),
        (("near", "obstacle"), True, True),
        (("link", "obstacle"), True, True),
        (("sight",), True, True),
        (("obstacle", "fence", "ceiling"), True, False),  # the path planner finds the detour
        (("obstacle",), False, True),
        (("link",), True, False),  # the neighbour that it waits for is behind it
        (("link", "link"), False, False),
        (("dock",), True, True),
        (("strayed",), True, True),
        ((), True, False),
    ],
)
def test_blocked_robot_steps_aside_only_where_that_can_help(
    active: tuple[Kind, ...], guided: bool, helps: bool
) -> None:
    assert _can_step_aside([Limit(kind) for kind in active], guided) == helps


def test_start_position_mismatch_stops_the_robot_and_is_reported(orders: Orders, at: Callable[..., TickInput]) -> None:
    robot = Agent(orders(count=1, start=np.array([3.0, 0.0, 1.0])))
    for tick in range(3):
        response = robot.tick(at(tick))  # odometry relative to the power-on position
        assert response.status is not None
        assert response.status.mode == "odometry reports 0.0, 0.0, but the world file has 3.0, 0.0"
        assert decode(response.frame).position == (0.0, 0.0, 1.0)  # the measured position, so that others avoid it
        assert not response.command.linear.any()
    assert robot.tick(at(3, (2.9, 0.1, 1.0))).command.linear.any()


@pytest.mark.parametrize(("place", "away"), [((0.0, 3.0, 1.0), 3.0), ((0.1, 0.0, 6.0), 5.0)])
def test_manually_displaced_robot_does_not_drive_back_by_itself(
    orders: Orders, at: At, place: tuple[float, float, float], away: float
) -> None:
    """The same applies after an odometry jump, horizontal or vertical."""
    robot = Agent(orders(count=1))
    robot.tick(at(0))
    response = robot.tick(at(1, place))
    assert (
        response.status.mode
        == f"odometry jumped by {away:.1f} m: correct its localisation, or order resume if it is right"
    )
    assert not response.command.linear.any()
    assert robot.tick(at(2, (0.0, 0.1, 1.0))).command.linear.any()  # moved back to its setpoint


def test_drone_with_a_large_tracking_error_lands_in_place(orders: Orders, at: At) -> None:
    robot = Agent(orders(count=1))
    robot.tick(at(0))
    robot.order("land")
    for tick in range(1, 9):
        down = robot.tick(at(tick, (0.0, 3.0, 1.0))).command.linear
    assert down.tolist()[:2] == [0.0, 0.0]
    assert down[2] < -0.1


def test_sequence_number_takes_both_parities_when_every_second_tick_is_skipped(orders: Orders, at: At) -> None:
    robot = Agent(orders(count=1))
    assert len({decode(robot.tick(at(tick)).frame).sequence % 2 for tick in range(100, 108, 2)}) == 2


def test_frames_are_accepted_from_a_robot_whose_clock_is_set_after_its_restart(orders: Orders, at: At) -> None:
    listener, first, again = Agent(orders(index=1)), Agent(orders()), Agent(orders())
    listener.tick(at(5000, (0.0, 2.0, 1.0), (first.tick(at(5000)).frame,)))
    again.tick(at(7))
    status = listener.tick(at(5050, (0.0, 2.0, 1.0), (again.tick(at(5050)).frame,))).status
    assert status.dropped == 0
