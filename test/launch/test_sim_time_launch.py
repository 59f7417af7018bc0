"""``use_sim_time`` reaches every node that a launch file starts."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

pytest.importorskip("launch_ros", reason="launch and launch_ros are not installed")

from test_launch import ROBOT, ROOT, SWAP, nodes

ROVER = {"scenario": str(SWAP), "robot": "rover_west"}


def simulated(node: Any) -> list[str]:
    """Return the values of ``use_sim_time`` in a node's parameter files."""
    lines = "".join(Path(path).read_text() for path, _ in node._Node__expanded_parameter_arguments or ()).splitlines()
    return [line.split()[-1] for line in lines if "use_sim_time:" in line]


@pytest.mark.parametrize(
    ("file", "arguments", "count"),
    [
        (ROBOT, ROVER | {"base": "gazebo", "use_sim_time": "true"}, 2),
        (ROBOT, ROVER | {"driver": "mavlink", "connection": "tcp:127.0.0.1:5760", "use_sim_time": "True"}, 2),
        (
            ROOT / "launch/ground_station.launch.py",
            {"scenario": str(SWAP), "operator": "ada", "use_sim_time": "true"},
            1,
        ),
    ],
)
def test_all_nodes_get_simulated_time(file: Path, arguments: dict[str, str], count: int) -> None:
    assert [simulated(node) for node in nodes(file, **arguments)] == [["true"]] * count


def test_without_the_argument_a_params_file_decides() -> None:
    assert [simulated(node) for node in nodes(ROBOT, **ROVER, base="turtlebot3")] == [[], []]
