"""A building of Open-RMF is placed on the robots' own Nav2 map, which gives the walls."""

from __future__ import annotations

import cmath
import json
import math
import re
from contextlib import suppress
from functools import reduce
from operator import getitem
from pathlib import Path

import numpy as np
import pytest
import shapely
import yaml
from PIL import Image

from swarm_consensus import Simulation
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.inclusion import with_map

# The truth, in the map's frame, m: two rooms of 6 by 6 m with a door between them, and a cabinet that is not drawn.
CORNERS = [0j, 12 + 0j, 12 + 6j, 6j, 6 + 0j, 6 + 2.2j, 6 + 3.8j, 6 + 6j]
WALLS = [(0, 1), (1, 2), (2, 3), (3, 0), (4, 5), (6, 7)]
PLACES = {"west": 2 + 3j, "east": 10 + 3j}
HOLE = [2 + 0.5j, 3 + 0.5j, 3 + 1.5j, 2 + 1.5j]
CABINET = shapely.box(9, 5, 11, 6)
CELL = 0.1  # m
COLUMNS, ROWS = 140, 80
TOP_LEFT = -1 + 7j
LAYER = {"scale": CELL, "translation_x": 21.5, "translation_y": -4.5, "yaw": -1.2}
DRAWING = 0.02  # m per pixel


def pixel(point: complex) -> complex:
    return ((point - TOP_LEFT) / CELL).conjugate()


def drawn(point: complex) -> complex:
    """Return the pixel of the drawing, by `Transform::forwards` of rmf_traffic_editor at commit 65437ea."""
    at, cos, sin = pixel(point), math.cos(LAYER["yaw"]), math.sin(LAYER["yaw"])
    x = (cos * at.real + sin * at.imag) * LAYER["scale"] + LAYER["translation_x"]
    y = (-sin * at.real + cos * at.imag) * LAYER["scale"] + LAYER["translation_y"]
    return complex(x, y) / DRAWING


def pair(point: complex) -> list[float]:
    return [point.real, point.imag]


def level(to_drawing=drawn) -> dict:
    named = [*((each, "") for each in CORNERS), *((at, name) for name, at in PLACES.items()), *((h, "") for h in HOLE)]

    def features(owner: str, convert) -> list[dict]:
        return [{"id": f"{owner}{n}", "x": convert(CORNERS[n]).real, "y": convert(CORNERS[n]).imag} for n in range(4)]

    return {
        "vertices": [[*pair(to_drawing(at)), 0, name] for at, name in named],
        "measurements": [[0, 1, {"distance": [3, 12]}]],
        "walls": [[*wall] for wall in WALLS],
        "floors": [{"vertices": [0, 1, 2, 3]}],
        "holes": [{"vertices": [10, 11, 12, 13]}],
        "doors": [[5, 6, {"name": [1, "gate"], "type": [1, "double_sliding"]}]],
        "lanes": [[8, 9, {"speed_limit": [3, 0.4], "bidirectional": [4, True]}]],
        "features": features("plan", to_drawing),
        "constraints": [{"ids": [f"plan{n}", f"scan{n}"][:: (-1) ** n]} for n in range(4)],
        "layers": {"lidar": {"filename": "scan.png", "transform": dict(LAYER), "features": features("scan", pixel)}},
    }


def points(shift: complex = 0j, corners=(0, 1, 2, 3)) -> dict:
    """Return reference points. That of the last corner is `shift` m from the truth."""
    robot = [CORNERS[n] + shift * (n == corners[-1]) for n in corners]
    return {"rmf": [pair(DRAWING * drawn(CORNERS[n]).conjugate()) for n in corners], "robot": [*map(pair, robot)]}


def site(folder: Path, drawing: dict, solid=CABINET, system="reference_image", **keys) -> Scenario:
    walls = shapely.MultiLineString([[pair(CORNERS[a]), pair(CORNERS[b])] for a, b in WALLS]).buffer(CELL)
    x, y = np.meshgrid(np.arange(COLUMNS) + 0.5, np.arange(ROWS) + 0.5)
    x, y = TOP_LEFT.real + CELL * x, TOP_LEFT.imag - CELL * y
    cells = np.where(shapely.contains_xy(walls | solid, x, y), 0, 254)
    Image.fromarray(cells.astype(np.uint8)).save(folder / "scan.png")
    (folder / "map.yaml").write_text(f"image: scan.png\nresolution: {CELL}\norigin: [-1, -1, 0]")
    (folder / "rmf.yaml").write_text(yaml.safe_dump({"coordinate_system": system, "levels": {"L1": drawing}}))
    world = {
        "file_version": 1,
        "name": "site",
        "map": {"file": "map.yaml", "building": "rmf.yaml"} | keys,
        "radio": {"range_m": 30},
        "agreement": {},
        "robots": [{"name": "bot", "vehicle": "turtlebot", "position_m": [3, 4]}],
        "duration_s": 0.2,
    }
    (folder / "site.yaml").write_text(json.dumps(world))
    return load(folder / "site.yaml")


