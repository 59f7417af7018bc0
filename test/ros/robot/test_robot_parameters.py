"""Node parameters: every mistake gives a one-sentence error and exit status 2."""

from __future__ import annotations

import os
import sqlite3
import subprocess
import sys
from pathlib import Path
from typing import Any, get_args

import numpy as np
import pytest

from swarm_consensus.errors import SwarmError
from swarm_consensus.network import key_files
from swarm_consensus.network.link_settings import LinkSettings
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.devices import EXECUTOR
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.ros.executor import INTERRUPTED, run_main, session
from swarm_consensus.ros.parameters import check_types, read_parameters
from swarm_consensus.ros.robot import robot_node
from swarm_consensus.ros.robot.robot_parameters import (
    PARAMETERS,
    RobotParameters,
    Seal,
    check_parameters,
    is_recorded,
    load_agent,
    warning,
)
from swarm_consensus.ros.sim import world_node
from swarm_consensus.ros.sim.world_node import check_options
from swarm_consensus.systems.shared_log.relay import Relay

SWAP = str(Path(__file__).parents[3] / "worlds" / "swap.yaml")
SHARED = """
file_version: 1
name: shared
bounds_m: [[-9, -9], [9, 9]]
radio: {range_m: 9}
robots:
  - {name: a, vehicle: rover, position_m: [0, 0]}
  - {name: b, vehicle: rover, position_m: [1, 0]}
agreement: {}
duration_s: 8
"""
PLACED = ("-p", f"scenario:={SWAP}", "-p", "robot:=rover_west")


def at(tick: int, frames: tuple[bytes, ...] = ()) -> TickInput:
    upright = np.array([0.0, 0.0, 0.0, 1.0])
    return TickInput(tick, Odometry(tick, np.zeros(3), upright, np.zeros(3), np.zeros(3)), frames)


def sentence(error: pytest.ExceptionInfo[SwarmError]) -> str:
    text = str(error.value)
    assert text
    assert "\n" not in text
    return text


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({"scenari": "x"}, "parameter scenari is unknown; did you mean 'scenario'?"),
        ({"Robot": "x"}, "parameter Robot is unknown; did you mean 'robot'?"),
        ({"zzz": 1}, "parameter zzz is unknown; known are scenario, robot, pace, stamped, cmd_vel_frame"),
        ({"robot": 1}, "parameter robot is 1, must be a string"),
        ({"robot": None}, "parameter robot is None, must be a string"),
        ({"stamped": "yes"}, "parameter stamped is 'yes', must be true or false"),
        ({"stamped": 1}, "parameter stamped is 1, must be true or false"),
        ({"rejoin": 0.0}, "parameter rejoin is 0.0, must be true or false"),
        ({"scenario": ["a"]}, "parameter scenario is ['a'], must be a string"),
    ],
    ids=str,
)
def test_unknown_parameter_or_wrong_type_is_refused(given: dict[str, Any], said: str) -> None:
    with pytest.raises(SwarmError) as error:
        check_types(given, PARAMETERS)
    assert sentence(error).startswith(said)


def test_int_is_not_accepted_as_float_nor_bool_as_int() -> None:
    with pytest.raises(SwarmError, match=r"parameter duration is 10, must be a number such as 1\.0"):
        check_types({"duration": 10}, world_node.PARAMETERS)
    with pytest.raises(SwarmError, match="parameter seed is True, must be a whole number"):
        check_types({"seed": True}, world_node.PARAMETERS)


@pytest.mark.parametrize(
    ("given", "namespace", "said"),
    [
        ({"robot": "a"}, "/", "parameter scenario is missing"),
        ({"robot": "a", "scenario": ""}, "/", "parameter scenario is missing"),
        ({"scenario": "w"}, "/", "parameter robot is missing: set it, or set the namespace"),
        (
            {"scenario": "w", "robot": "a", "pace": "lockstp"},
            "/",
            "parameter pace is 'lockstp', must be clock or lockstep; did you mean 'lockstep'?",
        ),
        (
            {"scenario": "w", "robot": "a", "seal": "identiy"},
            "/",
            "parameter seal is 'identiy', must be one of identity, group, none, simulated; did you mean 'identity'?",
        ),
        ({"scenario": "w", "robot": "a", "mtu": 900}, "/", "parameter mtu is 900, must be from 1280 to 1576"),
        ({"scenario": "w", "robot": "a", "pace": ""}, "/", "parameter pace is '', must be clock or lockstep"),
        ({"scenario": "w", "pace": "lockstep", "stamped": False}, "/a", "parameter stamped is false, must be true in"),
    ],
    ids=str,
)
def test_invalid_parameter_values_are_refused(given: dict[str, Any], namespace: str, said: str) -> None:
    with pytest.raises(SwarmError) as error:
        check_parameters(given, namespace)
    assert sentence(error).startswith(said)


