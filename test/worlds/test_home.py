"""The order `home` in a world whose drones start in the air and have no autopilot."""

from __future__ import annotations

import pytest
from engines import BULLET, MUJOCO

from swarm_consensus.run.options import Physics
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: home
bounds_m: [[-10, -10], [10, 10]]
altitude_m: [0.8, 5]
radio: {range_m: 30}
robots:
  - {name: small, vehicle: multirotor, position_m: [-3, 0, 1.5]}
  - {name: large, vehicle: copter_450, position_m: [3, 0, 1.5]}
mission: {behaviour: go_to, goals_m: {small: [-3, 2], large: [3, 2]}}
agreement: {}
security: {seal: identity}
operators: [{name: ada, role: administrator}]
commands:
  - {at_s: 4, operator: ada, order: home, heard_by: [small]}
  - {at_s: 19, operator: ada, order: arm, heard_by: [small]}
  - {at_s: 27, operator: ada, order: home, heard_by: [small]}
expect: {contacts: 0, inside_fence: true, flights_at_least: 2, landed: true, home_within_m: 0.6}
duration_s: 42
"""


@pytest.mark.release
@pytest.mark.parametrize("physics", ["kinematic", BULLET, MUJOCO])
def test_drones_land_at_home_and_take_off_again_without_a_contact(physics: Physics) -> None:
    verdict = judged_run(parse(WORLD, "home.yaml"), 0, physics)
    assert verdict.held, ([each for each in verdict.expectations if not each.held], verdict.events)
