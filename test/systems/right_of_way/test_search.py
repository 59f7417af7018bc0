"""Searched trajectories keep clear of the reserved ones, judged by sampling both."""

from __future__ import annotations

import itertools
import math

import numpy as np
import pytest
import shapely
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.systems.right_of_way.radio_coverage import RadioCoverage
from swarm_consensus.systems.right_of_way.reservations import NOBODY, Reservations
from swarm_consensus.systems.right_of_way.roadmap import DistanceField, Roadmap, RoadmapTiles, Vertex
from swarm_consensus.systems.right_of_way.search import Found, Search
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, position_at, resumed, simplified, timed
from swarm_consensus.utilities.work import at_once

APART, RESERVED, SPEED = 0.72, 0.87, 0.6  # m, m, m/s: those of a rover
LANE = shapely.box(-6.0, -0.15, 6.0, 0.15)
OPEN, WITH_BAY, NO_BAY = (
    Roadmap(RoadmapTiles(free, RESERVED / 2.0), Budget())
    for free in (shapely.box(-6, -6, 6, 6), LANE | shapely.box(-3.1, 0, -2.9, 1.5), LANE)
)
ONCOMING = timed([[5.0, 0.0], [-5.8, 0.0]], 0.0, SPEED, math.inf)
places = st.tuples(st.floats(-4.0, 4.0), st.floats(-4.0, 4.0))


def _search(roadmap: Roadmap, start: tuple, goal: tuple, others: list[Trajectory], stays: bool = True) -> Found | None:
    reserved = Reservations(0.0, *start)
    for robot, trajectory in enumerate(others):
        reserved.add_trajectory(robot, trajectory, stays, RESERVED)
    field = DistanceField(roadmap, roadmap.attach(*goal), Vertex(*start))
    return at_once(Search(roadmap, field, reserved, SPEED).fastest(True))


def _nearest(one: Trajectory, other: Trajectory) -> float:
    times = np.arange(0.0, max(one[-1][0], other[-1][0]) + 0.1, 0.05).tolist()
    return min(math.dist(position_at(one, time), position_at(other, time)) for time in times)


@pytest.mark.parametrize("side", [-1.0, 1.0])
def test_detour_takes_the_side_with_radio_coverage(side: float) -> None:
    """The shortest path is at the edge of the coverage, and the robot in the way is a little on the covered side."""
    coverage, reserved = RadioCoverage([(0.0, 20.0 * side)], 20.7), Reservations(0.0, -3.0, 0.0)
    assert coverage.includes(timed([[-3.0, 0.0], [3.0, 0.0]], 0.0, SPEED, math.inf))
    reserved.add_disc(1, 0.0, 0.3 * side, 1.5, math.inf)
    field = DistanceField(OPEN, OPEN.attach(3.0, 0.0), Vertex(-3.0, 0.0))
    for covered, expected in ((None, -side), (coverage, side)):
        found = at_once(Search(OPEN, field, reserved, SPEED, covered).fastest(True))
        assert found.complete
        assert max(expected * y for _, _, y in found.trajectory) > 1.0


def test_robot_alone_takes_nearly_the_shortest_path_at_full_speed() -> None:
    found = _search(OPEN, (-3.0, -1.0), (3.0, 1.0), [])
    time, *end = found.trajectory[-1]
    assert end == [3.0, 1.0]
    assert 1.0 <= time * SPEED / math.hypot(6.0, 2.0) <= 1.03  # sixteen directions: 1 / cos(13.3 degrees)


@settings(max_examples=20, deadline=None)
@given(places, st.lists(st.tuples(places, places), min_size=1, max_size=3))
def test_trajectory_keeps_its_distance_and_its_speed_limit(goal: tuple, paths: list) -> None:
    """The robot starts beyond the others' paths, so that it gets no head start."""
    others = [timed([list(start), list(end)], 0.0, SPEED, math.inf) for start, end in paths]
    trajectory = _search(OPEN, (-5.5, -5.5), goal, others).trajectory
    assert min(_nearest(trajectory, other) for other in others) >= APART - 0.02
    for (before, x, y), (after, u, v) in itertools.pairwise(trajectory):
        assert math.hypot(u - x, v - y) <= SPEED * (after - before) + 1e-9


def test_robot_backs_into_a_bay_and_goes_on() -> None:
    found = _search(WITH_BAY, (-1.0, 0.0), (5.0, 0.0), [ONCOMING])
    assert found.complete
    assert max(y for _, _, y in found.trajectory) > APART
    assert _nearest(found.trajectory, ONCOMING) >= APART


def test_robot_cannot_pass_through_an_oncoming_one() -> None:
    assert _search(NO_BAY, (-1.0, 0.0), (5.0, 0.0), [ONCOMING]) is None


def test_robot_waits_next_to_a_goal_that_is_taken() -> None:
    found = _search(OPEN, (-4.0, 0.0), (0.0, 0.0), [[(0.0, 0.0, 0.0)]])
    assert not found.complete
    assert RESERVED <= math.hypot(*found.trajectory[-1][1:]) <= 1.5 * RESERVED


def test_paths_that_cross_at_different_times_do_not_conflict() -> None:
    reserved = Reservations(0.0, 0.0, -3.0)
    reserved.add_trajectory(7, timed([[-3.0, 0.0], [3.0, 0.0]], 0.0, SPEED, math.inf), True, RESERVED)
    at_once, later = (timed([[0.0, -3.0], [0.0, 3.0]], start, SPEED, math.inf) for start in (0.0, 3.0))
    assert (reserved.first_conflict(at_once, True, 0.0), reserved.first_conflict(later, True, 0.0)) == (7, NOBODY)


def test_robot_that_is_late_keeps_its_stops_and_its_speed_limit() -> None:
    planned = [(0.0, 0.0, 0.0), (2.0, 1.2, 0.0), (9.0, 1.2, 0.0), (11.0, 2.4, 0.0)]
    assert np.allclose(resumed(planned, 3.0, 0.6, 0.0, SPEED), [(3.0, 0.6, 0.0), (4.0, 1.2, 0.0), *planned[2:]])


@pytest.mark.slow
@given(st.lists(st.tuples(st.floats(0.1, 2.0), places), min_size=1, max_size=12))
def test_simplified_trajectory_stays_within_its_tolerance(steps: list) -> None:
    times = np.cumsum([pause for pause, _ in steps]).tolist()
    trajectory = [(time, 0.05 * x, 0.05 * y) for time, (_, (x, y)) in zip(times, steps, strict=True)]
    fewer = simplified(trajectory, 0.1)
    assert all(math.dist(position_at(fewer, time), (x, y)) <= 0.1 + 1e-9 for time, x, y in trajectory)


def test_robot_at_the_centre_of_a_closed_dock_may_leave_it() -> None:
    reserved = Reservations(0.0, 0.001, 0.0)
    reserved.add_disc(NOBODY, 0.0, 0.0, 1.5, math.inf)
    assert reserved.first_disc(timed([[0.001, 0.0], [3.0, 0.0]], 0.0, SPEED, math.inf)) is None
