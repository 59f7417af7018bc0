"""A failed robot blocks the corridor to a leased dock, so the lease holder uses the dock on its own side."""

from __future__ import annotations

import pytest

from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.planning.lost_robot_paths import PathsAroundLost
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: hall
bounds_m: [[-10, -1.6], [8, 1.6]]
obstacles: [{polygon_m: [[7.8, 1.4], [8, 1.4], [8, 1.6], [7.8, 1.6]]}]
radio: {range_m: 18}
robots:
  - {name: a, vehicle: rover, position_m: [-2.3, 0]}
  - {name: mortal, vehicle: rover, position_m: [0, 0]}
  - {name: b, vehicle: rover, position_m: [5, 0]}
mission: {behaviour: coverage}
agreement: {permits: {}}
battery: {capacity_j: 400, idle_w: 1, start: {a: 0.24}}
docks:
  - {name: west, position_m: [-9, 0], reach_m: 0.8}
  - {name: east, position_m: [3, 0], reach_m: 0.8}
faults: [{robot: mortal, crash_s: 0.5}]
control: {rate_hz: 10, lost_after_s: 3}
expect: {contacts: 0, run_dry: 0}
duration_s: 95
"""


def ran() -> Verdict:
    return judged_run(parse(WORLD, "hall"), 0)


@pytest.mark.release
def test_robot_charges_at_the_reachable_dock() -> None:
    verdict = ran()
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
def test_battery_runs_out_if_the_blocked_route_is_not_detected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(PathsAroundLost, "cut_off", lambda *_: False)
    assert [each.name for each in ran().expectations if not each.held] == ["run_dry"]
