"""A simulated sortie over DDS: the same flight as in memory, and a flight at the wall clock's pace."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

WORLD = """
file_version: 1
name: hop
bounds_m: [[-12, -12], [12, 12]]
altitude_m: [0.5, 6]
radio: {range_m: 40}
robots:
  - {name: drone_1, vehicle: copter_450, position_m: [-4, 0, 1.5]}
  - {name: drone_2, vehicle: multirotor, position_m: [0, 0, 1.0]}
  - {name: rover_1, vehicle: rover, position_m: [4, 0]}
mission: {behaviour: go_to, goals_m: {drone_1: [-4, 2], drone_2: [0, 1], rover_1: [4, 1]}}
agreement: {}
security: {seal: identity}
operators: [{name: ada, role: administrator}]
armed: false
sortie: {boot_s: 1}
commands:
  - {at_s: 4, operator: ada, order: arm, heard_by: [drone_1]}
  - {at_s: 21, operator: ada, order: home, heard_by: [drone_1]}
expect: {contacts: 0, inside_fence: true, flights_at_least: 1, landed: true, home_within_m: 0.6, unordered_arming: 0}
duration_s: 38
"""


def flown(folder: Path, *options: str) -> dict[str, Any]:
    """Run the world, assert that its expectations pass, and return its metrics."""
    folder.mkdir()
    (folder / "hop.yaml").write_text(WORLD)
    arguments = ["run", str(folder / "hop.yaml"), "--physics", "kinematic", "--out", str(folder / "run"), *options]
    command = [sys.executable, "-m", "swarm_consensus.cli", *arguments]
    result = subprocess.run(command, capture_output=True, text=True, timeout=180, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return dict(json.loads((folder / "run" / "verdict.json").read_text())["metrics"])


@pytest.mark.release
def test_lockstep_sortie_matches_in_memory_runner(tmp_path: Path) -> None:
    in_memory = flown(tmp_path / "memory", "--transport", "memory")
    assert "lowest flight altitude, 0.5 m" in (tmp_path / "memory" / "run" / "report.html").read_text()
    assert flown(tmp_path / "dds", "--transport", "dds")["trajectory_sha256"] == in_memory["trajectory_sha256"]


@pytest.mark.release
def test_a_sortie_flies_in_real_time(tmp_path: Path) -> None:
    assert flown(tmp_path / "dds", "--transport", "dds", "--pace", "realtime")["arming"]["starts"] == 1
