"""The key ``map``: its geometry, its messages, and the copies of a world that must open without the map file."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import pytest
import yaml
from PIL import Image
from robot.yard_rig import Yard

from swarm_consensus import Simulation
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.console.background import Background
from swarm_consensus.ground_station.fleet.administrator import with_administrator
from swarm_consensus.ground_station.preflight.checks import settings_digest
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.maps.worlds import imported
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.reading.refit import with_robots, with_vehicle

MAPS = Path(__file__).parents[3] / "examples" / "maps"
ROBOTS = [{"name": f"r{i}", "vehicle": "rover", "position_m": [1, 1 + 2 * i]} for i in range(2)]
WORLD = {"file_version": 1, "name": "stock", "map": "maps/stockroom.yaml", "radio": {"range_m": 30}, "robots": ROBOTS}
BOX = {"polygon_m": [[7.5, 0], [8, 0], [8, 1], [7.5, 1]]}
SHELF = [5, 1.4]  # a point inside one


@pytest.fixture
def site(tmp_path: Path) -> Path:
    shutil.copytree(MAPS, tmp_path / "site" / "maps")
    return tmp_path / "site"


def written(site: Path, **changes: Any) -> Path:
    (site / "world.yaml").write_text(yaml.safe_dump(WORLD | {"duration_s": 1} | changes, sort_keys=False))
    return site / "world.yaml"


def refusal(site: Path, **changes: Any) -> list[str]:
    with pytest.raises(InputError) as raised:
        load(written(site, **changes))
    return [problem.partition("world.yaml: ")[2] for problem in raised.value.problems]


def add_pallet(site: Path) -> None:
    image = Image.open(site / "maps" / "stockroom.png").copy()
    image.paste(0, (200, 130, 210, 140))
    image.save(site / "maps" / "stockroom.png")


def compared(scenario: Scenario) -> tuple[bytes, str]:
    """Return what preflight and the console compare with the robots."""
    return fingerprint_of(scenario, place(scenario, np.random.default_rng(0))).digest, settings_digest(scenario)


def test_a_map_gives_what_the_import_gives_and_the_worlds_own_keys_come_first(site: Path) -> None:
    usual = parse(imported(site / "maps" / "stockroom.yaml", 0.1)[0], "")
    world = load(written(site))
    assert (world.bounds_m, world.obstacles, world.floor_plan) == (usual.bounds_m, usual.obstacles, usual.floor_plan)
    own = load(written(site, obstacles=[BOX], bounds_m=[[0, 0], [9, 6]]))
    assert (own.obstacles[0].polygon_m, own.obstacles[1:]) == (BOX["polygon_m"], usual.obstacles)
    assert own.bounds_m == [[0, 0], [9, 6]]
    assert parse(dump(own), "") == own


def test_an_unknown_map_leaves_zones_and_the_worlds_own_obstacles_known(site: Path) -> None:
    mask = Image.new("L", (260, 180), 255)
    mask.paste(0, (200, 130, 210, 140))
    mask.save(site / "mask.png")
    (site / "mask.yaml").write_text((MAPS / "stockroom.yaml").read_text().replace("stockroom", "mask"))
    given = {"file": WORLD["map"], "known": False, "keep_out": ["mask.yaml"]}
    own, *walls, zone = load(written(site, map=given, obstacles=[BOX])).obstacles
    assert own.known
    assert zone.known
    assert zone.keep_out
    assert {wall.known for wall in walls} == {False}


def test_a_map_in_degrees_gives_the_origin_unless_the_world_has_one(site: Path) -> None:
    ring = [[4.0, 52.0], [4.002, 52.0], [4.002, 52.002], [4.0, 52.002], [4.0, 52.0]]
    (site / "field.json").write_text(json.dumps({"type": "Polygon", "coordinates": [ring]}))
    robots = [{"name": "r", "vehicle": "rover", "position_m": {"latitude_deg": 52.001, "longitude_deg": 4.001}}]
    centred = load(written(site, map="field.json", robots=robots))
    assert centred.origin is not None
    assert centred.origin.latitude_deg == pytest.approx(52.001, abs=3e-4)
    corner = load(written(site, map="field.json", robots=robots, origin={"latitude_deg": 52, "longitude_deg": 4}))
    assert np.min(corner.bounds_m, axis=0) == pytest.approx([0, 0], abs=0.11)  # the tolerance
    assert len(refusal(site, map="gone.json", robots=robots)) == 1  # nothing about the origin or the bounds


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ("maps/stokroom.yaml", "give its path relative to the world file; did you mean 'stockroom.yaml'? (line 3)"),
        ("maps", "map.file is 'maps', but there is no file"),
        ("a\0b", "there is no file"),
        ("maps/stockroom.png", "for a map image, pass its YAML file"),
        ("world.yaml", "must be the YAML file of a Nav2 map, GeoJSON"),
        (["a"], "map.file is ['a'], must be text"),
        ({"file": WORLD["map"], "inside_m": SHELF}, "map.inside_m: [5, 1.4]: is not in the free space of"),
        ({"file": WORLD["map"], "tolerance_m": 50}, "no free space wider than map.tolerance_m, 50 m"),
        ({"file": WORLD["map"], "keep_out": ["mask.yaml"]}, "map.keep_out[0] is 'mask.yaml', but there is no file"),
        ({"file": WORLD["map"], "knwon": False}, "map.knwon is not a known key; did you mean 'known'?"),
    ],
)
def test_a_bad_map_is_one_problem_that_hides_no_other(site: Path, given: Any, words: str) -> None:
    found, other = refusal(site, map=given, duration_s=-1)
    assert words in found
    assert "--" not in found
    assert other.startswith("duration_s is -1")


def test_a_missing_image_is_named(site: Path) -> None:
    (site / "maps" / "stockroom.png").unlink()
    (found,) = refusal(site)
    assert f"there is no {site / 'maps' / 'stockroom.png'}; put it there" in found


def test_messages_name_the_map_and_count_obstacles_as_the_file_does(site: Path) -> None:
    robots = [ROBOTS[0] | {"position_m": SHELF}, ROBOTS[1] | {"position_m": [7.7, 0.5]}]
    first, second = refusal(site, robots=robots, obstacles=[BOX])
    assert "'r0' starts inside an obstacle of the map maps/stockroom.yaml;" in first
    assert "'r1' starts inside obstacles[0];" in second


def test_a_copy_refuses_a_second_map(site: Path) -> None:
    with pytest.raises(InputError, match="already includes one"):
        parse(dump(load(written(site))) + "map: maps/stockroom.yaml\n", "copy", folder=site)


def test_other_robots_leave_the_site_as_it_is(site: Path) -> None:
    spawn = {"polygon_m": [[-0.5, 0], [2, 0], [2, 6], [-0.5, 6]], "spacing_m": 1}
    world = load(written(site, robots=[{"group": "r", "vehicle": "rover", "count": 2, "spawn": spawn}]))
    assert with_robots(world, 3).obstacles == with_vehicle(world, "jackal").scenario.obstacles == world.obstacles
    with pytest.raises(InputError, match="--vehicle is outdoor_rover, but then"):
        with_vehicle(load(written(site)), "outdoor_rover")


@pytest.mark.slow
def test_robots_with_different_maps_stay_and_name_the_map(site: Path) -> None:
    path, yard = written(site, mission={"behaviour": "go_to", "goals_m": {"r0": [1, -0.4], "r1": [1, 6]}}), Yard()
    (first,) = yard.start(msgspec.to_builtins(load(path)), "r0")
    add_pallet(site)
    yard.start(msgspec.to_builtins(load(path)), "r1")
    assert max(yard.travel(2).values()) < 0.101  # a rover backs up by its look-ahead
    assert "the world file of r1 differs in map" in first.status.mode


@pytest.mark.release
def test_a_fleet_carries_its_map_and_notices_a_change(site: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path, fleet = written(site), site.parent / "fleet"
    make = ["fleet", "make", str(path), "--out", str(fleet)]
    assert main(make) == main(make) == 0
    assert "has changed" not in capsys.readouterr().err
    (site / "maps").rename(site / "moved")
    written(site, map="moved/stockroom.yaml")
    assert compared(with_administrator(load(path))) == compared(load(fleet / "r0" / "world.yaml"))
    (site / "moved").rename(site / "maps")
    add_pallet(site)
    assert compared(with_administrator(load(written(site))))[0] != compared(load(fleet / "r0" / "world.yaml"))[0]
    assert main(make) == 0
    assert "the map maps/stockroom.yaml has changed: stop all robots" in capsys.readouterr().err
    wanted = compared(with_administrator(load(path)))
    shutil.rmtree(site)
    assert compared(load(fleet / "r0" / "world.yaml")) == wanted
    background = Background(load(fleet / "ground-station" / "world.yaml"))
    assert background.describe()["floor"]
    assert not background.notes


@pytest.mark.slow
def test_a_run_of_a_dictionary_opens_without_its_map(site: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("swarm_consensus.run.run_record.write_report", lambda *_: None)  # plotting takes seconds
    monkeypatch.chdir(site)
    walls, folder = load(written(site)).obstacles, site.parent / "run"
    with Simulation(WORLD | {"duration_s": 0.2}) as simulation:
        simulation.run()
        simulation.save(folder)
    shutil.rmtree(site / "maps")
    stored = load(folder / "world.yaml")
    assert stored.obstacles == walls
    assert Background(stored).describe()["floor"]
