"""A failed robot blocks a door, and the others use a more distant one."""

from __future__ import annotations

import numpy as np
import pytest
from small_world import small_world

from swarm_consensus import Simulation
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.planning.lost_robot_paths import PathsAroundLost
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import systems
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: doors
bounds_m: [[-5, -5], [5, 3]]
obstacles:
  - {polygon_m: [[0, -5], [0.3, -5], [0.3, -4], [0, -4]]}
  - {polygon_m: [[0, -2.4], [0.3, -2.4], [0.3, -0.8], [0, -0.8]]}
  - {polygon_m: [[0, 0.8], [0.3, 0.8], [0.3, 3], [0, 3]]}
radio: {range_m: 12, loss: 0.1}
robots:
  - {name: scout, vehicle: rover, position_m: [-1, 0]}
  - {name: a, vehicle: rover, position_m: [-4, 0]}
  - {name: b, vehicle: rover, position_m: [-4, 1.2]}
mission: {behaviour: BEHAVIOUR}
faults: [{robot: scout, crash_s: 2}]
control: {rate_hz: 10, lost_after_s: 3}
expect: {links_kept: true, contacts: 0, EXPECT}
duration_s: 45
"""
GATHER = ("rendezvous, goal_m: [4, 0]", "arrived_within_m: 1.5")
PATROL = ("patrol, points_m: [[-4, 0], [4, 0]]", "patrol_within_s: 40")


def ran(mission: str, expected: str) -> Verdict:
    return judged_run(parse(WORLD.replace("BEHAVIOUR", mission).replace("EXPECT", expected), "doors"), 0)


@pytest.mark.release
@pytest.mark.parametrize("mission", [GATHER, PATROL], ids=["gather", "patrol"])
def test_all_take_the_other_door(mission: tuple[str, str]) -> None:
    verdict = ran(*mission)
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
def test_robots_get_stuck_if_the_planner_ignores_failed_robots(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(PathsAroundLost, "update", lambda *_: None)
    monkeypatch.delitem(systems.SHIPPED, "right_of_way")  # it finds a way around failed robots too
    assert not ran(*GATHER).held


@pytest.mark.slow
def test_a_patrol_in_the_open_plans_around_a_single_failed_robot() -> None:
    places = {"a": [-4, 0], "b": [-4, 2], "failed": [0, 0]}
    world = small_world(
        robots=[{"name": name, "vehicle": "rover", "position_m": place} for name, place in places.items()],
        radio={"range_m": 15},
        mission={"behaviour": "patrol", "points_m": [[-4, 0], [4, 0]]},
        faults=[{"robot": "failed", "crash_s": 0.5}],
        control={"rate_hz": 10, "max_age_s": 0.3, "lost_after_s": 1.2},
        duration_s=3.5,
    )
    simulation = Simulation(world)
    simulation.run()
    wreck, east = simulation.state.positions[2, :2], np.array([3.0, 0.0])
    waypoint = simulation._loop.agents[0].parts.planner.ahead(wreck - east, wreck + east)
    assert abs(waypoint[1] - wreck[1]) > 0.36  # m, two radii
