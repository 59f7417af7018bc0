"""Lists the modules that a robot's node imports."""

from __future__ import annotations

import subprocess
import sys

import numpy as np

from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import find_world, load

LOAD = """
import sys, tempfile
from pathlib import Path
from swarm_consensus.ros.robot import robot_node
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, load_agent
world, robot = sys.argv[1:]
load_agent(RobotParameters(Path(world), robot, seal="simulated", storage=Path(tempfile.mkdtemp()))).close()
print("\\n".join(name for name in sys.modules if name.startswith("swarm_consensus")))
"""


def loaded(world: str) -> list[str]:
    """Return the modules of this package that the node of a world's first robot imports."""
    path = find_world(world)
    first = place(load(path), np.random.default_rng(0))[0].name
    call = [sys.executable, "-c", LOAD, str(path), first]
    return subprocess.run(call, capture_output=True, text=True, check=True).stdout.split()
