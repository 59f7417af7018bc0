"""Fleet folders: generation, updates that keep the keys, and checks that name each problem and its repair."""

from __future__ import annotations

import os
import re
import shutil
import stat
import subprocess
from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.check import check
from swarm_consensus.ground_station.fleet.folders import GROUND, make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.network import key_files
from swarm_consensus.scenario.reading.find import load

WORLD = """
file_version: 1
name: site  # a remark that is kept
bounds_m: [[-5, -4], [7, 4]]
radio: {range_m: 20}
robots:
  - {name: rover_1, vehicle: rover, position_m: [-3, -1.5]}
  - {name: rover_2, vehicle: rover, position_m: [-3, 0]}
  - {name: rover_3, vehicle: rover, position_m: [-3, 1.5]}
operators: [{name: ada, role: administrator}, {name: bob, role: viewer}]
security: {seal: identity}
agreement: {jobs: [{name: report, every_s: 2}]}
mission: {behaviour: rendezvous, goal_m: [4, 0]}
duration_s: 40
"""
ROBOTS = ("rover_1", "rover_2", "rover_3")
ALL = (*ROBOTS, "executor", GROUND)
NOW = 1_800_000_000  # s since 1970


@pytest.fixture
def world(tmp_path: Path) -> Path:
    path = tmp_path / "site.yaml"
    path.write_text(WORLD)
    return path


@pytest.fixture
def fleet(world: Path, tmp_path: Path) -> Path:
    make(str(world), tmp_path / "fleet", Starting())
    return tmp_path / "fleet"


def test_each_robot_has_its_own_private_key_and_the_public_ones_of_all(fleet: Path) -> None:
    owners = {folder: [path.stem for path in (fleet / folder / "keys").glob("*.key")] for folder in ALL}
    assert {folder: sorted(names) for folder, names in owners.items()} == {
        **{name: [name] for name in (*ROBOTS, "executor")},
        GROUND: ["ada", "bob", "fleet"],
    }
    for folder in ALL:
        assert {each.name for each in key_files.listed(fleet / folder / "keys")} == {
            *ROBOTS,
            "executor",
            "ada",
            "bob",
            "fleet",
        }
        assert (fleet / folder / "world.yaml").read_text() == WORLD
    assert stat.S_IMODE(fleet.stat().st_mode) == 0o700
    assert check(fleet, NOW) == {name: [] for name in ALL}


def test_regeneration_updates_the_world_and_keeps_keys(fleet: Path, world: Path) -> None:
    before = {path: path.read_bytes() for path in fleet.rglob("keys/*")}
    world.write_text(WORLD.replace("goal_m: [4, 0]", "goal_m: [3, 0]"))
    make(str(world), fleet, Starting())
    assert {path: path.read_bytes() for path in fleet.rglob("keys/*")} == before
    assert [load(fleet / name / "world.yaml").mission.goal_m for name in ALL] == [[3.0, 0.0]] * len(ALL)


@pytest.mark.slow
def test_random_start_poses_are_shared_and_reported(tmp_path: Path) -> None:
    made = make("rendezvous", tmp_path / "fleet", Starting(), seed=3)
    texts = {(tmp_path / "fleet" / robot.name / "world.yaml").read_text() for robot in made.robots}
    assert len(texts) == 1
    placed = load(tmp_path / "fleet" / made.robots[0].name / "world.yaml")
    assert [entry.name for entry in placed.robots] == [robot.name for robot in made.robots]
    assert placed.robots[0].position_m == made.robots[0].position.tolist()


def test_external_public_keys_are_distributed_without_private_keys(world: Path, tmp_path: Path) -> None:
    known, out = tmp_path / "known", tmp_path / "fleet"
    public = key_files.new_key(known, "rover_2")
    made = make(str(world), out, Starting(), known)
    assert made.elsewhere == ("rover_2",)
    assert not (out / "rover_2" / "keys" / "rover_2.key").exists()
    assert key_files.identity(out / "rover_1" / "keys", "rover_2").key == public
    found = check(out, NOW)
    assert [name for name, words in found.items() if words] == ["rover_2"]
    assert "rover_2.key is missing" in found["rover_2"][0]
    shutil.copy(known / "rover_2.key", out / "rover_2" / "keys")
    shutil.copy(known / "rover_2.epoch", out / "rover_2" / "keys")
    assert not any(check(out, NOW).values())


