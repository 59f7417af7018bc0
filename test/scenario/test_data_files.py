"""``mission.files`` travel with a world to run folders and fleet folders."""

import pickle
import shutil
from pathlib import Path

import pytest

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.check import check
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.ground_station.preflight.checks import settings_digest
from swarm_consensus.run import folder
from swarm_consensus.run.options import Options
from swarm_consensus.run.run_record import load_run
from swarm_consensus.run.settings import variants
from swarm_consensus.scenario import data_files
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.scenario.reading.find import load

WORLD = """
file_version: 1
name: lab
bounds_m: [[-3, -3], [3, 3]]
radio: {range_m: 20}
robots:
  - {name: a, vehicle: turtlebot3, position_m: [-1, 0]}
  - {name: b, vehicle: turtlebot3, position_m: [1, 0]}
mission: {behaviour: consensus, files: [FILES]}
duration_s: 0.2
"""
DATA = "data/waypoints.csv"
FILE = Path("project/lab.yaml")
FLEET = Path("fleet")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    """A world whose folder is not the working directory."""
    monkeypatch.chdir(tmp_path)
    Path("project/data").mkdir(parents=True)
    Path("project", DATA).write_text("1,1")
    name_files(DATA)


def name_files(names):
    FILE.write_text(WORLD.replace("FILES", names))


@pytest.mark.parametrize(
    ("name", "says"),
    [
        ("data/waypoint.csv", "there is no file .*; put it there, .*did you mean 'waypoints.csv'"),
        ("../lab.csv", "within the world file's folder; move the file there"),
        ("/srv/lab.csv", "within the world file's folder; move the file there"),
        ("data", "which is a folder"),
        ("keys/a.pub", "uses the name .keys. itself"),
        ("./world.yaml", "uses the name .world.yaml. itself"),
        ("data/a.key", "secret key"),
    ],
)
def test_a_file_that_cannot_travel_is_refused(name, says):
    name_files(f"{DATA}, {name}")
    with pytest.raises(InputError, match=rf"lab.yaml: mission.files\[1\] is .{name}., .*{says}.* \(line 9\)$"):
        load(FILE)


def test_no_data_file_replaces_a_result_of_a_run():
    name_files(", ".join(folder._FILES))
    with pytest.raises(InputError) as refusal:
        load(FILE)
    assert str(refusal.value).count("uses the name") == len(folder._FILES)


def test_the_command_refuses_files_that_are_too_large(monkeypatch, capsys):
    monkeypatch.setattr(data_files, "MOST_BYTES", 2)
    assert main(["run", str(FILE), "--transport", "memory", "--physics", "kinematic"]) == 2
    assert "mission.files have 0.0 MB, must be at most" in capsys.readouterr().err


def test_the_files_are_not_in_the_fingerprint():
    with_files = load(FILE)
    name_files("")
    assert fingerprint_of(with_files, placed_roster(with_files)) == fingerprint_of(
        load(FILE), placed_roster(load(FILE))
    )


def test_a_scenario_finds_its_files_after_a_pickle_and_a_change():
    scenario = pickle.loads(pickle.dumps(load(FILE)))
    for settings in ({}, {"radio.loss": [0.1]}):
        [(_, varied)] = variants(Options(world=scenario), settings)
        assert data_files.data_files(varied) == {DATA: Path("project", DATA).resolve()}


@pytest.mark.slow
@pytest.mark.usefixtures("unrendered_plots")
def test_a_run_folder_has_the_files_and_opens_without_them():
    sim = sc.Simulation(FILE)
    sim.run()
    sim.save("run")
    shutil.rmtree("project")
    assert Path("run", DATA).read_text() == "1,1"
    assert sc.Simulation("run/world.yaml").run().held
    Path("run", DATA).unlink()
    assert load_run("run").verdict.held


@pytest.mark.slow
def test_fleet_folders_have_the_files_and_the_check_knows_them():
    make(str(FILE), FLEET, Starting(()))
    assert not any(check(FLEET, 0).values())
    assert (FLEET / "a" / DATA).read_text() == "1,1"
    assert settings_digest(load(FLEET / "a/world.yaml")) == settings_digest(load(FLEET / "b/world.yaml"))
    (FLEET / "a" / DATA).write_text("2,2")
    assert settings_digest(load(FLEET / "a/world.yaml")) != settings_digest(load(FLEET / "b/world.yaml"))
    (FLEET / "b" / DATA).unlink()
    Path("project", DATA).write_text("3,3")
    found = check(FLEET, 0)
    assert found["a"][0].startswith(f"{DATA} was changed in this folder")
    assert found["b"][0].startswith(f"{DATA} is missing")
    assert found["ground-station"][0].startswith(f"{DATA} is outdated")
    make(str(FILE), FLEET, Starting(()))
    assert not any(check(FLEET, 0).values())


@pytest.mark.slow
def test_fleet_make_warns_of_an_option_that_names_a_file_without_a_copy():
    FILE.write_text(WORLD.replace("consensus, files: [FILES]", f"'math:sin', options: {{route: {DATA}}}"))
    warning = f"mission.options.route names the file {DATA}, which the robots will lack; list it in mission.files"
    assert f"{FILE}: {warning}" in make(str(FILE), FLEET, Starting(())).warnings
