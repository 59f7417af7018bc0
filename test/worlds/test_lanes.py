"""All robots arrive when they meet in a passage that fits only one."""

from __future__ import annotations

import pytest
from traffic import PLACES, passed

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import systems
from swarm_consensus.scenario.reading.loading import parse

HEAD = "file_version: 1\nname: lane\nradio: {range_m: 40, loss: 0.1, delay_s: 0.05}\n"
DOOR = """
bounds_m: [[0, 0], [12, 8]]
obstacles:
  - {polygon_m: [[5.9, 0], [6.1, 0], [6.1, 3.5], [5.9, 3.5]]}
  - {polygon_m: [[5.9, 4.5], [6.1, 4.5], [6.1, 8], [5.9, 8]]}
robots:
  - {name: east, vehicle: rover, position_m: [3, 4]}
  - {name: west, vehicle: rover, position_m: [9, 4]}
mission: {behaviour: go_to, goals_m: {east: [10, 4], west: [2, 4]}}
expect: {connected: true, contacts: 0, arrived_within_m: 0.5}
duration_s: 30
"""
AISLES = """
bounds_m: [[0, 0], [30, 20]]
obstacles:
  - {polygon_m: [[8, 3], [22, 3], [22, 9.4], [8, 9.4]]}
  - {polygon_m: [[8, 10.6], [22, 10.6], [22, 17], [8, 17]]}
robots:
  - {name: east_1, vehicle: rover, position_m: [5, 10]}
  - {name: east_2, vehicle: rover, position_m: [3, 10]}
  - {name: west_1, vehicle: rover, position_m: [25, 10]}
  - {name: west_2, vehicle: rover, position_m: [27, 10]}
mission: {behaviour: go_to, goals_m: {east_1: [27, 10], east_2: [25, 10], west_1: [3, 10], west_2: [5, 10]}}
expect: {connected: true, contacts: 0, arrived_within_m: 0.5}
duration_s: 110
"""
BAY = """
bounds_m: [[-6, -2], [6, 2]]
obstacles:
  - {polygon_m: [[-4, 0.6], [-1, 0.6], [-1, 2], [-4, 2]]}
  - {polygon_m: [[1, 0.6], [4, 0.6], [4, 2], [1, 2]]}
  - {polygon_m: [[-4, -2], [4, -2], [4, -0.6], [-4, -0.6]]}
robots:
  - {name: west, vehicle: rover, position_m: [-5, 0]}
  - {name: east, vehicle: rover, position_m: [1.5, 0]}
mission: {behaviour: go_to, goals_m: {west: [5, 0], east: [-2, 0]}}
expect: {contacts: 0, inside_fence: true, arrived_within_m: 0.5}
duration_s: 110
"""
AT_HOME = """
bounds_m: [[-4, -3], [4, 3]]
obstacles:
  - {polygon_m: [[-0.1, -3], [0.1, -3], [0.1, -0.6], [-0.1, -0.6]]}
  - {polygon_m: [[-0.1, 0.6], [0.1, 0.6], [0.1, 3], [-0.1, 3]]}
robots:
  - {name: porter, vehicle: rover, position_m: [-1, 0]}
  - {name: guest, vehicle: rover, position_m: [-3, 0]}
mission: {behaviour: go_to, goals_m: {porter: [0, 0], guest: [3, 0]}}
expect: {contacts: 0, inside_fence: true, arrived_within_m: 0.5}
duration_s: 55
"""


def _missed(world: str, seed: int) -> list[object]:
    verdict = judged_run(parse(HEAD + world, "lane"), seed)
    return [each for each in verdict.expectations if not each.held]


def test_two_robots_that_meet_in_a_door_both_pass() -> None:
    assert _missed(DOOR, 0) == []


def test_robots_deadlock_without_right_of_way(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delitem(systems.SHIPPED, "right_of_way")
    assert _missed(DOOR, 0)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("world", [DOOR, AISLES, BAY, AT_HOME], ids=["door", "aisles", "bay", "at_home"])
def test_all_arrive_where_only_one_fits(world: str, seed: int) -> None:
    assert _missed(world, seed) == []


@pytest.mark.slow
@pytest.mark.parametrize("kind", PLACES)
def test_all_robots_pass_random_narrow_layouts(kind: str) -> None:
    run = passed(kind, max(each for each in PLACES[kind] if each != 5), 0)  # five robots take a minute
    assert run.time is not None
    assert run.nearest > 0.36  # two rovers do not touch


@pytest.mark.slow
def test_blocked_robot_with_right_of_way_lets_others_try() -> None:
    assert passed("bays", 2, 1005).time is not None  # two robots have no room to yield, and two wait for them


DOCK = """
bounds_m: [[0, 0], [14, 8]]
obstacles:
  - {polygon_m: [[6.9, 0], [7.1, 0], [7.1, 3.5], [6.9, 3.5]]}
  - {polygon_m: [[6.9, 4.5], [7.1, 4.5], [7.1, 8], [6.9, 8]]}
robots:
  - {name: a, vehicle: rover, position_m: [4, 6]}
  - {name: b, vehicle: rover, position_m: [4, 4]}
  - {name: c, vehicle: rover, position_m: [10, 6]}
  - {name: d, vehicle: rover, position_m: [10, 4]}
mission:
  behaviour: go_to
  repeat: true
  stay_s: 2
  routes_m: {a: [[11, 6], [4, 7]], b: [[12, 4], [4.5, 4]], c: [[3, 7], [10, 7]], d: [[3.5, 5.5], [10, 2]]}
claims: {lease_s: 12, renew_s: 1, delay_s: 0.5}
battery: {capacity_j: 500, idle_w: 1, motion_j_m: 5, charge_w: 50, start: {a: 0.5, b: 0.6, c: 0.7, d: 0.8}}
docks: [{name: dock, position_m: [2, 1.6], reach_m: 0.9, places: 1, power_w: 50}]
expect: {contacts: 0, run_dry: 0, visited_at_least: 4, inside_fence: true}
duration_s: 180
"""


@pytest.mark.slow
def test_docking_robot_passes_a_door_and_the_others_continue() -> None:
    assert _missed(DOCK, 0) == []
