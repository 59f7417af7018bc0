"""Leader-relative, vertical and changing formations in whole runs, evaluated on the ground truth."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.evaluation.formation import FormationJudge, judged_times
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse

HEAD = """
file_version: 1
name: shapes
bounds_m: [[-6, -4], [6, 4]]
altitude_m: [0.3, 3.5]
radio: {range_m: 7, loss: 0.2, delay_s: 0.05, jitter_s: 0.05}
"""
# the leader has 7 m to go, 15 s at 0.48 m/s: it is judged on the way, and there
LED = f"""{HEAD}
robots:
  - {{name: guide, vehicle: rover, position_m: [-3, 0]}}
  - {{group: rover, vehicle: rover, count: 2, spawn: {{polygon_m: [[-5, -2], [-4, 0], [-5, 2]], spacing_m: 1}}}}
  - {{name: drone, vehicle: multirotor, position_m: [-3, 2, 1]}}
mission: {{behaviour: formation, leader: guide, goal_m: [4, 0], slots_m: [[-1, 1], [-1, -1], [1, 0]]}}
expect: {{connected: true, contacts: 0, formation_error_m: 0.4, by_s: 12}}
duration_s: 20
"""
UPRIGHT = f"""{HEAD}
robots:
  - group: drone
    vehicle: multirotor
    count: 4
    spawn: {{polygon_m: [[-4, -2], [-1, -2], [-1, 2], [-4, 2]], spacing_m: 1}}
mission:
  behaviour: formation
  goal_m: [2, 0, 1.8]
  slots_m: [[0, -0.5, -1], [0, 0.5, -1], [0, -0.5, 1], [0, 0.5, 1]]
expect: {{connected: true, contacts: 0, formation_error_m: 0.3}}
duration_s: 25
"""
CHANGING = f"""{HEAD}
robots:
  - {{group: rover, vehicle: rover, count: 4, spawn: {{polygon_m: [[-3, -2], [0, -2], [0, 2], [-3, 2]], spacing_m: 1}}}}
mission:
  behaviour: formation
  goal_m: [0, 0]
  slots_m: [[-1, -1], [1, -1], [1, 1], [-1, 1]]
  shapes:
    - {{at_s: 15, slots_m: [[0, -1.8], [0, -0.6], [0, 0.6], [0, 1.8]]}}
expect: {{connected: true, contacts: 0, formation_error_m: 0.3}}
duration_s: 35
"""
SEEDS = [0, *[pytest.param(seed, marks=pytest.mark.slow) for seed in (1, 2, 3)]]


def wrong(world: str, seed: int) -> list[str]:
    verdict = judged_run(parse(world, "shapes"), seed)
    return [f"{each.name} {each.value} {each.detail}" for each in verdict.expectations if not each.held]


@pytest.mark.release
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("world", [LED, UPRIGHT, CHANGING], ids=["led", "upright", "changing"])
def test_all_stand_in_their_places(world: str, seed: int) -> None:
    assert wrong(world, seed) == []


@pytest.mark.release
def test_a_robot_that_was_off_during_a_shape_change_adopts_the_current_shape() -> None:
    faults = "faults: [{robot: rover_2, crash_s: 12, restart_s: 17}]\nexpect"
    late = CHANGING.replace("expect", faults).replace("duration_s: 35", "duration_s: 45")
    assert wrong(late.replace("at_s: 15", "at_s: 14"), 0) == []


@pytest.mark.release
def test_when_the_leader_dies_the_others_stay_in_shape() -> None:
    fault = "faults: [{robot: guide, crash_s: 9}]\nexpect"
    assert wrong(LED.replace("expect", fault).replace("by_s: 12", "by_s: 19"), 0) == []


# --- the judge --------------------------------------------------------------------------------------------------------


def judge_of(world: str) -> tuple[Scenario, FormationJudge, np.ndarray]:
    given = parse(world, "shapes")
    robots = place(given, np.random.default_rng(0))
    return given, FormationJudge(given, robots), np.array([robot.position for robot in robots])


def test_places_are_about_the_leader_and_not_where_they_fit_best() -> None:
    _, judge, start = judge_of(LED)
    stand, alive = start.copy(), np.ones(4, dtype=bool)
    stand[1:, :2] = stand[0, :2] + np.array([[1.0, 0.0], [-1.0, 1.0], [-1.0, -1.0]])
    assert judge.error(stand, alive) == pytest.approx(0.0)
    stand[1:, 0] -= 0.5  # all trail behind
    assert judge.error(stand, alive) == pytest.approx(0.5)
    assert judge.error(stand, np.array([False, True, True, True])) == pytest.approx(0.0)  # about a dead one: anywhere
    assert judge.error(stand, np.array([True, False, False, False])) == 0.0


def test_each_shape_is_judged_in_its_time() -> None:
    given, judge, start = judge_of(CHANGING)
    stand, alive = start * [0.0, 0.0, 1.0], np.ones(4, dtype=bool)
    stand[:, 1] = [-1.8, -0.6, 0.6, 1.8]
    assert judge.error(stand, alive, 14.95) > 0.5
    assert judge.error(stand, alive, 15.0) == pytest.approx(0.0)
    times = np.arange(0.0, 35.1, 5.0)
    assert times[judged_times(given, times)].tolist() == [10.0, 35.0]  # the last look before 15 s, and the end
    soon = parse(CHANGING.replace("error_m: 0.3", "error_m: 0.3, by_s: 10"), "shapes")
    assert times[judged_times(soon, times)].tolist() == [10.0, 25.0, 30.0, 35.0]
