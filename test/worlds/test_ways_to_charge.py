"""No battery runs out when the route to the dock is long or a robot is delayed on it."""

from __future__ import annotations

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

CHAIN = """
file_version: 1
name: chain
bounds_m: [[-5, -3], [10.5, 3]]
radio: {range_m: 4.0}
robots:
  - {name: a, vehicle: rover, position_m: [0.8, 0]}
  - {name: c, vehicle: rover, position_m: [-0.2, 0.2]}
  - {name: e, vehicle: rover, position_m: [-1.2, 0]}
mission: {behaviour: rendezvous, goal_m: [0, 0]}
agreement: {permits: {lease_s: 12, renew_s: 1, delay_s: 1.5}}
battery: {capacity_j: 500, idle_w: 1, motion_j_m: 3, charge_w: 50, start: {a: 0.35}}
docks: [{name: far, position_m: [9, 0], reach_m: 0.8, places: 1, power_w: 40}]
expect: {connected: true, contacts: 0, run_dry: 0, over_places: 0, stale_charges: 0}
control: {rate_hz: 8, lost_after_s: 4, max_age_s: 0.5}
duration_s: 160
"""
WALL = """
file_version: 1
name: wall
bounds_m: [[-10, -6], [10, 6]]
obstacles: [{polygon_m: [[-0.2, -6], [0.2, -6], [0.2, 4.4], [-0.2, 4.4]]}]
radio: {range_m: 30.0}
robots: [{name: r, vehicle: rover, position_m: [2, -4]}]
mission: {behaviour: patrol, points_m: [[1.5, -4.5], [3, -3]]}
agreement: {permits: {lease_s: 12, renew_s: 1, delay_s: 1.5}}
battery: {capacity_j: 800, idle_w: 2, motion_j_m: 15, charge_w: 80}
docks: [{name: west, position_m: [-1.8, -4.4], reach_m: 0.8, places: 1, power_w: 60}]
expect: {contacts: 0, run_dry: 0, over_places: 0, stale_charges: 0}
control: {rate_hz: 10, lost_after_s: 4, max_age_s: 0.5}
duration_s: 120
"""


@pytest.mark.release
@pytest.mark.parametrize("text", [CHAIN, WALL], ids=["held by its links", "round a wall"])
def test_no_battery_runs_out(text: str) -> None:
    verdict = judged_run(parse(text, "dock"), 1)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
