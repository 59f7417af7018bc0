"""A path planner gets, and imports, only the extensions that its robot needs."""

from __future__ import annotations

import subprocess
import sys

import pytest

PLAN = """
import sys
import numpy as np
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import find_world, load

scenario = load(find_world(sys.argv[1]))
config = agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0]
PathPlanner(config, 0.3).reconfigure(config.task, config.task.goal, config.fence, config.altitude[1])
print(*sys.modules)
"""
EXTENSIONS = {"flight.overflight", "rovers.path_costs", "rovers.wide_corners", "scanners.mapper"}


def imported(world: str) -> set[str]:
    """Return the extensions that the planner of a world's first robot imports."""
    output = subprocess.run([sys.executable, "-c", PLAN, world], capture_output=True, text=True, check=True).stdout
    return EXTENSIONS & {name.removeprefix("swarm_consensus.") for name in output.split()}


@pytest.mark.slow
def test_a_drone_on_open_ground_imports_no_extension() -> None:
    assert imported("consensus") == set()


@pytest.mark.slow
def test_a_rover_with_a_scanner_imports_the_mapper_and_nothing_for_flight() -> None:
    assert imported("unknown_office") & {"scanners.mapper", "flight.overflight"} == {"scanners.mapper"}
