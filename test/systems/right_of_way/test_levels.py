"""Multirotors that meet in a narrow passage pass at different altitudes."""

from __future__ import annotations

import numpy as np
import pytest
from true_path import true_path

from swarm_consensus import Simulation
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.right_of_way.levels import Height, free_level

DOOR = """
file_version: 1
name: air
bounds_m: [[-8, -4], [8, 4]]
altitude_m: [0.3, %s]
obstacles:
  - {polygon_m: [[-0.1, -4], [0.1, -4], [0.1, -0.5], [-0.1, -0.5]], height_m: 5}
  - {polygon_m: [[-0.1, 0.5], [0.1, 0.5], [0.1, 4], [-0.1, 4]], height_m: 5}
radio: {range_m: 20, loss: 0.1}
robots:
  - {name: a, vehicle: multirotor, position_m: [-4, 0, 1]}
  - {name: b, vehicle: multirotor, position_m: [4, 0, 1]}
mission: {behaviour: go_to, goals_m: {a: [4, 0, 1], b: [-4, 0, 1]}}
duration_s: 20
"""


def fly(ceiling: float, seed: int) -> tuple[float, float]:
    """Return when both have finally arrived, s, and the highest altitude reached, m."""
    places = true_path(parse(DOOR % ceiling, "air"), seed)[:, -1]
    away = np.abs(places - [[4, 0, 1], [-4, 0, 1]]).max(axis=(1, 2)) > 0.3
    return (np.flatnonzero(away).max() + 1) / 20.0, float(places[:, :, 2].max())


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", [0, pytest.param(1, marks=pytest.mark.slow)])
def test_flyers_pass_over_each_other_where_there_is_height(seed):
    low, _ = fly(1.3, seed)
    high, top = fly(3.0, seed)
    assert top > 1.5
    assert high < 9.5 < low  # 8 m at 1 m/s, and a second to climb and sink


def test_drones_that_keep_their_columns_take_turns_at_a_door_whatever_their_altitudes():
    goals = {"a": [8, 4, 3], "b": [-8, 4, 9]}
    world = {
        "file_version": 1,
        "name": "columns",
        "bounds_m": [[-20, -12], [20, 12]],
        "altitude_m": [1.5, 16],
        "obstacles": [
            {"polygon_m": [[-1, 12 * side], [1, 12 * side], [1, 1.7 * side], [-1, 1.7 * side]], "height_m": 30}
            for side in (1, -1)
        ],
        "radio": {"range_m": 80},
        "robots": [
            {"name": name, "vehicle": "copter_450", "position_m": [-x, 0, z]} for name, (x, _, z) in goals.items()
        ],
        "mission": {"behaviour": "go_to", "goals_m": goals},
        "duration_s": 25,
    }
    with Simulation(world, physics="kinematic") as sim:
        while np.abs(sim.step().positions - list(goals.values())).max() > 0.6:
            assert not sim.done, [each.text for each in sim.state.status]


def test_a_level_is_clear_of_all_others():
    taken = [Height(1.0, 0.7), Height(2.0, 0.7)]
    assert free_level(1.2, (0.2, 4.0), taken) == pytest.approx(0.3, abs=1e-3)
    assert free_level(1.6, (0.4, 4.0), taken) == pytest.approx(2.7, abs=1e-3)
    assert free_level(1.2, (0.4, 2.5), taken) is None
    assert free_level(1.2, (0.2, 4.0), []) == 1.2
