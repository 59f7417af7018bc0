"""A fleet is safe as it comes from ``swarm fleet make``, and a second run keeps what the first was told."""

from __future__ import annotations

import argparse
import dataclasses
import os
import shutil
from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.cli.station import station_world, take_fleet_defaults
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.check import _members, check
from swarm_consensus.ground_station.fleet.site_update import FleetUpdate
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, check_parameters, load_agent
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.stored import _warn_once
from swarm_consensus.systems.operators.station import desk

WORLD = """\
# the user's comment
file_version: 1
name: site
bounds_m: [[0, 0], [12, 6]]
vehicles: {cart: {kind: rover, radius_m: 0.2, speed_m_s: 0.4, braking_m_s2: 1.0, lag_s: 0.1}}
robots: [{name: a, vehicle: cart, position_m: [1, 1]}, {name: b, vehicle: cart, position_m: [1, 3]}]
radio: {range_m: 40}
duration_s: 30
"""
WAITS = "mission: {behaviour: wait}\n"
TASKS = "mission: {behaviour: tasks}\nagreement: {}\n"
STATION = Path("fleet/ground-station")


@pytest.fixture(autouse=True)
def _desk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("SWARM_KEYS", raising=False)
    monkeypatch.setenv("ROS_DOMAIN_ID", "")


def make(rest: str = WAITS, *arguments: str) -> None:
    Path("site.yaml").write_text(WORLD + rest)
    assert main(["fleet", "make", "site.yaml", *arguments]) == 0
    assert not any(check(Path("fleet"), 0).values())


def node_config(robot: str = "a", folder: str = "fleet"):
    given = {"scenario": f"{folder}/{robot}/world.yaml", "keys": f"{folder}/{robot}/keys"}
    agent = load_agent(check_parameters(given, robot))
    agent.close()
    return agent.config


def station() -> argparse.Namespace:
    args = argparse.Namespace(operator="", keys=None, seal=None, swarm="")
    args.world = station_world(None)
    take_fleet_defaults(args, args.world, signs=True)
    return args


@pytest.mark.parametrize("rest", [WAITS, TASKS], ids=["direct", "log"])
def test_a_fleet_starts_disarmed_and_its_station_can_sign_a_halt_without_options(rest: str) -> None:
    make(rest, "--domain", "7")
    config, args = node_config(), station()
    assert not config.armed
    side = desk(args.world, args.operator, ["halt"], args.seal, Path(args.keys))
    assert dict(config.trust.people)[side.key.public.raw].role == "administrator"
    assert os.environ["ROS_DOMAIN_ID"] == "7"
    assert (STATION / "world.yaml").read_text().startswith(WORLD + rest)
    assert [path.name for path in Path("fleet/a/keys").glob("*.key")] == ["a.key"]


def test_only_the_key_armed_starts_a_real_robot_and_make_says_so(capsys: pytest.CaptureFixture[str]) -> None:
    make(WAITS + "armed: true\n")
    assert node_config().armed
    assert "as soon as they are switched on" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("world", "use_sim_time", "is_armed"),
    [("site.yaml", False, False), ("site.yaml", True, True), ("fleet/a/world.yaml", True, False)],
)
def test_in_simulated_time_only_a_node_outside_a_fleet_starts_by_itself(
    world: str, use_sim_time: bool, is_armed: bool
) -> None:
    make()
    agent = load_agent(RobotParameters(Path(world), "a", keys=Path("fleet/a/keys"), use_sim_time=use_sim_time))
    agent.close()
    assert agent.config.armed == is_armed


def test_a_stored_fleet_starts_as_it_did_and_says_where_a_new_one_is_safer(caplog: pytest.LogCaptureFixture) -> None:
    shutil.copytree(Path(__file__).with_name("stored") / "version_1", "old")
    for key in Path("old").glob("*/keys/*.key"):
        key.chmod(0o600)
    config = node_config("rover_1", "old")
    assert config.armed
    assert not config.trust.people
    for cached in (_members, _warn_once):  # each warns once in a process
        cached.cache_clear()
    assert not any(check(Path("old"), 0).values())
    assert all(risk in caplog.text for risk in ("as soon as they are switched on", "nobody can halt", "without a key"))


def test_without_a_fleet_in_the_folder_a_command_asks_for_the_world() -> None:
    with pytest.raises(InputError, match="name the world file that the robots run"):
        station_world(None)


