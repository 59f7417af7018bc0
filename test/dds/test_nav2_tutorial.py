"""The scripts of the Nav2 tutorial, against its world in real time with one process per robot."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from nav2 import import_nav2

from swarm_consensus.ros.environment import local_domain

PAGE = (Path(__file__).parents[2] / "docs" / "tutorials" / "nav2.md").read_text(encoding="utf-8")
PATIENCE_S = 120.0  # of wall time, for what takes 10 to 20 s
RUN = "swarm run yard.yaml --pace realtime"

pytestmark = pytest.mark.release


@contextmanager
def yard(folder: Path) -> Iterator[dict[str, str]]:
    """Save the page's files, run its world, and yield the environment of a user's second terminal."""
    for text, name in re.findall(r"^```\w+\n(# (\S+)\n.*?)^```$", PAGE, re.MULTILINE | re.DOTALL):
        (folder / name).write_text(text, encoding="utf-8")
    assert RUN in PAGE
    command = [sys.executable, "-m", "swarm_consensus.cli", *RUN.split()[1:], "--physics", "kinematic"]
    with local_domain({}) as domain:
        terminal = os.environ | {"ROS_DOMAIN_ID": str(domain)}
        with subprocess.Popen(command, cwd=folder, env=terminal) as world:
            try:
                yield terminal | {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST"}
            finally:
                world.kill()  # its robots die with it; an interrupt would spend seconds on a report


def output_of(script: Path, terminal: dict[str, str]) -> str:
    return subprocess.check_output([sys.executable, script], env=terminal, text=True, timeout=PATIENCE_S)


def test_the_tutorials_controller_is_stopped_in_front_of_the_wall(tmp_path: Path) -> None:
    with yard(tmp_path) as terminal:
        reached = float(output_of(tmp_path / "drive.py", terminal).split()[-2])
    assert 0.5 < reached < 1.5 - 0.333  # it asked for 2.5 m; the wall is at 1.5 m, and the radius is 0.333 m


def test_nav2s_basic_navigator_reaches_the_tutorials_goal(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    import_nav2("nav2_simple_commander.robot_navigator", monkeypatch)
    with yard(tmp_path) as terminal:
        first, *_, last, result = output_of(tmp_path / "navigate.py", terminal).splitlines()
    assert float(first.split()[0]) > 3.0  # around the wall
    assert float(last.split()[0]) <= 0.3
    assert result == "TaskResult.SUCCEEDED"
