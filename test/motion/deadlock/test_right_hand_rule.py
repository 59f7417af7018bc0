"""The right-hand rule: the direction in which a blocked robot turns, and when it switches sides."""

import pytest
from experiments import standstill

from swarm_consensus.motion.deadlock.right_hand_rule import RightHandRule

PERIOD = 0.05  # s
EAST = (1.0, 0.0, 0.0)  # m/s, the preferred velocity: south is to its right


def driven(slip: RightHandRule, velocity: tuple[float, float], seconds: float) -> float:
    """Apply a fixed filter result for some time. Return the leftward part of the last rotated velocity, m/s."""
    for _ in range(round(seconds / PERIOD)):
        slip.learn(EAST, (*velocity, 0.0), aside=True)
    return float(slip.turn(EAST)[1])


@pytest.mark.parametrize("index", range(5))
def test_blocked_robot_turns_right_and_returns_when_free(index: int) -> None:
    slip = RightHandRule(index, PERIOD)
    assert driven(slip, (0.0, 0.0), 1.0) < -0.5
    assert driven(slip, (1.0, 0.0), 4.0) == 0.0


@pytest.mark.parametrize("index", range(5))
def test_robot_that_is_pushed_back_switches_sides(index: int) -> None:
    slip = RightHandRule(index, PERIOD)
    assert driven(slip, (0.0, 0.0), 0.5) < 0.0
    assert driven(slip, (-0.8, -0.2), 0.5) < 0.0  # 0.4 m: as it may be on the way past another
    assert driven(slip, (-0.8, -0.2), 0.6) > 0.0  # 0.88 m


@pytest.mark.parametrize("index", range(5))
def test_robot_that_passes_slowly_keeps_its_side(index: int) -> None:
    slip = RightHandRule(index, PERIOD)
    assert driven(slip, (0.0, 0.0), 0.5) < 0.0
    assert all(driven(slip, (0.1, -0.2), 0.1) < 0.0 for _ in range(10))


@pytest.mark.release
def test_two_that_turned_to_the_same_side_do_not_push_each_other_to_the_fence() -> None:
    _, arrived = standstill.flown(standstill.swap(14, seed=57), 57)
    assert arrived is not None
    assert arrived < 35.0  # s; it was 56