@pytest.mark.parametrize("rest", [WAITS, TASKS, TASKS + "security: {seal: group}\n"], ids=["direct", "log", "group"])
def test_a_node_and_a_simulation_of_its_folder_differ_only_in_keys_and_arming(rest: str) -> None:
    def shape(trust):
        people = [person for _, person in trust.people]
        devices = [name for name, _ in trust.devices]
        return trust.swarm, trust.seal, len(trust.roster), people, trust.freshness, devices, trust.fleet is None

    make(rest)
    scenario, real = load(Path("fleet/a/world.yaml")), node_config()
    simulated = agent_configs(scenario, placed_roster(scenario))[0]
    assert shape(real.trust) == shape(simulated.trust)
    assert real.trust.fleet is not None  # it signs the updates of a fleet without operators
    names = [each.name for each in dataclasses.fields(real) if each.name != "systems"]
    assert {name for name in names if repr(getattr(real, name)) != repr(getattr(simulated, name))} == {"trust", "armed"}
    assert [each.part for each in real.systems] == [each.part for each in simulated.systems]


def test_a_group_seal_in_the_world_reaches_the_robots_and_the_station_but_no_device() -> None:
    make(TASKS + "security: {seal: group}\n")
    assert (node_config().trust.seal, station().seal) == ("group", "group")
    holders = {path.parts[1] for path in Path("fleet").glob("*/keys/site.group")}
    assert holders == {"a", "b", "ground-station", "task-gateway"}


def test_a_world_cannot_switch_authentication_off_on_hardware() -> None:
    make(WAITS + "security: {seal: none}\n")
    assert node_config().trust.seal == "identity"


def test_the_gateways_folder_has_no_key_that_arms_or_changes_the_fleet() -> None:
    make(TASKS)
    assert [path.name for path in Path("fleet/task-gateway/keys").glob("*.key")] == ["gateway.key"]
    assert "--operator gateway" in Path("fleet/task-gateway/gateway").read_text()
    assert {each.name: each.role for _, each in node_config().trust.people}["gateway"] == "operator"


def test_an_administrators_key_goes_to_no_gateway(capsys: pytest.CaptureFixture[str]) -> None:
    make(TASKS + "security: {}\noperators: [{name: ada, role: administrator}]\n")
    assert not Path("fleet/task-gateway").exists()
    assert "add an operator with role: operator" in capsys.readouterr().err


def test_a_second_make_says_that_other_initial_roles_do_not_suit_the_log(capsys: pytest.CaptureFixture[str]) -> None:
    world = TASKS + "security: {}\noperators: [{name: ada, role: administrator}%s]\n"
    make(world % "")
    make(world % ", {name: bob}")
    assert "initial role" not in capsys.readouterr().err
    make(world % ", {name: bob, role: operator}")
    assert "the initial role of bob has changed, so robots that have a log will not start" in capsys.readouterr().err


@pytest.mark.parametrize("rest", ["mission: {behaviour: external}\n", WAITS + "external: {robots: [a]}\n"])
def test_programs_on_board_keep_their_goals(rest: str) -> None:
    make(rest)
    assert load(STATION / "world.yaml").external.unsigned_goals


def test_the_users_own_file_updates_the_site_of_a_fleet_with_the_default_administrator() -> None:
    make(TASKS)
    Path("site.yaml").write_text(WORLD + TASKS + "places: [{name: shelf, at_m: [8, 4]}]\n")
    assert FleetUpdate(Path("fleet"), "site.yaml", "", print).seal == "identity"


def test_a_second_make_keeps_the_arguments_and_prints_what_changes(capsys: pytest.CaptureFixture[str]) -> None:
    make(WAITS, "base:=turtlebot3", "link:=udp", "record:=false", "--domain", "7", "--user", "pi", "--seed", "3")
    make(WAITS, "base:=turtlebot4", "record:=")
    script, said = Path("fleet/a/start").read_text(), capsys.readouterr().out
    assert all(each in script for each in ("base:=turtlebot4", "link:=udp", "ROS_DOMAIN_ID=7"))
    assert "record:=" not in script
    assert "User=pi" in Path("fleet/a/swarm.service").read_text()
    assert "Kept from the last 'swarm fleet make': link:=udp --domain 7 --user pi --seed 3\n" in said
    assert "Removed: base:=turtlebot3 record:=false\nAdded: base:=turtlebot4\n" in said
    make(WAITS, "--reset")
    assert "link:=udp" not in Path("fleet/a/start").read_text()


def test_arguments_that_only_the_start_scripts_show_are_not_dropped(capsys: pytest.CaptureFixture[str]) -> None:
    make(WAITS, "base:=turtlebot3", "--domain", "7")
    (STATION / "fleet.json").unlink()
    assert main(["fleet", "make", "site.yaml"]) == 2
    assert "was made with base:=, --domain" in capsys.readouterr().err
    make(WAITS, "base:=turtlebot3", "--domain", "7")
