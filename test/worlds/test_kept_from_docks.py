"""No battery runs out when links or a nearby wall keep a robot from its dock."""

from __future__ import annotations

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

OPPOSITE = """
file_version: 1
name: opposite
bounds_m: [[-5, -2], [5, 2]]
radio: {range_m: 5}
robots:
  - {name: a, vehicle: rover, position_m: [-1.2, 0]}
  - {name: b, vehicle: rover, position_m: [1.2, 0]}
mission: {behaviour: coverage}
agreement: {permits: {}}
battery: {capacity_j: 600, idle_w: 6, start: {a: 0.6, b: 0.6}}
docks:
  - {name: west, position_m: [-3.5, 0], reach_m: 0.8, power_w: 50}
  - {name: east, position_m: [3.5, 0], reach_m: 0.8, power_w: 50}
control: {rate_hz: 10}
expect: {connected: true, links_kept: true, contacts: 0, run_dry: 0}
duration_s: 64
"""
BEHIND = """
file_version: 1
name: near
bounds_m: [[-6, -5], [6, 5]]
obstacles: [{polygon_m: [[-0.1, -3], [0.1, -3], [0.1, 5], [-0.1, 5]]}]
radio: {range_m: 30.0}
robots: [{name: r, vehicle: rover, position_m: [1.5, 1.5]}]
mission: {behaviour: patrol, points_m: [[1.5, 1.2], [1.5, 2]]}
agreement: {permits: {}}
battery: {capacity_j: 400, idle_w: 3, start: {r: 0.55}}
docks: [{name: west, position_m: [-1.0, 1.5], reach_m: 1.4, places: 1, power_w: 60}]
expect: {contacts: 0, run_dry: 0}
control: {rate_hz: 10}
duration_s: 70
"""
DRONE = """
file_version: 1
name: wall
bounds_m: [[-10, -6], [10, 6]]
obstacles: [{polygon_m: [[-0.2, -6], [0.2, -6], [0.2, 4.4], [-0.2, 4.4]]}]
radio: {range_m: 30.0}
robots: [{name: r, vehicle: multirotor, position_m: [2, -4, 1]}]
mission: {behaviour: patrol, points_m: [[1.5, -4.5], [3, -3]]}
agreement: {permits: {lease_s: 12, renew_s: 1, delay_s: 1.5}}
battery: {capacity_j: 800, idle_w: 2, motion_j_m: 15, charge_w: 80, start: {r: 0.7}}
docks: [{name: west, position_m: [-1.8, -4.4], reach_m: 0.9, places: 1, power_w: 60}]
expect: {contacts: 0, run_dry: 0}
control: {rate_hz: 10, lost_after_s: 4, max_age_s: 0.5}
duration_s: 60
"""


@pytest.mark.release
@pytest.mark.parametrize("text", [OPPOSITE, BEHIND, DRONE], ids=["opposite docks", "behind a wall", "wall too high"])
def test_no_battery_runs_out(text: str) -> None:
    verdict = judged_run(parse(text, "dock"), 1)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
