"""``swarm run`` on a machine without rclpy, and in-memory runs on a machine with it."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.release
HIDE_RCLPY = "sys.modules['rclpy'] = None"


def swarm_run(out: Path, setup: str, *options: str) -> subprocess.CompletedProcess[str]:
    arguments = ["run", "rendezvous", "--physics", "kinematic", "--duration", "1", "--out", str(out), *options]
    program = f"""
import sys
{setup}
from swarm_consensus.cli import main
status = main({arguments!r})
print("rclpy loaded:", sys.modules.get("rclpy") is not None)
sys.exit(status)
"""
    return subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False, timeout=120)


def test_default_transport_falls_back_to_memory_with_one_note(tmp_path: Path) -> None:
    result = swarm_run(tmp_path / "run", HIDE_RCLPY)
    notes = [line for line in result.stdout.splitlines() if line.startswith("note:") and "rclpy" in line]
    assert len(notes) == 1, result.stderr
    assert "memory" in notes[0]
    assert '"memory"' in (tmp_path / "run" / "verdict.json").read_text()


def test_explicit_dds_is_refused_with_the_repair(tmp_path: Path) -> None:
    result = swarm_run(tmp_path / "run", HIDE_RCLPY, "--transport", "dds")
    assert result.returncode != 0
    assert "pip install '.[ros]'" in result.stderr
    assert "--transport memory" in result.stderr
    assert not (tmp_path / "run").exists()


def test_in_memory_run_does_not_import_rclpy(tmp_path: Path) -> None:
    result = swarm_run(tmp_path / "run", "", "--transport", "memory")
    assert "rclpy loaded: False" in result.stdout, result.stderr
