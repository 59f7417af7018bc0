"""Orders addressed to a subset: two robots get a new goal, one of them is halted and resumed, and the others stay."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest

from swarm_consensus.run.options import Options
from swarm_consensus.runner import run

pytestmark = pytest.mark.usefixtures("unrendered_plots")

WORLD = """
file_version: 1
name: some
bounds_m: [[-9, -6], [9, 6]]
altitude_m: [0.3, 3.0]
radio: {range_m: 14.0, loss: 0.1, delay_s: 0.05}
robots:
  - {name: rover_1, vehicle: rover, position_m: [-7, -2]}
  - {name: rover_2, vehicle: rover, position_m: [-7, 2]}
  - {name: drone_1, vehicle: multirotor, position_m: [-3, -2, 2.4]}
  - {name: drone_2, vehicle: multirotor, position_m: [-3, 2, 2.4]}
mission: {behaviour: rendezvous, goal_m: [-5, 0]}
agreement: {voters: [rover, drone_1], report_s: 1.0, message_bytes: 400}
security: {seal: identity}
operators: [{name: alice, role: administrator}]
commands:
  - {at_s: 3, operator: alice, order: goto, goal_m: [3, 2], to: [drone_1, rover_2], heard_by: [rover_1]}
  - {at_s: 6, operator: alice, order: halt, to: [rover_2], heard_by: [rover_2]}
  - {at_s: 12, operator: alice, order: resume, to: [rover_2], heard_by: [rover_1]}
expect: {links_kept: true, contacts: 0, inside_fence: true, one_log: true, orders_agree: true, arrived_within_m: 1.0}
duration_s: 30
"""


@pytest.mark.release
def test_only_the_addressed_robots_obey(tmp_path: Path) -> None:
    (tmp_path / "some.yaml").write_text(WORLD, encoding="utf-8")
    done = run(Options(world=tmp_path / "some.yaml", out=tmp_path / "run", transport="memory", physics="kinematic"))
    assert done.verdict.held  # all robots have reached their goals
    events = [event.what for event in done.verdict.events]
    assert any(what.startswith("alice orders goto [3, 2], first accepted by ") for what in events)
    assert "alice orders halt, first accepted by rover_2" in events
    series = np.load(tmp_path / "run" / "series.npz")
    path = dict(zip(series["names"].tolist(), series["path"].swapaxes(0, 1)[..., :2], strict=True))
    at = series["time"].searchsorted
    for name in ("drone_1", "rover_2"):
        assert np.hypot(*(path[name][-1] - [3.0, 2.0])) < 1.0
    for name in ("drone_2", "rover_1"):
        assert np.hypot(*(path[name][-1] - [-5.0, 0.0])) < 1.0
    halted, others = path["rover_2"][at(7.0) : at(12.0)], path["drone_1"][at(7.0) : at(12.0)]
    assert np.ptp(halted, axis=0).max() < 0.1
    assert np.ptp(others, axis=0).max() > 1.0
