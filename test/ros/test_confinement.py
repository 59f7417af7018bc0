"""The choice of a node's reach, from parameters that are read before ROS starts."""

from __future__ import annotations

import socket
from pathlib import Path

import pytest

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.confinement import checked_session
from swarm_consensus.ros.early_parameters import early_parameters
from swarm_consensus.ros.executor import session
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.reach import GraphReach, exposure_warning, reach_of, with_link_default
from swarm_consensus.ros.robot.robot_parameters import PARAMETERS

FALSE = "{ros__parameters: {on_board: false}}"


@pytest.mark.usefixtures("domain")
@pytest.mark.parametrize(
    ("words", "file", "expected"),
    [
        ("-p on_board:=False", "", False),
        ("-p robot:on_board:=false", "", None),
        ("-p other:on_board:=false", "", None),
        ("", f"/**: {FALSE}", False),
        ("", f"/a/robot: {FALSE}", False),
        ("", f"a: {{robot: {FALSE}}}", False),
        ("", f"/*/robot: {FALSE}", False),
        ("", f"/b/robot: {FALSE}", None),
        ("", f"robot: {FALSE}", None),
        ("-r __node:=other", f"/a/other: {FALSE}", False),
        ("--param on_board:=true", f"/**: {FALSE}", True),
    ],
)
def test_parameters_are_read_as_ros_reads_them(tmp_path: Path, words: str, file: str, expected: bool | None) -> None:
    (tmp_path / "mine.yaml").write_text(file or "/**: {ros__parameters: {mtu: 1400}}")
    arguments = ["node", "--ros-args", "-r", "__ns:=/a", "--params-file", str(tmp_path / "mine.yaml"), *words.split()]
    with session(arguments):
        assert early_parameters(arguments, "robot") == read_parameters(arguments, "robot", PARAMETERS)[0]
    assert early_parameters(arguments, "robot").get("on_board") is expected


def world_in_folder(folder: Path, version: int) -> str:
    (folder / "keys").mkdir()
    (folder / "fleet.json").write_text(f'{{"version": {version}}}')
    return str(folder / "world.yaml")


@pytest.mark.parametrize(
    ("given", "today", "stored"),
    [
        ({}, GraphReach.ON_BOARD, GraphReach.NETWORK),
        ({"link": "udp"}, GraphReach.ON_BOARD, GraphReach.UNANNOUNCED),
        ({"on_board": True}, GraphReach.ON_BOARD, GraphReach.UNANNOUNCED),
        ({"link": "udp", "on_board": False}, GraphReach.NETWORK, GraphReach.NETWORK),
        ({"seal": "simulated", "on_board": False}, GraphReach.SIMULATION, GraphReach.SIMULATION),
        ({"pace": "lockstep"}, GraphReach.SIMULATION, GraphReach.SIMULATION),
    ],
)
def test_a_node_stays_on_board_unless_its_parameters_or_its_stored_folder_say_otherwise(
    tmp_path: Path, given: dict[str, object], today: GraphReach, stored: GraphReach
) -> None:
    assert reach_of(given) is today
    earlier = given | {"scenario": world_in_folder(tmp_path, 3)}
    assert reach_of(earlier) is stored
    assert ("a new folder" in exposure_warning(earlier)) == (stored is not GraphReach.SIMULATION)
    (tmp_path / "fleet.json").write_text('{"version": 4}')
    assert reach_of(earlier) is today


@pytest.mark.parametrize(("reach", "leaves"), [("", True), ("SUBNET", True), ("LOCALHOST", False)])
def test_by_default_frames_go_as_far_as_the_users_discovery_range(
    monkeypatch: pytest.MonkeyPatch, reach: str, leaves: bool
) -> None:
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", reach)
    assert with_link_default({}).get("on_board", False) is leaves


def test_a_process_that_listens_on_the_network_despite_the_profile_is_refused(domain: int) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as participant:
        participant.bind(("", 7400 + 250 * domain + 10))
        with pytest.raises(SwarmError, match="cannot be kept on this computer"), checked_session():
            pass
