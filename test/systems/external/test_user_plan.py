"""The robot's place on a user's plan."""

from __future__ import annotations

import numpy as np
import pytest
from follower import path_through

from swarm_consensus.systems.external.component import UserPlan

SQUARE = path_through([[0, 0], [4, 0], [4, 4], [0, 4], [0, 0]])
THERE_AND_BACK = path_through([[0, 0], [5, 0], [0, 0]])


def _left(plan: UserPlan, x: float, y: float) -> float:
    return float(np.linalg.norm(np.diff(plan.rest(np.array([x, y])), axis=0), axis=1).sum())


@pytest.mark.parametrize("poses", [1, 2, 5000])
def test_plan_without_length_is_a_point_to_go_to(poses: int) -> None:
    assert _left(UserPlan(np.tile([3.0, 4.0], (poses, 1))), 0.0, 0.0) == pytest.approx(5.0)


@pytest.mark.parametrize("path", [np.array([[-20.0, 0.0], [10.0, 0.0]]), path_through([[-20, 0], [10, 0]])])
def test_part_behind_the_robot_is_dropped(path: np.ndarray) -> None:
    rest = UserPlan(path).rest(np.array([2.0, 0.1, 0.0]))
    assert rest[[0, 1, -1]] == pytest.approx(np.array([[2.0, 0.1], [2.0, 0.0], [10.0, 0.0]]), abs=0.05)


@pytest.mark.parametrize(("path", "length"), [(SQUARE, 16.0), (THERE_AND_BACK, 10.0)])
def test_place_follows_the_robot_around_a_loop_that_is_sent_again(path: np.ndarray, length: float) -> None:
    plan = UserPlan(path)
    for pose in range(0, len(path) - 10, 10):
        plan = UserPlan(path, plan)
        assert _left(plan, *path[pose]) == pytest.approx(length * (1.0 - pose / (len(path) - 1)), abs=0.1)


def test_finished_plan_does_not_call_the_robot_back_until_it_is_sent_again() -> None:
    plan = UserPlan(SQUARE)
    for x, y in SQUARE[::5]:
        _left(plan, x, y)
    assert _left(plan, 0.0, 1.0) == 0.0
    assert _left(UserPlan(SQUARE, plan), 0.0, 0.0) == pytest.approx(16.0)


def test_rest_of_a_long_plan_is_bounded_and_keeps_the_end() -> None:
    rest = UserPlan(path_through([[0, 0], [5000, 0]])).rest(np.zeros(2))
    assert len(rest) < 2010
    assert rest[-1].tolist() == [5000.0, 0.0]