def test_frames_fit_the_mtu() -> None:
    """IP and UDP take 28 bytes, RTPS 148 and authentication 81."""
    parameters = {"scenario": SWAP, "robot": "rover_west", "seal": "simulated"}
    rooms = [load_agent(check_parameters(parameters | more, "/")).config.room for more in ({}, {"mtu": 1420})]
    assert rooms == [1500 - 28 - 148 - 81, 1420 - 28 - 148 - 81]


def test_robot_parameter_overrides_the_namespace() -> None:
    assert check_parameters({"scenario": "w"}, "/fleet/rover_1") == RobotParameters(Path("w"), "rover_1")
    assert check_parameters({"scenario": "w", "robot": "b"}, "/a").robot == "b"


def test_every_field_has_a_parameter_type() -> None:
    *own, network, sim_time, disk = RobotParameters.__dataclass_fields__
    assert (network, sim_time, disk) == ("network", "use_sim_time", "disk")
    assert [*PARAMETERS] == [*own, *LinkSettings.__dataclass_fields__]


def test_unknown_robot_is_refused_with_the_nearest_name() -> None:
    with pytest.raises(SwarmError) as error:
        load_agent(RobotParameters(Path(SWAP), "rover_wst"))
    assert sentence(error) == f"{SWAP}: no robot is named 'rover_wst'; did you mean 'rover_west'?"


def test_storage_of_another_robot_or_newer_version_is_refused(tmp_path: Path) -> None:
    (tmp_path / "world.yaml").write_text(SHARED)
    load_agent(RobotParameters(tmp_path / "world.yaml", "a", seal="none")).close()
    (tmp_path / "facts" / "a.sqlite").rename(tmp_path / "facts" / "b.sqlite")
    with pytest.raises(SwarmError, match=r"b\.sqlite belongs to robot 'a', not to 'b'"):
        load_agent(RobotParameters(tmp_path / "world.yaml", "b", seal="none"))
    base = sqlite3.connect(tmp_path / "facts" / "b.sqlite")
    base.execute("UPDATE about SET format = 99")
    base.commit()
    base.close()
    with pytest.raises(SwarmError, match=r"has format 99, this version reads up to \d; update it"):
        load_agent(RobotParameters(tmp_path / "world.yaml", "b", seal="none"))
    (tmp_path / "taken").write_text("")
    with pytest.raises(SwarmError, match="taken can't be made"):
        load_agent(RobotParameters(tmp_path / "world.yaml", "b", storage=tmp_path / "taken", seal="none"))


def test_rejoining_robot_has_no_start_links() -> None:
    assert load_agent(RobotParameters(Path(SWAP), "rover_west", seal="none")).config.start_links
    assert not load_agent(RobotParameters(Path(SWAP), "rover_west", rejoin=True, seal="none")).config.start_links


def test_missing_keys_prevent_the_start(tmp_path: Path) -> None:
    with pytest.raises(SwarmError) as error:
        load_agent(RobotParameters(Path(SWAP), "rover_west", keys=tmp_path))
    said = sentence(error)
    assert "rover_west.key: does not exist; 'swarm keys new' makes keys" in said
    assert said.endswith("seal:=none disables it, and any sender is then trusted")


def test_missing_key_of_another_robot_is_named(tmp_path: Path) -> None:
    key_files.new_key(tmp_path, "rover_west")
    with pytest.raises(
        SwarmError, match=r"\.pub: does not exist; copy it from (\w+), where 'swarm keys new \1' made it"
    ):
        load_agent(RobotParameters(Path(SWAP), "rover_west", keys=tmp_path))


def test_signing_doubles_the_mesh_budget_regardless_of_the_world_file(tmp_path: Path) -> None:
    (tmp_path / "world.yaml").write_text(SHARED)
    for name in ("a", "b"):
        key_files.new_key(tmp_path, name)
    budgets = []
    for seal in ("none", "identity"):
        agent = load_agent(RobotParameters(tmp_path / "world.yaml", "a", keys=tmp_path, seal=seal))
        agent.close()
        relay = agent.part(Relay)
        assert relay is not None
        budgets.append(relay.mesh.settings.bytes_s)
    assert budgets[1] == 2 * budgets[0]


