"""Paths to a dock respect the current obstacles: around the corner of an ordered geofence, or over a wall."""

from __future__ import annotations

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
bounds_m: [[-6, -5], [6, 5]]
altitude_m: [0.3, 4.0]
radio: {range_m: 18}
battery: {capacity_j: 400, idle_w: 4, charge_w: 100, start: {a: 0.7}}
docks: [{name: pad, position_m: [4, 2.5], reach_m: 0.9, power_w: 90}]
control: {rate_hz: 10}
expect: {contacts: 0, run_dry: 0}
"""
FENCED = """
name: fenced
duration_s: 75
robots: [{name: a, vehicle: rover, position_m: [-4.5, 3]}]
mission: {behaviour: patrol, points_m: [[-4.5, 4], [-4.5, 2]]}
agreement: {permits: {}, message_bytes: 400}
security: {}
operators: [{name: ada, role: administrator}]
commands:
  - {at_s: 1, operator: ada, order: fence, heard_by: [a],
     polygon_m: [[-6, -5], [6, -5], [6, 5], [2, 5], [2, 0], [-3, 0], [-3, 5], [-6, 5]]}
"""
WALLED = """
name: walled
duration_s: 60
obstacles: [{polygon_m: [[0, -5], [0.4, -5], [0.4, 5], [0, 5]], height_m: 1.5}]
robots: [{name: a, vehicle: multirotor, position_m: [-4.5, 3, 1]}]
mission: {behaviour: patrol, points_m: [[-4.5, 4], [4.5, 4]]}
claims: {}
"""


@pytest.mark.release
@pytest.mark.parametrize("more", [FENCED, WALLED], ids=["fenced", "walled"])
def test_robot_reaches_its_dock_before_the_battery_runs_out(more: str) -> None:
    verdict = judged_run(parse(WORLD + more, "docks"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
