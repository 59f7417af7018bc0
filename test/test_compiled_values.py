"""Values from numpy and from user behaviours do not crash the compiled program.

Compiled modules check types that the source does not. These tests run ``swarm`` as a subprocess with SWARM_COMPILED=1.
"""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

import swarm_consensus
from swarm_consensus.compiled import is_current

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not is_current(), reason="not compiled: python setup.py build_ext --inplace"),
]

PROGRAM = """
import sys
from swarm_consensus.cli import main
from swarm_consensus.compiled import RUNS
assert RUNS
sys.exit(main(sys.argv[1:]))
"""
OPEN_FIELD = """
file_version: 1
name: open_field
bounds_m: [[-5, -5], [5, 5]]
radio: {{range_m: 60}}
robots:
  - {{name: d1, vehicle: multirotor, position_m: [-1.5, -2, 1]}}
  - {{name: d2, vehicle: multirotor, position_m: [0, -2, 1]}}
  - {{name: d3, vehicle: multirotor, position_m: [1.5, -2, 1]}}
mission: {mission}
expect: {{contacts: 0}}
duration_s: 6
"""
LAWS = """
import numpy as np
from swarm_consensus.motion.behaviour import PreferredVelocity

def numpy_values(situation):
    # All robots head for one point and block each other: only then is `pushing` passed on.
    offset = situation.goal - situation.position
    distance = np.float32(np.linalg.norm(offset))
    far = distance > 0.2
    velocity = (situation.speed * offset / (distance + 1e-6)).astype(np.float32)
    return PreferredVelocity(velocity, ~far, far, distance, far, bytearray(b"\\x01"), np.False_)

class NumpyValues:
    def __init__(self, briefing):
        pass
    def __call__(self, situation):
        return numpy_values(situation)

def list_note(situation):
    return PreferredVelocity(0.0 * situation.position, arrived=True, note=[1, 2])
"""


def run(folder: Path, mission: str) -> str:
    """Run a mission without obstacles, assert that its expectations pass, and return the verdict as text."""
    (folder / "own_laws.py").write_text(LAWS)
    (folder / "world.yaml").write_text(OPEN_FIELD.format(mission=mission))
    environment = os.environ | {"PYTHONPATH": str(Path(swarm_consensus.__file__).parents[1]), "SWARM_COMPILED": "1"}
    arguments = ["run", "world.yaml", "--transport", "memory", "--physics", "kinematic", "--out", "run"]
    command = [sys.executable, "-c", PROGRAM, *arguments]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return (folder / "run" / "verdict.json").read_text()


@pytest.mark.release
@pytest.mark.parametrize(
    "mission",
    [
        "{behaviour: formation, goal_m: [0, 1, 1.5], slots_m: [[-1, 0], [1, 0]]}",
        "{behaviour: follow, leader: d1, goal_m: [0, 3, 1]}",
    ],
    ids=["formation with a spare", "follow"],
)
def test_missions_that_ask_for_a_line_of_sight_run_without_obstacles(tmp_path: Path, mission: str) -> None:
    run(tmp_path, mission)


@pytest.mark.release
@pytest.mark.parametrize("law", ["numpy_values", "NumpyValues"])
def test_numpy_values_from_a_behaviour_are_converted(tmp_path: Path, law: str) -> None:
    assert "its behaviour" not in run(tmp_path, f'{{behaviour: "own_laws:{law}", goal_m: [0, 0, 1]}}')


@pytest.mark.release
def test_value_that_cannot_be_converted_stops_the_robot_with_the_reason(tmp_path: Path) -> None:
    assert "its behaviour returned note=[1, 2], must be" in run(tmp_path, '{behaviour: "own_laws:list_note"}')