def test_world_with_operators_needs_keys_even_with_seal_none(tmp_path: Path) -> None:
    (tmp_path / "world.yaml").write_text(SHARED + "security: {}\noperators: [{name: ada, role: administrator}]\n")
    with pytest.raises(SwarmError) as error:
        load_agent(RobotParameters(tmp_path / "world.yaml", "a", keys=tmp_path, seal="none"))
    assert "seal:=none" not in sentence(error)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["identity", "group"])
def test_robots_with_key_files_accept_only_each_other(tmp_path: Path, kind: Any) -> None:
    names = ("rover_west", "rover_east", "drone_south", "drone_north")
    for name in names:
        key_files.new_key(tmp_path, name)
    key_files.new_group(tmp_path, "swap")

    def agent(name: str, **changes: Any) -> Agent:
        return load_agent(
            RobotParameters(Path(SWAP), name, "lockstep", **{"keys": tmp_path, "seal": kind, "rejoin": True, **changes})
        )

    def refused(hearer: Agent, *speakers: Agent) -> dict[str, int]:
        frames = [each.tick(at(5)).frame for each in speakers]
        status = hearer.tick(at(6, tuple(frames))).status
        assert status is not None
        return dict(status.refused)

    assert refused(agent("rover_west"), agent("rover_east"), agent("drone_south")) == {}
    assert refused(agent("rover_west"), agent("rover_east", seal="none")) == {"garbage": 1}
    if kind == "identity":
        assert refused(agent("rover_west"), agent("rover_east", swarm="swop")) == {"forged": 1}
    before, again = agent("rover_east").tick(at(5)).frame, agent("rover_west")
    again.tick(at(6, (before,)))
    status = agent("rover_west").tick(at(7, (before,))).status  # restarted: its replay marks are on disk
    assert status is not None
    assert dict(status.refused) == {"replayed": 1}


def test_job_executor_key_is_required_if_there_are_jobs(tmp_path: Path) -> None:
    (tmp_path / "world.yaml").write_text(
        SHARED.replace("agreement: {}", "agreement: {jobs: [{name: tea, every_s: 5}]}")
    )
    for name in ("a", "b"):
        key_files.new_key(tmp_path, name)
    orders = RobotParameters(tmp_path / "world.yaml", "a", keys=tmp_path)
    with pytest.raises(SwarmError) as error:
        load_agent(orders)
    assert "executor.pub: does not exist" in sentence(error)
    key = key_files.new_key(tmp_path, EXECUTOR)
    agent = load_agent(orders)
    agent.close()
    assert agent.config.trust is not None
    assert [(name, known.key) for name, known in agent.config.trust.devices] == [(EXECUTOR, key)]


def test_dock_key_is_required_if_docks_arbitrate(tmp_path: Path) -> None:
    claimed = "claims: {}\nbattery: {capacity_j: 900}\ndocks: [{name: west, position_m: [0, 3]}]"
    world = SHARED.replace("agreement: {}", claimed).replace("range_m: 9}", "range_m: 30}")
    (tmp_path / "world.yaml").write_text(world)
    for name in ("a", "b"):
        key_files.new_key(tmp_path, name)
    orders = RobotParameters(tmp_path / "world.yaml", "a", keys=tmp_path)
    with pytest.raises(SwarmError) as error:
        load_agent(orders)
    assert "dock_west.pub: does not exist" in sentence(error)
    key = key_files.new_key(tmp_path, "dock_west")
    agent = load_agent(orders)
    agent.close()
    assert agent.config.trust is not None
    assert [(name, known.key) for name, known in agent.config.trust.devices] == [("dock_west", key)]


def test_weak_authentication_gives_a_warning() -> None:
    said = {seal: warning(RobotParameters(Path(SWAP), "a", seal=seal)) for seal in get_args(Seal)}
    assert said["identity"] == ""
    assert said["none"].startswith("seal is none: frames are not authenticated")
    assert said["group"].startswith("seal is group: ")
    assert said["simulated"].startswith("seal is simulated: ")


