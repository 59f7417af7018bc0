"""Robots do not deadlock at a door that fits one robot at a time."""

from __future__ import annotations

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: door
bounds_m: [[-5, -3], [5, 3]]
obstacles:
  - {polygon_m: [[-0.2, -3], [0.2, -3], [0.2, -0.5], [-0.2, -0.5]]}
  - {polygon_m: [[-0.2, 0.5], [0.2, 0.5], [0.2, 3], [-0.2, 3]]}
radio: {range_m: 10}
robots:
  - {name: a, vehicle: rover, position_m: [-2, -0.8]}
  - {name: b, vehicle: rover, position_m: [-2, 0]}
  - {name: c, vehicle: rover, position_m: [-2, 0.8]}
  - {name: d, vehicle: rover, position_m: [-3, 0.4]}
  - {name: e, vehicle: rover, position_m: [-3, -0.4]}
mission: {behaviour: BEHAVIOUR, goal_m: [3, 0]}
expect: {connected: true, links_kept: true, contacts: 0, arrived_within_m: 1.5}
duration_s: 40
"""


@pytest.mark.release
@pytest.mark.parametrize("behaviour", ["rendezvous", "go_to"])
def test_all_robots_pass_a_door_that_fits_one(behaviour: str) -> None:
    verdict = judged_run(parse(WORLD.replace("BEHAVIOUR", behaviour), "door"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
