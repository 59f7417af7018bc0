"""A swarm with a consensus law runs without the code of any extension."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterable
from importlib.util import find_spec
from pathlib import Path

import pytest
from house import loaded

from swarm_consensus.scenario.extensions import EXTENSIONS

# The extensions' packages and rules, and the modules of lower layers that serve only them.
OF_AN_EXTENSION = re.compile(
    rf"swarm_consensus\.(({'|'.join(EXTENSIONS)})\b|safety\.rules\.|simulation\.autopilots|vehicles\.(mavlink|drag)"
    r"|.*(scanner|scan_|terrain|nav2|access_point|passage|zone|sortie|rectangles|usable_places))"
)
SIMULATE = """
import sys
from swarm_consensus import Options, Simulation, run_world
with Simulation("consensus") as simulation:
    simulation.step()
run_world(Options("consensus", duration=2.0, out=sys.argv[1]))
"""
WORLD_NODE = "import swarm_consensus.ros.sim.world_node"
needs_ros = pytest.mark.skipif(find_spec("rclpy") is None, reason="needs ROS 2")


def modules_after(program: str, *arguments: str) -> list[str]:
    """Run a program in a fresh interpreter, and return the modules that it has loaded."""
    call = [sys.executable, "-c", f"{program}\nimport sys\nprint(*sys.modules)", *arguments]
    return subprocess.run(call, capture_output=True, text=True, check=True).stdout.splitlines()[-1].split()


def of_extensions(modules: Iterable[str]) -> list[str]:
    return sorted(filter(OF_AN_EXTENSION.match, modules))


@pytest.mark.slow
def test_a_simulated_consensus_run_and_its_report_load_no_extension(tmp_path: Path) -> None:
    modules = modules_after(SIMULATE, str(tmp_path / "run"))
    assert (tmp_path / "run" / "report.html").is_file()
    assert "swarm_consensus.evaluation.report" in modules
    assert of_extensions(modules) == []


@needs_ros
@pytest.mark.slow
def test_the_world_node_loads_no_extension() -> None:
    assert of_extensions(modules_after(WORLD_NODE)) == []


@needs_ros
@pytest.mark.slow
def test_the_node_of_a_robot_with_a_consensus_law_loads_no_extension() -> None:
    assert of_extensions(loaded("consensus")) == []


@needs_ros
@pytest.mark.slow
def test_a_node_loads_the_extension_that_its_world_needs() -> None:
    assert "swarm_consensus.rovers.world" in of_extensions(loaded("dead_spot"))