def test_even_number_of_voters_gives_a_warning(tmp_path: Path) -> None:
    for voters, said in (
        ("[a, b]", ["2 voters tolerate no more failures than 1 would (0); use an odd number"]),
        ("[a]", []),
    ):
        world = tmp_path / "world.yaml"
        world.write_text(SHARED.replace("agreement: {}", f"agreement: {{voters: {voters}}}"))
        orders = RobotParameters(world, "a", seal="none", storage=tmp_path / voters)
        agent = load_agent(orders)
        assert [note for note in robot_node.notes(orders, agent.config) if "voters" in note] == said
        agent.close()


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({}, "parameter world is missing"),
        ({"world": "swap", "pace": "clock"}, "parameter pace is 'clock', must be fast or realtime"),
        ({"world": "swap", "pace": "fst"}, "parameter pace is 'fst', must be fast or realtime; did you mean 'fast'?"),
        (
            {"world": "swap", "physics": "bulet"},
            "parameter physics is 'bulet', must be pybullet, mujoco or kinematic; did",
        ),
    ],
    ids=str,
)
def test_invalid_world_options_are_refused(given: dict[str, Any], said: str) -> None:
    with pytest.raises(SwarmError) as error:
        check_options(given)
    assert sentence(error).startswith(said)


def main(run: Any, capfd: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, str]:
    """Run a node's main in this process; return its exit status and its stderr without ROS log lines."""
    status = run_main(run, ["node", *arguments])
    lines = capfd.readouterr().err.splitlines()
    return status, "\n".join(line for line in lines if not line.startswith("[") and line)


@pytest.mark.usefixtures("domain")
@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (("--ros-args", "-p", "scenari:=x"), "parameter scenari is unknown; did you mean 'scenario'?"),
        (("--ros-args", "-p", "robot:=1"), "parameter robot is 1, must be a string"),
        (("--ros-args", "-p", "robot:=a"), "parameter scenario is missing"),
        (("--ros-args", *PLACED[:2], "-r", "__ns:=/rover_wst"), f"{SWAP}: no robot is named 'rover_wst'; did you mean"),
        (("--ros-args", *PLACED, "-p", "pace:=realtime"), "parameter pace is 'realtime', must be clock or lockstep"),
        (
            ("--ros-args", *PLACED, "-p", "use_sim_time:=maybe"),
            "parameter use_sim_time is 'maybe', must be true or false",
        ),
        (("--ros-args", "-p", "scenario:=/no/such/place", "-p", "robot:=a"), "/no/such/place: there is no folder"),
        (("--ros-args", "-p", "robot"), "ROS does not start: "),
        (("--ros-args", "--params-file", "/no/such/file"), "ROS does not start: "),
        (
            ("--ros-args", *PLACED, "-p", "start_type_description_service:=5"),
            "parameter start_type_description_service is 5, must",
        ),
        (("rover_1",), "robot takes no argument 'rover_1'"),
    ],
    ids=lambda value: " ".join(value[1:]) if isinstance(value, tuple) else "",
)
def test_robot_node_start_error_is_one_sentence(
    capfd: pytest.CaptureFixture[str], arguments: tuple[str, ...], said: str
) -> None:
    status, lines = main(robot_node.run, capfd, *arguments)
    assert status == 2
    assert lines.startswith(said)
    assert "\n" not in lines


