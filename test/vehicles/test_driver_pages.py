"""What docs/crazyflie.md and docs/bases.md show works."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

pytest.importorskip("rclpy", reason="rclpy is not installed: pip install '.[ros]'")

from test_bases import KINDS

from swarm_consensus.ros.drivers.crazyflie_node import load_flight

DOCS = Path(__file__).parents[2] / "docs"


def test_the_crazyflies_of_its_world_file_can_be_flown(tmp_path: Path) -> None:
    page = (DOCS / "crazyflie.md").read_text(encoding="utf-8")
    logged, world = re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)
    assert set(yaml.safe_load(logged)["all"]["firmware_logging"]["default_topics"]) == {"odom", "status"}
    path = tmp_path / "room.yaml"
    path.write_text(world)
    started = re.findall(r"robot:=(\S+) scenario:=room.yaml driver:=crazyflie connection:=(\S+)", page)
    assert len(started) == 2
    for robot, crazyflie in started:
        assert load_flight({"scenario": str(path), "robot": robot, "connection": crazyflie}, "/")[0] == robot


def test_crazyswarm2_is_started_with_the_gamepads_emergency_button() -> None:
    assert "teleop:=" not in (DOCS / "crazyflie.md").read_text(encoding="utf-8")


def test_the_table_of_bases_is_as_they_were_tried() -> None:
    page = (DOCS / "bases.md").read_text(encoding="utf-8")
    rows = {row[0]: row[1:] for row in (line.strip("| ").split(" | ") for line in page.splitlines() if " | " in line)}
    names = [name.strip("`") for name in rows["`base:=`"]]
    assert names == list(KINDS)
    assert [cell.strip("`") for cell in rows["`odom`"]] == [kind.odom for kind in KINDS.values()]
    assert [cell.strip("`") for cell in rows["`cmd_vel`, as a TwistStamped"]] == [
        kind.cmd_vel for kind in KINDS.values()
    ]
    frames = [cell.strip("`").replace("<robot>", "rover_1") for cell in rows["its frame"]]
    assert frames == [kind.frame for kind in KINDS.values()]
