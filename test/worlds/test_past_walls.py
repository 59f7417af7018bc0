"""Missions with a wall in the path: robots go around it or over it, also if only some of them can fly."""

from __future__ import annotations

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: walled
bounds_m: [[-5, -4], [5, 4]]
altitude_m: [0.3, 4.0]
obstacles: [{polygon_m: [[-0.15, -4], [0.15, -4], [0.15, GAP], [-0.15, GAP]], height_m: HEIGHT}]
radio: {range_m: 12, loss: 0.1, walls: WALLS}
robots:
  - {name: first, vehicle: KIND}
  - group: rover
    vehicle: rover
    count: 2
    spawn: {polygon_m: [[-4.5, -2], [-2, -2], [-2, 2], [-4.5, 2]], spacing_m: 0.8}
mission: {behaviour: MISSION}
expect: {connected: true, links_kept: true, contacts: 0, EXPECT}
duration_s: SECONDS
"""
ROVER, DRONE = "rover, position_m: [-3.5, -3]", "multirotor, position_m: [-1.5, 0, 2.0]"
LOW = {"GAP": "2.4", "HEIGHT": "1.2", "WALLS": "block"}
HIGH = {"GAP": "2", "HEIGHT": "3", "WALLS": "pass"}


@pytest.mark.release
@pytest.mark.parametrize(
    ("mission", "expected", "kind", "seconds", "wall"),
    [
        ("patrol, points_m: [[-2, -3], [2, -3]]", "patrol_within_s: 40", ROVER, 60, HIGH),
        ("coverage", "covered_within_m: 5", ROVER, 50, HIGH),
        ("follow, leader: first, goal_m: [3, -2, 2]", "arrived_within_m: 3", DRONE, 50, LOW),
        ("go_to, informed: [first], goal_m: [3, -2, 2]", "arrived_within_m: 3", DRONE, 50, LOW),
    ],
    ids=["patrol", "coverage", "follow", "informed"],
)
def test_all_robots_get_past_the_wall(
    mission: str, expected: str, kind: str, seconds: int, wall: dict[str, str]
) -> None:
    words = wall | {"MISSION": mission, "EXPECT": expected, "KIND": kind, "SECONDS": str(seconds)}
    text = WORLD
    for name, value in words.items():
        text = text.replace(name, value)
    verdict = judged_run(parse(text, "walled"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]


LINE = """
file_version: 1
name: line
bounds_m: [[-5, -3], [5, 3]]
altitude_m: [0.3, 4.0]
radio: {range_m: 14, loss: 0.1}
robots:
  - {name: base, vehicle: rover, position_m: [-4, 0]}
  - group: drone
    vehicle: multirotor
    count: 3
    spawn: {polygon_m: [[-4, -2], [-1, -2], [-1, 2], [-4, 2]], spacing_m: 0.8, altitude_m: 1.5}
"""
EXPLORE = """
obstacles: [{polygon_m: [[-0.15, -3], [0.15, -3], [0.15, 3], [-0.15, 3]], height_m: 0.5}]
mission: {behaviour: explore, base: base}
expect: {contacts: 0, explored_share: 0.99}
duration_s: 35
"""
LOSS = EXPLORE.replace("35", "60") + "faults: [{robot: drone_2, crash_s: 1}]"
FORM = """
mission: {behaviour: formation, slots_m: [[0, 0], [1, 0], [0, 1], [1, 1]]}
faults: [{robot: drone_2, crash_s: 4, restart_s: 6}]
expect: {contacts: 0, formation_error_m: 0.3}
duration_s: 40
"""


@pytest.mark.release
@pytest.mark.parametrize("more", [EXPLORE, LOSS, FORM], ids=["explore", "loss", "formation"])
def test_drones_use_their_start_altitude(more: str) -> None:
    line = LINE.replace("altitude_m: 1.5", "altitude_m: 1.05") if more == LOSS else LINE
    verdict = judged_run(parse(line + more, "line"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
