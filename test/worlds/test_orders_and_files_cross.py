"""The replicated log and file distribution under packet loss, in complete runs. Takes about 8 s."""

from __future__ import annotations

from pathlib import Path

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.find import load

RACE = """
file_version: 1
name: race
bounds_m: [[-9, -6], [9, 6]]
radio: {{range_m: 9, loss: 0.2, delay_s: 0.05}}
robots:
  - {{name: a, vehicle: rover, position_m: [-2, -1.6]}}
  - {{name: b, vehicle: rover, position_m: [-0.4, -1.6]}}
  - {{name: c, vehicle: rover, position_m: [-1, 0.4]}}
  - {{name: d, vehicle: rover, position_m: [0.6, 0.4]}}
mission: {{behaviour: rendezvous, goal_m: [0, 0]}}
agreement: {{message_bytes: 240}}
security: {{seal: identity}}
operators: [{{name: ann, role: administrator}}, {{name: bob, role: operator}}]
commands:
  - {{at_s: 3, operator: ann, order: goto, goal_m: [2, 1], heard_by: [b]}}
  - {{at_s: 5, operator: bob, order: goto, goal_m: [-5, -3], heard_by: [a]}}
  - {{at_s: {late}, operator: ann, order: revoke, who: bob, heard_by: [d]}}
control: {{rate_hz: 10}}
expect: {{one_log: true, orders_agree: true, dismissed_obeyed_s: 2.1}}
duration_s: 11
"""
ROW = """
file_version: 1
name: row
bounds_m: [[-9, -6], [9, 6]]
radio: {range_m: 4, loss: 0.25, delay_s: 0.05}
robots:
  - {name: a, vehicle: rover, position_m: [-3, 0]}
  - {name: b, vehicle: rover, position_m: [0, 0]}
  - {name: c, vehicle: rover, position_m: [3, 0]}
mission: {behaviour: formation, slots_m: [[-3, 0], [0, 0], [3, 0]]}
agreement: {}
security: {seal: identity}
operators: [{name: ann, role: administrator}]
bundle: {name: plan, source: c, signed_by: ann, bytes: 16000, chunk_bytes: 400}
expect: {active_by_s: 12}
duration_s: 12.5
"""


@pytest.mark.release
@pytest.mark.parametrize(("late", "seed"), [(5.3, 1), (5.7, 2), (6.2, 3)])
def test_order_that_races_with_a_revocation_moves_all_robots_or_none(tmp_path: Path, late: float, seed: int) -> None:
    (tmp_path / "race.yaml").write_text(RACE.format(late=late))
    verdict = judged_run(load(tmp_path / "race.yaml"), seed)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
    assert verdict.metrics["commands_allowed"] >= 2


@pytest.mark.release
def test_bundle_crosses_two_hops_at_25_percent_packet_loss(tmp_path: Path) -> None:
    (tmp_path / "row.yaml").write_text(ROW)
    verdict = judged_run(load(tmp_path / "row.yaml"), 4)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
