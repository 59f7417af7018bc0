"""A fleet's folders carry the world's own modules, and several of its robots start on one computer."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet import modules
from swarm_consensus.ground_station.fleet.changes import add
from swarm_consensus.ground_station.fleet.check import check
from swarm_consensus.ground_station.fleet.folders import GROUND, make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.ground_station.fleet.together import launches
from swarm_consensus.ground_station.preflight.checks import settings_digest
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.utilities import installed, plugins

WORLD = """
file_version: 1
name: lab
bounds_m: [[-3, -3], [3, 3]]
radio: {range_m: 20}
control: {starts: anywhere}
robots:
  - {name: a, vehicle: turtlebot3, position_m: [-1, 0]}
  - {name: b, vehicle: turtlebot3, position_m: [1, 0]}
mission: {behaviour: "lab_law:gather"}
systems: [{use: "lab_loose.meter:Meter"}]
duration_s: 10
"""
LAW = """
import json
import numpy
from lab_tools.gains import GAIN
from swarm_consensus import PreferredVelocity

def gather(situation):
    import lab_lazy, pytest
    return PreferredVelocity(-GAIN * situation.offset.sum(axis=0), arrived=False)
"""
CARRIED = {
    "lab_law.py": LAW,
    "lab_lazy.py": "",
    "lab_tools/__init__.py": "",
    "lab_tools/gains.py": "from . import table\nGAIN = 0.5\n",
    "lab_tools/table.py": "import lab_far",
    "lab_tools/data/weights.csv": "1, 2",
    "lab_far.py": "",
    "lab_loose/meter.py": "from swarm_consensus import System\nclass Meter(System): pass\n",
}
LEFT = ("lab_plots.py", "lab_loose/other.py", "lab_tools/ada.key", "lab_tools/.git/HEAD", "lab_tools/run/verdict.json")
FOLDERS = ("a", "b", GROUND)
FLEET = Path("fleet")
pytestmark = pytest.mark.slow


def forget() -> None:
    """Leave no trace of imports, as between two commands."""
    for name in [name for name in sys.modules if name.startswith("lab_")]:
        del sys.modules[name]
    sys.path[:] = [entry for entry in sys.path if Path(entry) not in plugins._added]
    sys.path_importer_cache.pop("", None)
    plugins._added.clear()


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    folder = tmp_path / "project"
    for name, text in (CARRIED | dict.fromkeys(LEFT, "") | {"lab.yaml": WORLD}).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    monkeypatch.chdir(folder)
    yield folder
    forget()


def made(*arguments: str, domain: int | None = None) -> None:
    make("lab.yaml", FLEET, Starting(arguments, domain=domain))
    forget()


def problems(where: Path = FLEET) -> dict[str, list[str]]:
    found = check(where, 0)
    forget()
    return {name: texts for name, texts in found.items() if texts}


def copies(folder: Path) -> set[str]:
    files = (file for file in folder.rglob("*") if file.is_file() and "__pycache__" not in file.parts)
    return {name for file in files if (name := file.relative_to(folder).as_posix()).startswith("lab_")}


@pytest.mark.parametrize("is_beside", [False, True])
def test_folders_get_what_the_world_imports_and_installed_packages_are_named(
    project: Path, is_beside: bool, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    if is_beside:
        monkeypatch.chdir(project.parent)
    else:
        (project / "lab.yaml").rename(project.parent / "lab.yaml")
    assert main(["fleet", "make", "project/lab.yaml" if is_beside else "../lab.yaml"]) == 0
    said = capsys.readouterr()
    assert "a copy of lab_far.py, lab_law.py, lab_lazy.py, lab_loose, lab_tools;" in said.out
    assert "needs pytest, which the folders do not carry" in said.err
    assert [copies(FLEET / name) for name in FOLDERS] == [set(CARRIED)] * 3


def test_the_packages_that_every_robot_has_are_those_that_a_node_needs() -> None:
    assert {*installed._PACKAGES, "swarm_consensus", "rclpy"} == modules.ON_BOARD


def test_a_robots_folder_is_complete_on_another_computer(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    made()
    mission = Path(shutil.copytree(FLEET / "a", project.parent / "mission"))
    monkeypatch.chdir(project.parent)
    shutil.rmtree(project)
    assert problems(mission) == {}
    (mission / "lab_law").mkdir()
    (mission / "lab_law/__init__.py").touch()  # rsync deletes nothing
    assert "hides lab_law.py" in problems(mission)["mission"][0]


def test_the_world_of_a_folder_opens_with_its_copies_from_anywhere() -> None:
    made()
    Path("lab_law.py").write_text("an unfinished edit")
    load(FLEET / GROUND / "world.yaml")
    assert Path(str(sys.modules["lab_law"].__file__)) == Path.cwd() / FLEET / GROUND / "lab_law.py"


def test_an_edit_is_noticed_until_the_folders_are_made_again() -> None:
    made()
    assert problems() == {}
    shutil.copytree(FLEET / "a", "yesterday")
    Path("lab_law.py").write_text(LAW.replace("lab_lazy, ", ""))
    assert {name: texts[0].split(",")[0] for name, texts in problems().items()} == dict.fromkeys(
        FOLDERS, "lab_law.py is outdated"
    )
    with pytest.raises(InputError, match=r"lab_law\.py is outdated"):
        launches(FLEET)
    forget()
    made()
    assert problems() == {}
    assert copies(FLEET / "b") == set(CARRIED) - {"lab_lazy.py"}
    shutil.copytree("yesterday", FLEET / "a", dirs_exist_ok=True)
    Path("lab_law.py").unlink()
    assert problems() == {"a": [f"lab_law.py differs from the copy in {GROUND}: run 'swarm fleet make'"]}


def test_a_missing_or_changed_copy_is_noticed() -> None:
    made()
    (FLEET / "a/lab_tools/data/weights.csv").unlink()
    (FLEET / "b/lab_far.py").write_text("# tuned on the robot")
    found = problems()
    assert found["a"][0].startswith("lab_tools/data/weights.csv is missing")
    assert found["b"][0].startswith("lab_far.py was changed in this folder")


def test_preflight_compares_the_code_with_that_of_the_folder() -> None:
    made()
    scenario = load("lab.yaml")
    flown = settings_digest(scenario)
    Path("lab_tools/data/weights.csv").write_text("3, 4")
    assert settings_digest(scenario) != flown
    (FLEET / GROUND / "lab_tools/left_over.py").touch()
    plugins.use_copies(FLEET / GROUND)
    assert settings_digest(scenario) == flown


def test_a_folder_of_an_earlier_release_opens_and_lacks_its_modules() -> None:
    made()
    record = json.loads((FLEET / GROUND / "fleet.json").read_text())
    del record["sources"]
    (FLEET / GROUND / "fleet.json").write_text(json.dumps(record))
    for name in FOLDERS:
        for path in modules.outdated_copies(FLEET / name, {}):
            path.unlink(missing_ok=True)
    assert "lab_law.py is missing: run 'swarm fleet make' to create it" in problems()["a"]
    add(FLEET, "c", "turtlebot3")
    made()
    assert problems() == {}


def test_an_added_robot_gets_the_code_that_the_others_run() -> None:
    made()
    Path("lab_law.py").write_text("an unfinished edit")
    add(FLEET, "c", "turtlebot3")
    assert (FLEET / "c/lab_law.py").read_text() == LAW


@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    "listed", ['{"files": {"../b/start": "0"}}', '{"files": {"/start": "0"}}', "[", '{"files": 1}']
)
def test_a_damaged_list_is_refused_and_deletes_nothing(listed: str) -> None:
    made()
    (FLEET / "a/modules.json").write_text(listed)
    assert "delete it, and run 'swarm fleet make' again" in problems()["a"][0]
    with pytest.raises(InputError, match=r"modules\.json"):
        made()
    assert (FLEET / "b/start").exists()


def test_a_package_that_does_not_fit_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(modules, "MOST_BYTES", 10)
    with pytest.raises(InputError, match="or install it on them"):
        made()
    monkeypatch.setattr(modules, "MOST_BYTES", 10_000)
    Path("facts").mkdir()
    Path("facts/__init__.py").touch()
    Path("lab_lazy.py").write_text("import facts")
    with pytest.raises(InputError, match="uses the name 'facts' itself; rename this package"):
        made()
    assert not FLEET.exists()


def test_robots_on_one_computer_get_the_arguments_of_their_start_scripts(monkeypatch: pytest.MonkeyPatch) -> None:
    made("connection:=cf{number}", "record_folder:=/a b/{robot}", domain=7)
    (FLEET / "b/local").write_text("echo hello; export LAB_SIDE='far end'; set -- connection:=cf231")
    Path("ros2").write_text('#!/bin/sh\nshift 3; printf "\\n%s" "$@"')
    Path("ros2").chmod(0o755)
    monkeypatch.delenv("ROS_DOMAIN_ID", raising=False)
    found = launches(FLEET)
    for name, launch in zip("ab", found, strict=True):
        environment = {"PATH": f"{Path.cwd()}:/usr/bin:/bin", "HOME": str(Path.cwd())}
        said = subprocess.check_output(["sh", FLEET / name / "start"], env=environment, text=True)
        assert dict(line.split(":=") for line in said.splitlines() if ":=" in line) == launch.arguments
    assert [each.arguments["connection"] for each in found] == ["cf1", "cf231"]
    assert [each.variables for each in found] == [{"ROS_DOMAIN_ID": "7"}, {"ROS_DOMAIN_ID": "7", "LAB_SIDE": "far end"}]


def test_robots_on_one_computer_must_exist_and_have_vehicles_of_their_own() -> None:
    with pytest.raises(InputError, match="run 'swarm fleet make WORLD --out fleet'"):
        launches(FLEET)
    made("driver:=crazyflie", "connection:=cf1")
    with pytest.raises(InputError, match="a and b both have connection:=cf1"):
        launches(FLEET)
    assert [each.arguments["robot"] for each in launches(FLEET, ["b"])] == ["b"]
    with pytest.raises(InputError, match="robots has 'c'"):
        launches(FLEET, ["c"])
    for name in "ab":
        (FLEET / name / "local").write_text("set -- connection:= driver:= base:=turtlebot3")
    with pytest.raises(InputError, match="has no command timeout"):
        launches(FLEET)


def test_robots_on_one_computer_share_the_poses_of_all_bodies_but_no_body() -> None:
    made("mocap:=/poses")
    assert len(launches(FLEET)) == 2
    for name in "ab":
        (FLEET / name / "local").write_text("set -- mocap_body:=tb1")
    with pytest.raises(InputError, match="a and b both have mocap_body:=tb1"):
        launches(FLEET)
