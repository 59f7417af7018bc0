"""Map changes are computed in steps, for which each robot pays."""

import numpy as np
import pytest

from swarm_consensus.motion.planning.budget import PER_TICK, Budget, resume
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.robot_planners import RobotPlanners
from swarm_consensus.utilities.work import SharedWork, at_once

SQUARE = np.array([(0.0, 0.0), (1.0, 0.0), (1.0, 1.0), (0.0, 1.0)])
POSTS = [SQUARE + 3.0 * np.array((i, j)) for i in range(1, 9) for j in range(1, 9)]
FENCE, CLOSED = 28.0 * SQUARE, 4.5 * SQUARE + 11.0


def ticks_for_a_change():
    budget, ticks = Budget(PER_TICK), 1
    planners = RobotPlanners(budget)
    work = planners.preparing(POSTS, [CLOSED], FENCE, 0.3)
    while not resume(work, budget):
        assert budget.spent < 2 * PER_TICK
        budget.spent, ticks = 0, ticks + 1
    return ticks, planners


def test_a_map_change_takes_the_same_ticks_whether_or_not_another_robot_has_computed_it():
    (first, _), (second, planners) = ticks_for_a_change(), ticks_for_a_change()
    assert first == second > 1
    assert list(planners.preparing(POSTS, [CLOSED], FENCE, 0.3)) == []
    ends = np.array([(8.0, 14.0), (20.0, 14.0)])
    expected = planner_for([*POSTS, CLOSED], FENCE, 0.3).distance(*ends)
    assert planners.among(POSTS, [CLOSED], FENCE, 0.3).distance(*ends) == pytest.approx(expected, abs=0.001)


def test_interrupted_work_begins_again():
    interruptions = [KeyboardInterrupt()]

    def work():
        yield 1
        if interruptions:
            raise interruptions.pop()
        return "result"

    shared = SharedWork(work)
    of_another_robot = shared.steps()
    next(of_another_robot)
    with pytest.raises(KeyboardInterrupt):
        at_once(shared.steps())
    assert at_once(of_another_robot) == "result"
    assert (list(shared.steps()), at_once(shared.steps())) == ([1], "result")
