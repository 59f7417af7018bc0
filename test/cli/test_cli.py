"""The command line: help for every subcommand, one-line errors with exit status 2, and 0 or 1 for verdicts."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.run import options

SUBCOMMANDS = ("run", "worlds", "check", "import", "report", "sweep", "graph", "keys", "bench")
WORLD = """
file_version: 1
name: pair
bounds_m: [[-4, -4], [4, 4]]
radio: {range_m: 5}
robots:
  - {name: a, vehicle: rover, position_m: [-1, 0]}
  - {name: b, vehicle: rover, position_m: [1, 0]}
mission: {behaviour: rendezvous}
expect: {connected: true, contacts: 0, arrived_within_m: 1.0}
duration_s: 3
"""
COMMAND = ("command", "halt", "--operator", "ada", "--scenario", "commanded", "--seal", "simulated")
MEMORY = ("--transport", "memory", "--physics", "kinematic")


@pytest.fixture
def world(tmp_path: Path) -> Path:
    path = tmp_path / "pair.yaml"
    path.write_text(WORLD)
    return path


def status(*arguments: str) -> int:
    try:
        return main(arguments)
    except SystemExit as end:
        return int(end.code or 0)


@pytest.mark.parametrize("verb", SUBCOMMANDS)
def test_every_subcommand_has_help(verb: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert status(verb, "--help") == 0
    assert f"swarm {verb}" in capsys.readouterr().out


def test_help_lists_every_subcommand(capsys: pytest.CaptureFixture[str]) -> None:
    assert status("--help") == 0
    out = capsys.readouterr().out
    assert all(verb in out for verb in SUBCOMMANDS)


@pytest.mark.release
def test_a_world_is_run_with_another_vehicle(world: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    folder = tmp_path / "run"
    arguments = ("run", str(world), "--vehicle", "outdoor_rover", "--duration", "2", *MEMORY, "--out", str(folder))
    status(*arguments)
    assert "pair, 4 times as large, for 2 s: outdoor_rover needs more space" in capsys.readouterr().out
    assert status("check", str(folder / "world.yaml")) == 0
    out = capsys.readouterr().out
    assert "outdoor_rover: stopping distance from 1 m/s is 0.70 m" in out
    assert "[16.0, 16.0]" in (folder / "world.yaml").read_text()


def test_a_check_tells_how_large_a_world_becomes(world: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert status("check", str(world)) == 0
    [ok, behaviour] = capsys.readouterr().out.splitlines()
    assert ok == f"{world}: ok, 'pair'"
    assert behaviour.startswith(f"{world}: the behaviour is rendezvous without a goal")
    assert status("check", str(world), "--vehicle", "turtlebot") == 0
    assert f"{world}: 1.25 times as large, for " in capsys.readouterr().out
    assert status("check", str(world), "swap", "--vehicle", "copter_450") == 2
    told = capsys.readouterr()
    assert "swap: 4 times as large" in told.out
    assert f"swarm: {world}: --vehicle is copter_450, a multirotor, but all robots of 'pair' are rovers" in told.err


@pytest.mark.parametrize(("engine", "module"), [("pybullet", "bullet"), ("mujoco", "mujoco_world")])
def test_missing_physics_engine_gives_an_install_hint(
    engine: str, module: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, engine, None)
    monkeypatch.delitem(sys.modules, f"swarm_consensus.simulation.physics.{module}", raising=False)
    assert status("run", "swap", "--transport", "memory", "--physics", engine) == 2
    shown = capsys.readouterr().err
    assert f"needs {engine}: pip install {engine}" in shown
    assert len(shown.splitlines()) == 1


@pytest.mark.parametrize(
    ("there", "taken"),
    [({"pybullet", "mujoco"}, "pybullet"), ({"mujoco"}, "mujoco"), ({"pybullet"}, "pybullet"), (set(), "kinematic")],
)
def test_a_run_has_rigid_bodies_if_an_engine_is_installed(
    there: set[str], taken: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(options, "find_spec", lambda name: name if name in there else None)
    assert options.usual_physics() == taken


def loaded_by(program: str) -> set[str]:
    """Return the packages that a program imports, run in a fresh interpreter."""
    program = f"import sys; {program}; print(*{{name.partition('.')[0] for name in sys.modules}})"
    result = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    return set(result.stdout.splitlines()[-1].split())


HEAVY = {"scipy", "rclpy", "pybullet", "mujoco", "matplotlib", "rosbags", "joblib", "rich"}


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "needless"),
    [
        ("from swarm_consensus.cli.program import build_parser; build_parser()", {*HEAVY, "numpy", "shapely", "yaml"}),
        ("from swarm_consensus.cli import main; main(['check', 'swap', 'docks', 'coverage', 'commanded'])", HEAVY),
        # refused at its last check before ROS is loaded
        (f"from swarm_consensus.cli import main; main({[*COMMAND, '--robot', 'nobody']})", HEAVY),
        ("import swarm_consensus.runner", {"rclpy", "pybullet", "matplotlib", "joblib"}),
    ],
    ids=["help", "check", "command", "run"],
)
def test_nothing_heavy_is_loaded_where_it_is_not_needed(program: str, needless: set[str]) -> None:
    assert not loaded_by(program) & needless


@pytest.mark.release
def test_ros_message_generators_are_not_imported() -> None:
    pytest.importorskip("rclpy")
    loaded = loaded_by("import swarm_consensus.ros.station.ground_station")
    assert "rclpy" in loaded
    assert not loaded & {"lark", "em"}


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ((), "COMMAND"),
        (("rnu",), "did you mean 'run'?"),
        (("run",), "WORLD"),
        (("run", "rendevous"), "did you mean 'rendezvous'?"),
        (("run", "no/such/file.yaml"), "no/such"),
        (("run", "swap", "--robots", "0"), "at least 1"),
        (("run", "swap", "--robots", "many"), "whole number"),
        (("run", "swap", "--seed", "-1"), "at least 0"),
        (("run", "swap", "--duration", "nan"), "positive number"),
        (("run", "swap", "--duration", "-3"), "positive number"),
        (("import", "map.yaml", "--tolerance", "0"), "positive number of metres"),
        (("run", "swap", "--transport", "memroy"), "did you mean 'memory'?"),
        (("run", "swap", "--fast"), "--fast"),
        (("run", "swap", "--robots", "3", *MEMORY), "one by one"),
        (("run", "swap", "--video", *MEMORY), "--video needs --physics pybullet"),
        (("run", "swap", "--gui", "--transport", "memory", "--physics", "pybullet"), "DISPLAY"),
        (("run", "swap", "--gui", "--transport", "memory", "--physics", "mujoco"), "--video"),
        (("run", "swap", "--physics", "mujuco"), "did you mean 'mujoco'?"),
        (("run", "swap", "--sed", "3"), "did you mean '--seed'?"),
        (("run", "swap", "--dur", "3"), "did you mean '--duration'?"),
        (("check", "rendevous"), "did you mean 'rendezvous'?"),
        (("check", "."), "a folder, must be a file"),
        (("command", "halt", "--operator", "ada", "--scenario", "dismised"), "did you mean 'dismissed'?"),
        ((*COMMAND, "--robot", "rover-1"), "no robot is named 'rover-1'; did you mean 'rover_1'?"),
        (("journal", "verify", "/x.sqlite"), "x.sqlite"),
        (("report", "no/such/run"), "no run folder"),
        (("sweep", "swap", "--seeds", "5..1"), "upwards"),
        (("sweep", "swap", "--seeds", "x"), "0..19"),
        (("graph", "rendevous"), "did you mean 'rendezvous'?"),
        (("graph", "swap", "--tolerance", "1"), "between 0 and 1"),
        (("graph", "swap", "--tolerance", "x"), "not a number"),
        (("graph", "swap", "--draw", "picture.gif"), ".svg"),
        (("bench", "tikc"), "did you mean 'tick'?"),
    ],
)
def test_bad_input_prints_an_error_and_exits_with_2(
    arguments: tuple[str, ...], words: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("DISPLAY", raising=False)
    assert status(*arguments) == 2
    shown = capsys.readouterr().err
    assert words in shown
    assert "Traceback" not in shown


def test_os_error_is_reported_in_one_line(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse() -> None:
        raise PermissionError(13, "Permission denied", "/closed/worlds")

    monkeypatch.setattr("swarm_consensus.scenario.reading.find.worlds", refuse)
    assert status("worlds") == 2
    assert capsys.readouterr().err == "swarm: /closed/worlds: permission denied\n"


@pytest.mark.release
def test_other_files_in_a_worlds_folder_are_skipped(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A ROS package often has a folder of this name."""
    (tmp_path / "worlds").mkdir()
    (tmp_path / "worlds" / "params.yaml").write_text("gazebo: {gravity: 9.81}")
    monkeypatch.chdir(tmp_path)
    assert status("worlds") == 0
    shown = capsys.readouterr()
    assert "swap " in shown.out
    assert "params.yaml is not a world file" in shown.err


