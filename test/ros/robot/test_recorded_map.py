"""A node that is given a world with the key ``map`` puts the map's walls into its flight record."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.ros.robot.robot_node import _recorded_agent
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, read_scenario

WORLD = """
file_version: 1
name: stock
map: maps/stockroom.yaml
radio: {range_m: 30}
robots: [{name: r0, vehicle: rover, position_m: [1, 1]}]
duration_s: 1
"""


@pytest.mark.slow
def test_a_flight_record_opens_without_the_map_file(tmp_path: Path) -> None:
    shutil.copytree(Path(__file__).parents[3] / "examples" / "maps", tmp_path / "maps")
    (tmp_path / "world.yaml").write_text(WORLD)
    params = RobotParameters(tmp_path / "world.yaml", "r0", storage=tmp_path, seal="none")
    scenario = read_scenario(params)
    _recorded_agent(params, scenario)[0].close()
    shutil.rmtree(tmp_path / "maps")
    (session,), _ = read_sessions(tmp_path / "r0.flights")
    assert session.scenario().obstacles == scenario.obstacles != []
