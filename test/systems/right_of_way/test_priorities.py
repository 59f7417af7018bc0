"""Single decisions of the prioritised planner, in a lane with a dead end in the east and two bays."""

from __future__ import annotations

import math

import numpy as np
import pytest
import shapely

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.systems.right_of_way.messages import MotionPlan
from swarm_consensus.systems.right_of_way.priorities import MARGIN, Other, PrioritisedPlanner
from swarm_consensus.systems.right_of_way.ranking import RankedTrip
from swarm_consensus.systems.right_of_way.trajectory import position_at, timed

APART, SPEED, RATE = 0.72, 0.6, 20  # m, m/s and Hz: those of a rover
WALLS = shapely.union_all(
    [shapely.box(west, 0.55, east, 2.2) for west, east in ((-7, -3.55), (-2.45, 2.45), (3.55, 7))]
)
LANE = ShortestPaths(WALLS, np.array([[-7.0, -0.55], [7.0, -0.55], [7.0, 2.2], [-7.0, 2.2]]), 0.38)
FIRST = RankedTrip(1, RATE, (0.0, 0.0), 10.0).rank  # ahead of the planning robot's


class Robot:
    def __init__(self, place, target):
        self._place = place
        self._trip = RankedTrip(0, RATE, target, 20.0)
        self._planner = PrioritisedPlanner(0, APART, LANE, Budget())

    def decide(self, now, *others):
        direct = self._planner.direct(now, *self._place, self._trip.target, SPEED)
        with pytest.raises(StopIteration) as ended:  # the budget has no limit, so one step ends the searches
            next(self._planner.plan(self._trip, direct, SPEED, list(others), displaces=False))
        return ended.value.value


def _other(robot, rank, path, *, since=0.0, target=None, escapes=False):
    """Return a robot that stands at the start of a path, and has announced that it sets off at the time `since`."""
    plan = MotionPlan(rank, timed(path, since, SPEED, math.inf), True, target or tuple(path[-1]), escapes)
    return Other(robot, *path[0], APART, MARGIN, plan, stands=True)


@pytest.mark.parametrize("age", [0.1, 0.3, 0.5, 0.7])
def test_robot_makes_way_for_one_that_it_blocks_however_old_the_plan(age):
    # In the mouth of a bay, the robot is 0.63 m from the other one's path.
    blocked = _other(1, FIRST, [[2.44, -0.17], [5.4, -0.17]], since=10.0 - age)
    plan = Robot((2.86, 0.46), (-4.5, 0.0)).decide(10.0, blocked)
    assert max(y for _, _, y in plan.trajectory) > APART - 0.17
    assert position_at(plan.trajectory, 11.5)[1] > 0.46


def test_robot_backtracks_if_another_cannot_get_out_of_its_escape_path():
    """The robot stands between two others. The oncoming one has only the dead end behind it, so it pushes back."""
    robot, refuges = Robot((4.3, -0.17), (6.0, 0.0)), []
    rank, way = FIRST + 1, [[5.05, 0.17], [-4.5, 0.0]]
    for now in (0.0, 4.0, 8.0, 12.0):
        behind = _other(2, FIRST, [[2.3, 0.0], [4.5, 0.0]], since=now)
        oncoming = _other(1, rank, way, since=now, target=(-4.5, 0.0), escapes=rank < FIRST)
        plan = robot.decide(now, behind, oncoming)
        if plan.escapes:
            refuges.append(plan.trajectory[-1][1])
            rank, way = plan.rank - 1, [[5.05, 0.17], [3.2, 0.2], [3.2, 1.1]]
    assert refuges[0] > 5.05
    assert refuges[-1] < 4.3


@pytest.mark.parametrize("escapes", [False, True])
def test_robot_overtakes_others_but_none_that_escapes(escapes):
    """The other robot loses 2 s by staying in its bay; this one would lose 14 s by waiting in its own."""
    other = _other(1, FIRST, [[3.0, 1.5], [2.9, 0.17], [-6.0, 0.0]], since=8.0, escapes=escapes)
    plan = Robot((-3.0, 1.2), (6.0, 0.0)).decide(0.0, other)
    assert (plan.rank > FIRST) == escapes
