"""Drones that start above the ceiling of an ordered geofence keep their speed and do not push against the ceiling."""

from __future__ import annotations

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: low
bounds_m: [[-6, -6], [6, 6]]
altitude_m: [0.3, 5.0]
radio: {range_m: 30.0}
robots:
  - {name: a, vehicle: multirotor, position_m: [-2, 0, 4.5]}
  - {name: b, vehicle: multirotor, position_m: [2, 0, 4.5]}
mission: {behaviour: patrol, points_m: [[-4, -4], [4, -4], [4, 4], [-4, 4], [0, 0]]}
agreement: {}
security: {seal: identity}
operators: [{name: ada, role: administrator}]
commands:
  - {at_s: 2, operator: ada, order: fence, polygon_m: [[-5.5, -5.5], [5.5, -5.5], [5.5, 5.5], [-5.5, 5.5]],
     altitude_m: [0.3, 1.2], heard_by: [a]}
expect: {contacts: 0, patrol_within_s: 27}
control: {rate_hz: 10}
duration_s: 70
"""


@pytest.mark.release
def test_patrol_keeps_its_speed_below_a_low_ceiling() -> None:
    verdict = judged_run(parse(WORLD, "low"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
