"""Robots queue on the axis of a door, and follow each other through."""

import math

import numpy as np
import pytest
from two_halls import box, halls, judged, opening, until

from swarm_consensus import Simulation
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.zone_costs import ZoneLayout
from swarm_consensus.safety.config import Zone
from swarm_consensus.systems.zones.door_line import DoorLine

LAYOUT = ZoneLayout((Zone("door", tuple(map(tuple, box(-0.1, -0.7, 0.1, 0.7))), capacity=1, door=True),), 1.0, 0.5)
WEST, EAST, APART = (-3.0, 1.0), (3.0, 1.0), 1.0


def place(rivals, ahead, half_width=5.0, line=None):
    """Return the distance from the door of a robot's place in the western line."""
    guide = planner_for([], np.array(box(-8, -half_width, 8, half_width), float), 0.4)
    line = line or DoorLine(LAYOUT, 0, np.array((-0.6, 0.3)))
    line.observe(rivals)
    found = line.place(ahead, APART, frozenset({0}), guide)
    assert found is None or found[1] == pytest.approx(0.0)
    return None if found is None else -found[0]


def test_the_line_leaves_room_for_robots_ahead_and_for_an_oncoming_one():
    first = place({}, [])
    assert 0.6 < first < 1.2  # the shield would stop it at 0.6 m
    assert place({1: WEST}, []) == first
    assert place({1: WEST}, [1]) == place({1: EAST}, [1]) > first + APART
    assert place({1: WEST, 2: EAST}, [1, 2]) > first + 2.0 * APART


def test_a_robot_moves_up_when_the_one_ahead_is_through():
    line = DoorLine(LAYOUT, 0, np.array((-0.6, 0.3)))
    assert place({1: WEST}, [1], line=line) > place({1: EAST}, [1], line=line) == place({}, [])


def test_there_is_no_line_where_nobody_could_pass_it():
    assert place({}, [], half_width=1.2) is None


def test_a_robot_defers_once_and_only_for_a_follower():
    line = DoorLine(LAYOUT, 0, np.array((-0.6, 0.3)))
    line.observe({1: EAST, 2: WEST})
    assert not line.defers([1])
    line.observe({1: EAST, 2: WEST, 3: EAST})
    assert not line.defers([2])
    assert line.defers([1])
    assert not line.defers([1])


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(5))
def test_rectangles_from_both_sides_need_at_most_13_s_per_passage(seed):
    starts, goals = [[-5, -3], [5, 3], [-5, 3], [5, -3]], [[7, -4], [-7, 4], [7, 4], [-7, -4]]
    amr = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.05, 0]}
    world = halls(starts, goals, (0.0,), zones=[opening("door", 0.0, door=True)], vehicles={"cart": amr})
    sim, passed = Simulation(world, seed=seed), {}

    def have_passed(state):
        for robot in np.flatnonzero(state.positions[:, 0] * np.array(starts)[:, 0] < 0.0):
            passed.setdefault(robot, state.time)
        return len(passed) == len(starts)

    until(sim, have_passed)
    judged(sim)
    assert (max(passed.values()) - min(passed.values())) / 3.0 <= 13.0


def test_a_rover_with_inertia_does_not_weave():
    amr = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.05, 0]}
    sim = Simulation(halls([[-7, -4]], [[7, 4]], vehicles={"cart": amr}))
    until(sim, lambda state: state.positions[0, 0] > -2.0)
    errors = []
    until(sim, lambda state: errors.append(state.status[0].heading - math.atan2(8, 14)) or state.positions[0, 0] > 4.0)
    assert np.ptp(errors) < 0.15


def test_a_robot_may_follow_only_those_that_are_in_front_and_go_its_way():
    line, here = DoorLine(LAYOUT, 0, np.array((-0.6, 0.3))), np.array((-4.0, 0.0))
    line.observe({1: WEST, 2: (-6.0, 0.0), 3: EAST})
    assert [line.may_follow(ahead, here) for ahead in ([1], [1, 2], [1, 3])] == [True, False, False]


@pytest.mark.slow
def test_a_robot_follows_another_into_a_single_lane_without_turning_back():
    aisle = [{"polygon_m": box(-5, side * 0.9, -0.1, side * 5)} for side in (-1, 1)]
    world = halls([[-4.0, 0], [-5.8, 0]], [[6, 2], [4, -2]], (0.0,), zones=[opening("door", 0.0, door=True)])
    sim, track = Simulation(world | {"obstacles": world["obstacles"] + aisle}), []
    while sim.state.positions[1, 0] < 0.5:
        track.append(sim.step().positions[1, 0])
    assert (np.maximum.accumulate(track) - track).max() < 0.05
    judged(sim)
