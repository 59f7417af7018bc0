"""With an rclpy that has no EventsExecutor, nodes and subcommands name the version that they need."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from swarm_consensus.utilities.installed import OLDEST_RCLPY, outdated_rclpy

ROOT = Path(__file__).parents[1]


@pytest.mark.slow
@pytest.mark.parametrize("program", ["ros.robot_node", "ros.deadman", "cli preflight sortie"])  # no toy vehicles
def test_program_ends_with_one_sentence_and_status_2(tmp_path: Path, program: str) -> None:
    pytest.importorskip("std_msgs", reason="ROS is not installed: pip install '.[ros]'")
    (tmp_path / "rclpy").mkdir()
    (tmp_path / "rclpy/__init__.py").touch()
    command = [sys.executable, "-m", *f"swarm_consensus.{program}".split()]
    environment = os.environ | {"PYTHONPATH": os.pathsep.join((str(tmp_path), str(ROOT)))}
    ended = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert ended.returncode == 2
    assert f"rclpy {OLDEST_RCLPY} or newer is required" in ended.stderr
    assert ended.stderr.count("\n") == 1


def test_supported_rclpy_is_accepted_and_package_xml_requires_it() -> None:
    assert outdated_rclpy() == ""
    assert f'<exec_depend version_gte="{OLDEST_RCLPY}">rclpy<' in (ROOT / "package.xml").read_text(encoding="utf-8")