@pytest.mark.usefixtures("domain")
@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        ((), "parameter world is missing"),
        (("-p", "word:=swap"), "parameter word is unknown; did you mean 'world'?"),
        (("-p", "world:=swop"), "there is no world 'swop'; did you mean 'swap'?"),
        (("-p", "world:=swap", "-p", "seed:=-1"), "--seed is -1, must be at least 0"),
        (("-p", "world:=swap", "-p", "duration:=-1.0"), "--duration is -1, must be between"),
    ],
    ids=lambda value: " ".join(value) if isinstance(value, tuple) else "",
)
def test_world_node_start_error_is_one_sentence_and_writes_nothing(
    capfd: pytest.CaptureFixture[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    arguments: tuple[str, ...],
    said: str,
) -> None:
    monkeypatch.chdir(tmp_path)
    status, lines = main(world_node.run, capfd, "--ros-args", *arguments)
    assert status == 2
    assert lines.startswith(said)
    assert "\n" not in lines
    assert list(tmp_path.iterdir()) == []


def test_non_numeric_domain_is_refused(capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ROS_DOMAIN_ID", "abc")
    status, lines = main(robot_node.run, capfd, "--ros-args", *PLACED)
    assert status == 2
    assert lines.startswith("ROS does not start: ")
    assert "\n" not in lines


@pytest.mark.usefixtures("domain")
def test_built_in_ros_parameters_are_accepted() -> None:
    arguments = ["robot", "--ros-args", *PLACED, "-p", "use_sim_time:=true", "-r", "__ns:=/fleet/a"]
    with session(arguments):
        given, namespace = read_parameters(arguments, "robot", PARAMETERS)
    assert given == {"scenario": SWAP, "robot": "rover_west"}
    assert namespace == "/fleet/a"


def test_interrupt_during_start_up_gives_no_traceback(capsys: pytest.CaptureFixture[str]) -> None:
    def interrupted(_: list[str]) -> int:
        raise KeyboardInterrupt

    assert run_main(interrupted, []) == INTERRUPTED
    assert capsys.readouterr().err == ""


def test_internal_error_is_not_hidden() -> None:
    def wrong(_: list[str]) -> int:
        raise ZeroDivisionError

    with pytest.raises(ZeroDivisionError):
        run_main(wrong, [])


@pytest.mark.slow
@pytest.mark.usefixtures("domain")
def test_the_program_exits_with_2_and_without_a_traceback() -> None:
    command = [sys.executable, "-m", "swarm_consensus.ros.robot.robot_node", "--ros-args", "-p", "pase:=clock"]
    result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert result.returncode == 2
    assert result.stderr.startswith("parameter pase is unknown; did you mean 'pace'?")
    assert result.stderr.count("\n") == 1


@pytest.mark.parametrize("node", ["robot_node", "mavlink_node"])
@pytest.mark.parametrize(
    ("bare", "rclpy", "said"),
    [
        (True, "", "numpy, scipy, shapely, daqp, librt, msgspec, mypy_extensions, pynacl, pyyaml, rich not found by "),
        (False, "raise ImportError('The C extension is not there')", "ROS 2 was not built for Python 3."),
    ],
)
def test_missing_dependency_is_named(tmp_path: Path, node: str, bare: bool, rclpy: str, said: str) -> None:
    (tmp_path / "rclpy.py").write_text(rclpy)
    command = [sys.executable, *(["-S"] if bare else []), "-m", f"swarm_consensus.ros.{node}"]
    path = os.pathsep.join((str(tmp_path), str(Path(__file__).parents[3])))
    ended = subprocess.run(command, env=os.environ | {"PYTHONPATH": path}, capture_output=True, text=True, check=False)
    assert ended.returncode == 2
    assert ended.stderr.startswith(said)
    assert ended.stderr.count("\n") == 1


def test_missing_fleet_key_only_disables_notices_and_is_reported(tmp_path: Path) -> None:
    (tmp_path / "world.yaml").write_text(SHARED.replace("agreement: {}", "control: {starts: anywhere}"))
    orders = RobotParameters(tmp_path / "world.yaml", "a", keys=tmp_path)
    for name in "ab":
        key_files.new_key(tmp_path, name)
    assert "fleet.pub is not among the keys" in " ".join(robot_node.notes(orders, load_agent(orders).config))
    key_files.new_key(tmp_path, "fleet")
    assert "fleet.pub" not in " ".join(robot_node.notes(orders, load_agent(orders).config))


def test_only_a_real_robot_records_by_default_and_its_limit_is_checked() -> None:
    given = {"scenario": "world.yaml", "robot": "a"}
    cases = [{}, {"record": False}, {"pace": "lockstep"}, {"seal": "simulated"}, {"seal": "simulated", "record": True}]
    assert [is_recorded(check_parameters(given | more, "/")) for more in cases] == [True, False, False, False, True]
    with pytest.raises(SwarmError, match="record_mb is 0, must be at least 10"):
        check_parameters(given | {"record_mb": 0}, "/")


@pytest.mark.parametrize(
    ("given", "text"),
    [
        ({"robot": "drone_south"}, "drives only rovers, but drone_south is none: leave the option out"),
        ({"navigation": "move_base"}, "navigation is 'move_base', must be own or nav2"),
        ({"pace": "lockstep"}, "needs pace clock"),
        ({"nav2_namespace": "my robot"}, "must be a ROS namespace"),
    ],
)
def test_nav2_is_refused_where_it_cannot_drive(given: dict[str, str], text: str, tmp_path: Path) -> None:
    usual = {"scenario": SWAP, "robot": "rover_west", "navigation": "nav2", "seal": "none", "storage": str(tmp_path)}
    with pytest.raises(SwarmError, match=text):
        load_agent(check_parameters(usual | given, ""))