def test_unrelated_folder_is_refused(world: Path, tmp_path: Path) -> None:
    (tmp_path / "home").mkdir()
    (tmp_path / "home" / "thesis.tex").write_text("")
    with pytest.raises(InputError, match=r"contains thesis\.tex, which is not part of a fleet"):
        make(str(world), tmp_path / "home", Starting())
    assert [path.name for path in (tmp_path / "home").iterdir()] == ["thesis.tex"]


@pytest.mark.parametrize(
    ("damage", "where", "words"),
    [
        (lambda fleet: (fleet / "rover_1/keys/rover_3.pub").unlink(), "rover_1", "rover_3.pub is missing: copy it"),
        (lambda fleet: (fleet / "rover_1/keys/rover_1.epoch").unlink(), "rover_1", "rover_1.epoch is missing"),
        (lambda fleet: (fleet / "rover_2/keys/rover_2.key").chmod(0o644), "rover_2", "must be 0600"),
        (lambda fleet: (fleet / "rover_2/start").unlink(), "rover_2", "start is missing"),
        (lambda fleet: shutil.rmtree(fleet / "rover_3"), "rover_3", "has no folder"),
        (
            lambda fleet: (fleet / "rover_3/world.yaml").write_text(WORLD + "\n"),
            "rover_3",
            "differs from the other folders",
        ),
        (lambda fleet: (fleet / "rover_3/world.yaml").write_text("a: 1"), "rover_3", "file_version"),
        (
            lambda fleet: shutil.copy(fleet / "rover_1/keys/rover_1.pub", fleet / "rover_3/keys/rover_2.pub"),
            "rover_3",
            "rover_2.pub does not match the key of rover_2",
        ),
    ],
)
def test_problem_is_reported_for_the_affected_folder(fleet: Path, damage: object, where: str, words: str) -> None:
    assert callable(damage)
    damage(fleet)
    found = check(fleet, NOW)
    assert words in " ".join(found.pop(where))
    assert not any(found.values())


def test_single_folder_is_checked_at_any_path(fleet: Path, tmp_path: Path) -> None:
    shutil.copytree(fleet / "rover_1", tmp_path / "mission")
    assert check(tmp_path / "mission", NOW) == {"mission": []}
    (tmp_path / "mission/keys/ada.pub").unlink()
    assert "ada.pub is missing" in check(tmp_path / "mission", NOW)["mission"][0]


def test_copying_a_folder_again_does_not_restore_old_epochs(tmp_path: Path) -> None:
    """Other robots reject an old epoch as a replay, so they would ignore this robot."""
    key_files.new_key(tmp_path / "desk", "scout")
    shutil.copytree(tmp_path / "desk", tmp_path / "robot")
    used = [key_files.next_epoch(tmp_path / "robot", "scout", NOW + start) for start in (0, 0, 0, 60)]
    shutil.copytree(tmp_path / "desk", tmp_path / "robot", dirs_exist_ok=True)
    used.append(key_files.next_epoch(tmp_path / "robot", "scout", NOW + 120))
    assert used == sorted(set(used))


