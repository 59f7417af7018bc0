"""The docks in Nav2's parameter files, as people write them."""

from __future__ import annotations

import pytest
import yaml

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.reading.inclusion import with_map

COSTMAP = "local_costmap:\n  local_costmap:\n    ros__parameters:\n      resolution: 0.05\n"
PLUGIN = "dock_plugins: [simple], simple: {staging_x_offset: -0.9}"
DOCKS = f"{{ros__parameters: {{{PLUGIN}, docks: [home], home: {{pose: [1, 2, 0]}}}}}}"


@pytest.mark.parametrize(
    "server",
    [
        f"/bot_1/docking_server: {DOCKS}",
        f"/**: {{docking_server: {DOCKS}}}",
        f"dock_manager: {DOCKS}",
        f"a: {{docking_server: {DOCKS}}}\nb: {{docking_server: {DOCKS}}}",
        f"docking_server: {DOCKS}".replace("home: {pose: [1, 2, 0]}", "home.pose: [1, 2, 0]"),
    ],
)
def test_docks_are_found_in_any_namespace(tmp_path, capsys, server) -> None:
    (path := tmp_path / "nav2_params.yaml").write_text(COSTMAP + server)
    assert main(["import", str(path)]) == 0
    (place,) = yaml.safe_load(capsys.readouterr().out)["places"]
    assert (place["name"], place["at_m"], place["approach_m"]) == ("home", [1, 2], 0.9)


@pytest.mark.parametrize(
    ("server", "message"),
    [
        (f"docking_server: {{ros__parameters: {{{PLUGIN}}}}}", "has neither docks nor a dock_database"),
        (f"a: {DOCKS}\nb: {DOCKS.replace('[1, 2', '[3, 2')}", "has docking servers with different docks"),
        (f"a: {DOCKS}\na: {DOCKS}", "line 6"),
        (f"a: {DOCKS.replace('{pose', '{type: Simple, pose')}", "type is 'Simple', must be one of ['simple']"),
        ("a: " + DOCKS.replace("-0.9", "'-0.9'"), "staging_x_offset of home is '-0.9', must be a number"),
        ("", "is a parameter file of ROS, not a map"),
    ],
)
def test_a_parameter_file_without_usable_docks_is_not_taken_for_a_map(tmp_path, capsys, server, message) -> None:
    (path := tmp_path / "nav2_params.yaml").write_text(COSTMAP + server)
    assert main(["import", str(path)]) == 2
    assert message in capsys.readouterr().err


def test_a_parameter_file_as_the_map_of_a_world_is_referred_to_the_import(tmp_path) -> None:
    (tmp_path / "nav2_params.yaml").write_text(f"{COSTMAP}docking_server: {DOCKS}")
    with pytest.raises(InputError, match="`swarm import` makes places"):
        with_map({}, "nav2_params.yaml", tmp_path)
