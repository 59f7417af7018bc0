"""docs/specification/ros-interface.md names every parameter of the robot node."""

from __future__ import annotations

import re
from pathlib import Path

from swarm_consensus.ros.robot.robot_parameters import PARAMETERS

PAGE = (Path(__file__).parents[3] / "docs/specification/ros-interface.md").read_text(encoding="utf-8")


def test_the_tables_have_every_parameter() -> None:
    section = PAGE.split("## Arguments and parameters")[1].split("\n## ")[0]
    first_cells = " ".join(re.findall(r"^\| (.*?) \|", section, re.MULTILINE))
    assert set(PARAMETERS) <= set(re.findall(r"`(\w+)`", first_cells))
