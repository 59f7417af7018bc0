"""The calibrator refuses to share ``cmd_vel``, except with the deadman that a base without a command timeout needs."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from swarm_consensus.ros.station.calibrator import Calibrator
from swarm_consensus.vehicles.calibration.plan import Plan


@pytest.mark.usefixtures("ros")
@pytest.mark.parametrize(("other", "refused"), [("deadman", False), ("joystick", True)])
def test_only_the_deadman_may_also_publish_commands(other: str, refused: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    plan = Plan(robot="rover_1", kind="rover", speed=0.3, room=20.0, radius=0.2)
    node = Calibrator(plan, lambda: None, lambda _: None, 3600.0)
    publishers = [SimpleNamespace(node_name=name) for name in ("calibrator", other)]
    monkeypatch.setattr(node, "get_publishers_info_by_topic", lambda _: publishers)
    node._watch()
    assert ("something else commands" in node.fault) == refused
    node.destroy_node()