def test_an_interrupted_command_ends_with_130(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt() -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr("swarm_consensus.scenario.reading.find.worlds", interrupt)
    assert status("worlds") == 130


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("arguments", [("worlds",), ("graph", "swap")], ids=["words", "a table"])
def test_broken_pipe_gives_no_traceback(arguments: tuple[str, ...]) -> None:
    read, write = os.pipe()
    os.close(read)
    command = [sys.executable, "-m", "swarm_consensus.cli", *arguments]
    result = subprocess.run(command, stdout=write, stderr=subprocess.PIPE, text=True, check=False)
    os.close(write)
    assert (result.returncode, result.stderr) == (141, "")  # 128 + SIGPIPE, as of any other command


@pytest.mark.release
def test_passing_run_exits_with_0_and_writes_a_run_folder(
    world: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    out = tmp_path / "out"
    assert status("run", str(world), *MEMORY, "--out", str(out)) == 0
    shown = capsys.readouterr().out
    assert "held" in shown
    assert str(out) in shown.replace("\n", "")
    names = {path.name for path in out.iterdir()}
    assert names >= {"verdict.json", "recording.mcap", "metadata.yaml", "report.html", "world.yaml", "log.txt"}


@pytest.mark.release
def test_failing_run_exits_with_1(world: Path, tmp_path: Path) -> None:
    world.write_text(WORLD.replace("arrived_within_m: 1.0", "arrived_within_m: 0.2"))  # they keep 0.72 m apart
    assert status("run", str(world), *MEMORY, "--out", str(tmp_path / "out")) == 1


@pytest.mark.parametrize(("long_s", "has_note"), [(0, True), (1e9, False)])
def test_only_a_long_sweep_says_how_long_it_takes(world, capsys, monkeypatch, long_s, has_note):
    monkeypatch.setattr("swarm_consensus.run.duration.LONG_S", long_s)
    assert status("sweep", str(world), "--seeds", "1..2", "--jobs", "1") == 0
    assert ("this sweep will take about" in capsys.readouterr().out) == has_note


def test_an_occupied_run_folder_is_refused(world: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "out").mkdir()
    (tmp_path / "out" / "precious").write_text("x")
    assert status("run", str(world), *MEMORY, "--out", str(tmp_path / "out")) == 2
    assert "not empty" in capsys.readouterr().err
    assert status("run", str(world), *MEMORY, "--out", str(world)) == 2


@pytest.mark.release
def test_without_a_folder_named_each_run_gets_its_own(
    world: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    for _ in range(3):
        assert status("run", str(world), *MEMORY, "--duration", "1") == 0
    assert sorted(path.name for path in Path("runs").iterdir()) == ["pair-seed0", "pair-seed0-2", "pair-seed0-3"]


def test_check_lists_weakened_guarantees(world: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["check", str(world)]) == 0
    assert "note" not in capsys.readouterr().out
    world.write_text(world.read_text() + "control: {redundancy: 0}\n")
    assert main(["check", str(world)]) == 0
    assert "note: control.redundancy is 0" in capsys.readouterr().out


def test_check_lists_all_problems_of_all_files(world: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    bad = tmp_path / "bad.yaml"
    bad.write_text(WORLD.replace("range_m: 5", "range_m: -5, los: 1").replace("name: b", "name: 7"))
    assert status("check", str(world), str(bad)) == 2
    shown = capsys.readouterr()
    assert f"{world}: ok" in shown.out
    assert len(shown.err.strip().splitlines()) == 3
    assert "did you mean 'loss'?" in shown.err


def test_a_map_becomes_a_world_that_checks(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    field, out = tmp_path / "field.geojson", tmp_path / "site.yaml"
    corners = [[8.545, 47.397], [8.546, 47.397], [8.546, 47.398], [8.545, 47.397]]
    field.write_text(json.dumps({"type": "Polygon", "coordinates": [corners]}))
    assert status("import", str(field), "--out", str(out)) == 0
    assert status("check", str(out)) == 0
    assert "origin.altitude_m is 0" in capsys.readouterr().err
    assert status("import", str(field), "--out", str(out)) == 2
    assert "exists; name another file" in capsys.readouterr().err
    assert status("import", str(field), "--origin", "138", "-34") == 2
    assert "latitude_deg is 138" in capsys.readouterr().err


def test_utm_coordinates_are_diagnosed(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    world = tmp_path / "utm.yaml"
    world.write_text(WORLD.replace("[-1, 0]", "[-1, 4649710]"))
    assert status("check", str(world)) == 2
    assert "a UTM coordinate? Measure in metres from a point on the site" in capsys.readouterr().err


@pytest.mark.release
def test_worlds_lists_what_ships(capsys: pytest.CaptureFixture[str]) -> None:
    assert status("worlds") == 0
    assert "rendezvous" in capsys.readouterr().out


@pytest.mark.release
def test_a_report_is_made_from_the_run_folder_alone(world: Path, tmp_path: Path) -> None:
    out = tmp_path / "out"
    status("run", str(world), *MEMORY, "--out", str(out))
    first = (out / "report.html").read_text()
    (out / "report.html").unlink()
    assert status("report", str(out)) == 0
    again = (out / "report.html").read_text()
    assert len(again) == len(first)
    assert not re.search(r"(src|href)=.https?:|@import|url\(.?https?:", again)  # nothing is fetched


@pytest.mark.slow
def test_sweep_names_the_failed_seeds(world: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert status("sweep", str(world), "--seeds", "0..2", "--jobs", "1") == 0
    shown = capsys.readouterr().out
    assert "3 of 3" in shown
    assert re.search(r"worst seed\s*│ nothing failed │ seed \d", shown)


def test_keys_are_made_shown_and_listed_and_never_printed(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    where = ("--dir", str(tmp_path / "keys"))
    assert status("keys", "list", *where) == 0
    assert "no keys in" in capsys.readouterr().out
    assert status("keys", "new", "scout", "alice", "--expires", "2999-01-31", *where) == 0
    assert status("keys", "new", "all", "--group", *where) == 0
    assert status("keys", "show", "scout", *where) == 0
    assert status("keys", "list", *where) == 0
    out = capsys.readouterr().out
    assert "until 2999-01-31" in out
    assert "private and public key" in out
    lines = [line for path in (tmp_path / "keys").iterdir() for line in path.read_text().splitlines()]
    secrets = [line.partition(": ")[2] for line in lines if line.startswith(("seed", "secret"))]
    assert len(secrets) == 3
    assert not any(secret in out for secret in secrets)


def test_keys_are_where_the_environment_says(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("SWARM_KEYS", str(tmp_path / "elsewhere"))
    assert status("keys", "new", "scout") == 0
    assert (tmp_path / "elsewhere" / "scout.key").exists()
    monkeypatch.delenv("SWARM_KEYS")
    monkeypatch.setenv("HOME", str(tmp_path))
    assert status("keys", "list") == 0
    assert f"no keys in {tmp_path / '.swarm' / 'keys'}" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("new", "scout"), "exists; a key is never overwritten"),
        (("new", "a", "a"), "'a' is given twice"),
        (("new", "../a"), "letters, digits"),
        (("new", "a", "--expires", "31.1.2999"), "not a date such as"),
        (("new", "a", "--expires", "2001-01-31"), "must be a future date"),
        (("new", "a", "--group", "--expires", "2999-01-31"), "cannot be used with --group"),
        (("show", "scuot"), "did you mean 'scout'?"),
        (("lst",), "did you mean 'list'?"),
    ],
)
def test_bad_keys_input_prints_an_error_and_changes_nothing(
    arguments: tuple[str, ...], words: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert status("keys", "new", "scout", "--dir", str(tmp_path)) == 0
    before = sorted(path.name for path in tmp_path.iterdir())
    place = () if arguments == ("lst",) else ("--dir", str(tmp_path))
    assert status("keys", *arguments, *place) == 2
    assert words in capsys.readouterr().err
    assert sorted(path.name for path in tmp_path.iterdir()) == before


@pytest.mark.release
def test_piped_output_does_not_truncate_names(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.delenv("COLUMNS", raising=False)
    name = "rover_with_a_name_of_some_length"
    (tmp_path / "one.yaml").write_text(
        f"{{file_version: 1, name: one, bounds_m: [[-5, -5], [5, 5]], radio: {{range_m: 9}}, duration_s: 0.2,"
        f" robots: [{{name: {name}, vehicle: rover, position_m: [0, 0]}},"
        f" {{name: {name}_2, vehicle: rover, position_m: [2, 0]}}],"
        f" mission: {{goal_m: [4, 4]}}, expect: {{arrived_within_m: 0.5, links_kept: true}}}}"
    )
    assert main(["run", str(tmp_path / "one.yaml"), "--out", str(tmp_path / "run"), *MEMORY]) == 1
    told = capsys.readouterr().out
    assert f"not arrived: {name}, {name}_2; farthest {name}" in told
    assert f"{name} - {name}_2" in told
