"""A stored world opens although a later release refuses it, and robots start in it only if no guarantee is at stake."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.flight_record.reader import FlightSession
from swarm_consensus.ground_station.fleet.changes import add, note_retired
from swarm_consensus.ground_station.fleet.check import check
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.scenario import checks
from swarm_consensus.scenario.reading.find import load

ROVERS = [{"name": name, "vehicle": "rover", "position_m": [x, 0]} for name, x in (("ada", 0), ("bo", 2))]
WALL = {"polygon_m": [[4, 4], [6, 4], [6, 6], [4, 6]]}


@pytest.fixture
def old_run(tmp_path: Path) -> Path:
    """A run of release 0.4.0 in which a rover's stop has a third number."""
    shutil.unpack_archive(Path(__file__).parents[1] / "data/run_of_0_4_0.zip", tmp_path / "run")
    return tmp_path / "run"


@pytest.fixture
def fleet(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr("os.fsync", lambda _: None)
    world = small_world(description=str(tmp_path), robots=ROVERS, control={"starts": "anywhere"})
    (tmp_path / "site.yaml").write_text(json.dumps(world))
    return make(str(tmp_path / "site.yaml"), tmp_path / "fleet", Starting()).folder


@pytest.fixture
def refuse(monkeypatch: pytest.MonkeyPatch):
    """Add a check as a later release would, without a thought for stored worlds."""
    return lambda find: monkeypatch.setitem(checks._STAGES[0], find, True)


def stored(folder: Path, **changes) -> Path:
    (folder / "verdict.json").touch()
    (folder / "world.yaml").write_text(json.dumps(small_world(robots=ROVERS) | changes))
    return folder / "world.yaml"


def test_run_with_a_third_number_opens_with_one_warning(old_run, capsys, caplog):
    assert main(["task", "list", str(old_run), "--json"]) == 0
    assert [row["state"] for row in json.loads(capsys.readouterr().out)] == ["done"]
    assert sc.load_run(old_run).verdict.held
    (warning,) = caplog.messages
    assert "tasks[0].stops[0].at_m is [0.5, 0.0, 1.57], but a rover has no altitude" in warning


def test_robot_does_the_stored_task_that_is_refused_as_new_input(old_run, tmp_path):
    assert sc.Simulation(old_run / "world.yaml", physics="kinematic").run().held  # it expects the task to be done
    with pytest.raises(InputError, match="a rover has no altitude"):
        load(shutil.copy(old_run / "world.yaml", tmp_path))


def test_fleet_runs_and_grows_despite_a_later_refusal_of_its_mission(fleet, refuse, caplog):
    refuse(lambda _: ["mission.behaviour is out of fashion"])
    assert load(fleet / "ada/world.yaml", judged=False).mission.behaviour == "rendezvous"
    assert "mission.behaviour is out of fashion" in caplog.text
    add(fleet, "cy", "rover")
    make(str(fleet / "ground-station/world.yaml"), fleet, Starting())
    assert check(fleet, 0) == {"ada": [], "bo": [], "cy": [], "ground-station": []}
    with pytest.raises(InputError, match="out of fashion"):
        make(str(fleet.parent / "site.yaml"), fleet, Starting())


def test_added_robot_is_new_input(fleet, refuse):
    refuse(lambda world: ["mission has too many robots"] * (len(world.robots) > 2))
    with pytest.raises(InputError, match="with cy added: mission has too many robots"):
        add(fleet, "cy", "rover")


@pytest.mark.parametrize("key", ["radio.range_m", "a_key_of_a_later_release"])
def test_later_refusal_of_another_key_lets_everything_open_and_nothing_move(fleet, refuse, caplog, key):
    refuse(lambda _: [f"{key} is unsafe"])
    world = fleet / "ada/world.yaml"
    header = SimpleNamespace(world=world.read_text(), software={}, signed=False)
    assert load(world).robots == FlightSession(header, (world,)).scenario().robots
    assert "no robot starts in this world" in caplog.text
    note_retired(fleet, "bo")
    assert "is unsafe" in check(fleet, 0)["ada"][0]
    for move in (lambda: load(world, judged=False), lambda: sc.Simulation(world), lambda: add(fleet, "cy", "rover")):
        with pytest.raises(InputError, match=f"{key} is unsafe"):
            move()


def test_harmless_problem_hides_no_unsafe_one(tmp_path, refuse, monkeypatch):
    refuse(lambda _: ["mission is out of fashion"] * 200)  # more than are ever listed
    monkeypatch.setitem(checks._STAGES[-1], lambda world: [f"radio is unsafe for {world.mission.behaviour}"], True)
    with pytest.raises(InputError, match="radio is unsafe for rendezvous"):
        load(stored(tmp_path), judged=False)


def test_parking_area_without_room_does_not_ground_a_stored_fleet(tmp_path, caplog):
    world = stored(tmp_path, control={"starts": "anywhere"}, obstacles=[WALL], parking_m=[WALL["polygon_m"]])
    assert load(world, judged=False).parking_m
    assert "parking_m[0] has no place" in caplog.text


@pytest.mark.parametrize(
    ("damage", "words"),
    [
        ({"duration_s": "long"}, "duration_s is 'long'"),
        ({"bounds_m": [[0], [1]]}, "bounds_m has a corner"),
        ({"mission": {"behaviour": "follow", "leader": "nobody"}}, "mission.leader is 'nobody'"),
        ({"mission": {"behaviour": "missing_module:law"}}, "there is no module"),
    ],
)
def test_damaged_world_is_refused_with_its_problems(tmp_path, damage, words):
    with pytest.raises(InputError, match=words):
        load(stored(tmp_path, **damage))
