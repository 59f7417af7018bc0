"""A robot without a formation slot waits beside the formation and replaces a failed robot."""

from __future__ import annotations

import numpy as np
import pytest
from true_path import true_path

from swarm_consensus.scenario.reading.loading import parse

SQUARE = [[1, 1], [1, -1], [-1, -1], [-1, 1]]
WORLD = f"""
file_version: 1
name: spares
bounds_m: [[-8, -8], [12, 8]]
radio: {{range_m: 14, loss: 0.2}}
robots:
  - {{group: r, count: 5, vehicle: rover, spawn: {{polygon_m: [[-6, -3], [-2, -3], [-2, 3], [-6, 3]], spacing_m: 1.1}}}}
mission: {{behaviour: formation, goal_m: [5, 0], slots_m: {SQUARE}}}
faults: [{{robot: r_2, crash_s: 4%s}}]
duration_s: %s
"""


def run(seed: int, back: str, seconds: int) -> np.ndarray:
    """Return where robots are in the plane at each tick."""
    return true_path(parse(WORLD % (back, seconds), "spares"), seed)[:, -1, :, :2]


def filled(places: np.ndarray) -> list[int]:
    """Return who is at each place of the square about its goal; -1: nobody."""
    away = np.linalg.norm(np.add(SQUARE, [5, 0])[:, None] - places, axis=2)
    return np.where(away.min(axis=1) < 0.25, away.argmin(axis=1), -1).tolist()


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", [0, pytest.param(1, marks=pytest.mark.slow)])
def test_a_spare_takes_the_slot_of_a_failed_robot(seed):
    assert {*filled(run(seed, "", 50)[-1])} == {0, 2, 3, 4}  # all but r_2


@pytest.mark.slow
@pytest.mark.release
def test_a_restarted_robot_becomes_the_spare():
    assert {*filled(run(0, ", restart_s: 35", 60)[-1])} == {0, 2, 3, 4}


@pytest.mark.release
def test_the_last_robot_in_the_roster_is_the_spare():
    path = run(0, ", restart_s: 4.1", 50)
    assert {*filled(path[-1])} == {0, 1, 2, 3}
    assert np.linalg.norm(path[-1][4] - [5, 0]) < 4.0  # beside the square
