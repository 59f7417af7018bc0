"""Yield requests in a chain with a dock at one end: a robot whose link blocks a docking neighbour follows it."""

from __future__ import annotations

import pytest

from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.guidance.yield_requests import YieldRequests
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: chain
bounds_m: [[-6, -2], [8, 2]]
radio: {range_m: 5, loss: 0.1}
robots:
  - {name: a, vehicle: rover, position_m: [-2.5, 0]}
  - {name: b, vehicle: rover, position_m: [0.5, 0]}
  - {name: c, vehicle: rover, position_m: [3.5, 0]}
  - {name: d, vehicle: rover, position_m: [6.5, 0]}
mission: {behaviour: coverage}
agreement: {permits: {}}
battery: {capacity_j: 400, idle_w: 1, start: {b: 0.22}}
docks: [{name: pad, position_m: [-4.5, 0], reach_m: 0.9, power_w: 50}]
control: {rate_hz: 10}
expect: {connected: true, links_kept: true, contacts: 0, run_dry: 0}
duration_s: 90
"""


def ran() -> Verdict:
    return judged_run(parse(WORLD, "chain"), 0)


@pytest.mark.release
def test_robot_follows_a_neighbour_that_its_link_keeps_from_a_dock() -> None:
    verdict = ran()
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
def test_battery_runs_out_if_yield_requests_are_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(YieldRequests, "note_request", lambda *_: None)
    assert "run_dry" in [each.name for each in ran().expectations if not each.held]