def union(entries) -> shapely.Geometry:
    return shapely.union_all([shapely.Polygon(each.polygon_m) for each in entries])


def assert_placed(scenario: Scenario) -> None:
    assert {each.name: complex(*each.at_m) for each in scenario.places} == pytest.approx(PLACES, abs=0.002)


def test_the_map_gives_the_walls_and_the_layer_places_everything_else(tmp_path) -> None:
    scenario = site(tmp_path, level())
    assert_placed(scenario)
    gate, lane = scenario.zones
    assert (gate.name, gate.door) == ("gate", True)
    assert union([gate]).bounds == pytest.approx((5.98, 2.18, 6.02, 3.82), abs=0.002)
    assert (lane.speed_m_s, union([lane]).bounds) == (0.4, pytest.approx((2, 1.5, 10, 4.5), abs=0.002))
    assert union(each for each in scenario.obstacles if not each.keep_out).covers(CABINET)
    hole = union(each for each in scenario.obstacles if each.keep_out)
    assert hole.bounds == pytest.approx((2, 0.5, 3, 1.5), abs=0.01)
    notes = "\n".join(scenario.included_map.notes)
    assert "by the layer 'lidar': turned by 68.8 degrees" in notes  # 1.2 rad
    assert "the residual of 4 points is 0.00 m" in notes
    assert scenario.included_map.warnings == []


def test_the_layer_with_the_maps_image_is_chosen_unless_another_is_named(tmp_path) -> None:
    drawing = level()
    drawing["layers"]["cad"] = {"filename": "cad.png", "transform": LAYER | {"scale": 2 * CELL}}
    assert_placed(site(tmp_path, drawing))
    with pytest.raises(InputError, match=r"with the layer 'cad', 1 m of the building is 0\.5 m on the map"):
        site(tmp_path, drawing, layer="cad")


def test_the_legacy_keys_of_a_layer_give_its_lower_left_corner(tmp_path) -> None:
    corner = DRAWING * drawn(-1 - 1j)
    layer = {"meters_per_pixel": CELL, "rotation": -1.2, "translation_x": -corner.real, "translation_y": corner.imag}
    assert_placed(site(tmp_path, level() | {"layers": {"lidar": layer}}))


def test_a_layer_of_a_cartesian_building_is_not_mirrored(tmp_path) -> None:
    drawing = level(lambda point: (point - TOP_LEFT) * cmath.rect(1.0, -1.2) + complex(21.5, -4.5))
    assert_placed(site(tmp_path, drawing, system="cartesian_meters"))


def test_a_level_that_is_drawn_on_the_map_needs_no_layer(tmp_path) -> None:
    assert_placed(site(tmp_path, level(pixel) | {"layers": {}, "drawing": {"filename": "scan.png"}}))


def test_reference_points_place_a_level_without_a_layer(tmp_path) -> None:
    assert_placed(site(tmp_path, level() | {"layers": {}}, reference_points_m=points()))


def test_doors_and_holes_grow_by_the_residual(tmp_path) -> None:
    scenario = site(tmp_path, level(), reference_points_m=points(0.6 + 0j))
    # A similarity absorbs half of the error of one corner of a rectangle.
    assert "and at most 0.30 m" in "\n".join(scenario.included_map.notes)
    assert union(scenario.zones[:1]).covers(shapely.box(5.98, 2.2, 6.02, 3.8))
    assert union(each for each in scenario.obstacles if each.keep_out).covers(shapely.Polygon(map(pair, HOLE)))


def test_an_open_leaf_hangs_on_the_mapped_wall(tmp_path) -> None:
    drawing = level(lambda point: drawn(point + 0.25j)) | {"constraints": [], "holes": []}
    drawing["doors"][0][2]["type"] = [1, "hinged"]
    leaf = union(each for each in site(tmp_path, drawing).obstacles if each.keep_out)
    assert leaf.centroid.y == pytest.approx(2.3, abs=0.01)  # the end of the mapped wall, not 2.45


def test_a_door_that_never_moves_is_closed_although_the_map_shows_it_open(tmp_path) -> None:
    drawing = level() | {"lanes": []}
    drawing["doors"][0][2]["plugin"] = [1, "none"]
    scenario = site(tmp_path, drawing)
    assert (scenario.zones, union(scenario.obstacles).covers(shapely.LineString([(6, 0), (6, 6)]))) == ([], True)


def test_a_door_that_was_mapped_closed_gets_a_warning(tmp_path) -> None:
    scenario = site(tmp_path, level(), shapely.box(5.9, 2, 6.1, 4), inside_m=[3, 4])
    assert "no passage at the doors ['gate']" in scenario.included_map.warnings[0]


def moved_layer(**changes) -> dict:
    return {"layers": {"lidar": level()["layers"]["lidar"] | {"transform": LAYER | changes}}}


MIRRORED = points() | {"rmf": [[x, -y] for x, y in points()["rmf"]]}
IN_CENTIMETRES = points() | {"rmf": [[100 * x, 100 * y] for x, y in points()["rmf"]]}