def test_script_launches_the_robot_and_detects_a_restart(world: Path, tmp_path: Path) -> None:
    how = Starting(("base:=clearpath", "odom:=a b"), setups=("~/ws/setup.sh", "/none"), domain=7)
    make(str(world), tmp_path / "fleet", how)
    home, run = tmp_path / "home", tmp_path / "run"
    (home / "ws").mkdir(parents=True)
    run.mkdir()
    (home / "ws/setup.sh").write_text(f'PATH="{home}:$PATH"; export GREETED=yes\n')
    (home / "ros2").write_text('#!/bin/sh\necho "$GREETED" "$ROS_DOMAIN_ID"; for each in "$@"; do echo "$each"; done\n')
    (home / "ros2").chmod(0o755)
    shutil.copytree(tmp_path / "fleet/rover_1", home / "mission")
    (home / "mission/local").write_text("set -- cmd_vel:=/wheels\n")

    def started(**environment: str) -> list[str]:
        given = {"PATH": os.environ["PATH"], "HOME": str(home), **environment}
        done = subprocess.run(["sh", "mission/start"], cwd=home, env=given, capture_output=True, text=True, check=True)
        return done.stdout.splitlines()

    by_hand, first, again = started(), started(RUNTIME_DIRECTORY=str(run)), started(RUNTIME_DIRECTORY=str(run))
    folder = f"{home}/mission"
    places = [f"scenario:={folder}/world.yaml", f"keys:={folder}/keys"]
    launch = ["launch", "swarm_consensus", "robot.launch.py", "robot:=rover_1", *places]
    own = ["base:=clearpath", "odom:=a b", "cmd_vel:=/wheels"]
    assert by_hand == first == ["yes 7", *launch, "rejoin:=false", *own]
    assert again == ["yes 7", *launch, "rejoin:=true", *own]


@pytest.mark.parametrize(
    ("argument", "words"),
    [("clearpath", "must be NAME:=VALUE"), ("robot:=rover_2", "robot is set by each robot's start script")],
)
def test_invalid_launch_argument_is_refused(world: Path, tmp_path: Path, argument: str, words: str) -> None:
    with pytest.raises(InputError, match=words):
        make(str(world), tmp_path / "fleet", Starting((argument,)))


def test_topic_of_a_second_scanner_reaches_the_start_script(world: Path, tmp_path: Path) -> None:
    make(str(world), tmp_path / "fleet", Starting(("scan_2:=rear/scan",)))
    assert "scan_2:=rear/scan" in next((tmp_path / "fleet").rglob("start")).read_text(encoding="utf-8")


def test_script_uses_only_declared_launch_arguments(fleet: Path) -> None:
    launch = (Path(__file__).parents[3] / "launch/robot.launch.py").read_text(encoding="utf-8")
    given = re.findall(r" (\w+):=", (fleet / "rover_1/start").read_text().partition("exec ")[2])
    assert set(given) == {"robot", "scenario", "keys", "rejoin"}
    assert all(f'"{name}"' in launch for name in given)


@pytest.mark.skipif(shutil.which("systemd-analyze") is None, reason="systemd is not installed")
def test_systemd_accepts_the_unit(fleet: Path) -> None:
    verified = subprocess.run(
        ["systemd-analyze", "verify", fleet / "rover_1/swarm.service"], capture_output=True, text=True, check=False
    )
    assert (verified.returncode, verified.stderr) == (0, "")


def test_subcommands_print_start_poses_and_exit_by_check_result(
    world: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    out = str(tmp_path / "fleet")
    assert main(["fleet", "make", str(world), "--out", out]) == 0
    assert f"{out}/rover_1: starts at -3, -1.5 m, faces 0.00 rad\n" in capsys.readouterr().out
    assert main(["fleet", "check", out]) == 0
    (tmp_path / "fleet/rover_1/keys/rover_2.pub").unlink()
    assert main(["fleet", "check", out]) == 1
    assert "rover_1: keys/rover_2.pub is missing" in capsys.readouterr().out
    assert main(["fleet", "check", str(tmp_path / "none")]) == 2


def test_unit_signals_only_the_launch_and_a_unit_of_version_0_2_0_is_still_complete(fleet: Path) -> None:
    unit = fleet / "rover_1/swarm.service"
    assert {"KillSignal=SIGINT", "KillMode=mixed"} <= set(unit.read_text().splitlines())
    unit.write_text(unit.read_text().replace("KillMode=mixed\n", ""))
    assert not any(check(fleet, NOW).values())