@pytest.mark.parametrize(
    ("changes", "keys", "message"),
    [
        ({"layers": {}}, {}, "levels.L1.layers is {}, so the building's place on the map is unknown"),
        ({"layers": {"a": {}, "b": {}}}, {}, "map.layer is missing, must say which layer shows scan.png: a or b"),
        ({}, {"layer": "sonar"}, "map.layer is 'sonar', must be lidar"),
        (moved_layer(translation_x=22.5), {}, "the features of the layer 'lidar' have a residual of 1.00 m"),
        (moved_layer(translation_x=22.5) | {"constraints": []}, {}, "of the lanes are on free cells, must be 85 %"),
        (moved_layer(translation_x=99) | {"constraints": [], "lanes": []}, {}, "'lidar', 0 % of the building's walls"),
        ({"layers": {"a": {"filename": "old.png"}}}, {}, "has 9 by 9 pixels, but the map has 140 by 80"),
        ({}, {"reference_points_m": points(2j)}, "map.reference_points_m has a residual of 1.00 m"),
        ({}, {"reference_points_m": MIRRORED}, "the points fit as a mirror image"),
        ({}, {"reference_points_m": IN_CENTIMETRES}, "1 m of the building is 0.01 m on the map"),
        ({}, {"reference_points_m": points(corners=(0, 4, 1))}, "lie nearly on one line"),
        ({}, {"reference_points_m": points(corners=(0, 2))}, "must have 3 or more of each"),
        ({}, {"reference_points_m": points(), "layer": "lidar"}, "both place the building"),
        ({}, {"building": "map.yaml"}, "must be a building.yaml of Open-RMF"),
        ({}, {"building": "rnf.yaml"}, "map.building is 'rnf.yaml', but there is no file"),
        ({}, {"building": "", "layer": "lidar"}, "map.layer places a building on a Nav2 map"),
        ({}, {"file": "rmf.yaml", "building": "map.yaml"}, "map.building is for Nav2 maps"),
    ],
)
def test_a_building_that_does_not_fit_is_refused(tmp_path, changes, keys, message) -> None:
    Image.new("L", (9, 9)).save(tmp_path / "old.png")
    with pytest.raises(InputError, match=re.escape(message)):
        site(tmp_path, level() | changes, **keys)


@pytest.mark.release
@pytest.mark.parametrize("wrong", [None, "x", 0, 1e6, [[1]], {"a": 1}], ids=str)
def test_any_wrong_value_of_a_layer_is_read_or_refused(tmp_path, wrong) -> None:
    site(tmp_path, level())
    layer = ("layers", "lidar")
    paths = [("layers",), layer, ("features",), ("features", 0), ("constraints",), ("constraints", 0, "ids")]
    paths += [(*layer, key) for key in ("filename", "transform", "features")] + [(*layer, "features", 0, "x")]
    paths += [(*layer, "transform", key) for key in LAYER] + [("doors", 0, 0), ("walls",), ("lanes",), ("floors",)]
    for *parents, key in paths:
        reduce(getitem, parents, drawing := level())[key] = wrong
        (tmp_path / "rmf.yaml").write_text(yaml.safe_dump({"levels": {"L1": drawing}}))
        with suppress(InputError):
            assert with_map({}, {"file": "map.yaml", "building": "rmf.yaml"}, tmp_path)["obstacles"]


def test_the_import_takes_a_building_and_reference_points(tmp_path, capsys) -> None:
    site(tmp_path, level() | {"layers": {}}, reference_points_m=(given := points()))
    command = ["import", str(tmp_path / "map.yaml"), "--building", str(tmp_path / "rmf.yaml")]
    for rmf, robot in zip(given["rmf"], given["robot"], strict=True):
        command += ["--reference-points", *map(str, rmf + robot)]
    assert main([*command, "--out", str(tmp_path / "new.yaml")]) == 0
    assert "the residual of 4 points" in capsys.readouterr().err
    assert_placed(load(tmp_path / "new.yaml"))


@pytest.mark.slow
def test_fleet_folders_and_runs_carry_both_files_and_need_neither(tmp_path) -> None:
    (original := tmp_path / "original").mkdir()
    scenario, building = site(original, level()), (original / "rmf.yaml").read_bytes()
    assert main(["fleet", "make", str(original / "site.yaml"), "--out", str(tmp_path / "fleet")]) == 0
    original.rename(tmp_path / "gone")
    with Simulation(tmp_path / "fleet" / "ground-station" / "world.yaml") as simulation:
        simulation.run()
        simulation.save(tmp_path / "run")
    for folder in (tmp_path / "fleet" / "ground-station", tmp_path / "run"):
        assert (folder / "floor_plan.building.yaml").read_bytes() == building
        assert (folder / "floor_plan.png").is_file()
    for folder in (tmp_path / "fleet" / "bot", tmp_path / "run"):
        copy = load(folder / "world.yaml", moves=True)
        assert (copy.obstacles, copy.zones, copy.places) == (scenario.obstacles, scenario.zones, scenario.places)
