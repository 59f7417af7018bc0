"""Import of Nav2 maps: robots can enter only the space that the map marks as free."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import shapely
from hypothesis import given
from hypothesis import strategies as st
from hypothesis.extra.numpy import arrays
from PIL import Image

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.maps.occupancy import read_cells
from swarm_consensus.scenario.maps.outlines import grown, shrunk, without_holes
from swarm_consensus.scenario.maps.worlds import imported
from swarm_consensus.scenario.reading.loading import parse

FREE, UNKNOWN, WALL = 254, 205, 0


def _saved(folder: Path, pixels: np.ndarray, **changes: object) -> Path:
    """Save a map as Nav2's map saver does; the first pixel row is the northernmost."""
    Image.fromarray(pixels.astype(np.uint8)).save(folder / "plan.pgm")
    fields = {"image": "plan.pgm", "mode": "trinary", "resolution": 0.05, "origin": [-5.0, -4.0, 0], "negate": 0}
    fields |= {"occupied_thresh": 0.65, "free_thresh": 0.25} | changes
    path = folder / "plan.yaml"
    path.write_text("".join(f"{key}: {value}\n" for key, value in fields.items()))
    return path


def _two_rooms() -> np.ndarray:
    """Draw two 4 m rooms joined by a 1.2 m door, surrounded by unknown space."""
    pixels = np.full((160, 200), UNKNOWN)
    pixels[38:122, 18:182] = WALL
    pixels[40:120, 20:180] = FREE
    pixels[40:120, 99:102] = WALL
    pixels[60:84, 99:102] = FREE
    return pixels


def _world(path: Path, tolerance: float = 0.1) -> Scenario:
    return parse(imported(path, tolerance)[0], "plan")


def _room(world: Scenario) -> shapely.Geometry:
    walls = [shapely.Polygon(wall.polygon_m) for wall in world.obstacles]
    return shapely.Polygon(world.bounds_m).difference(shapely.union_all(walls))


def test_rooms_lie_where_the_plan_has_them(tmp_path: Path) -> None:
    world = _world(_saved(tmp_path, _two_rooms()))
    west, south, east, north = _room(world).bounds
    assert (west, south, east, north) == pytest.approx((-4.0, -2.0, 4.0, 2.0), abs=0.11)
    assert _room(world).area == pytest.approx(8.0 * 4.0, rel=0.06)


def test_a_robot_finds_the_door(tmp_path: Path) -> None:
    world = _world(_saved(tmp_path, _two_rooms()))
    walls = [np.array(wall.polygon_m) for wall in world.obstacles]
    ways = planner_for(walls, np.array(world.bounds_m), 0.38)
    assert 6.0 < ways.distance(np.array([-3.0, -1.0]), np.array([3.0, -1.0])) < 8.0


def test_unknown_pixels_are_solid_even_below_the_free_threshold(tmp_path: Path) -> None:
    pixels = _two_rooms()
    pixels[38:122, 18:20] = UNKNOWN  # an open side
    west = _room(_world(_saved(tmp_path, pixels))).bounds[0]
    assert west >= -4.0


def test_the_yaw_of_the_origin_rotates_the_map(tmp_path: Path) -> None:
    world = _world(_saved(tmp_path, _two_rooms(), origin=[-5.0, -4.0, 1.5708]))
    west, south, east, north = _room(world).bounds
    assert (east - west, north - south) == pytest.approx((4.0, 8.0), abs=0.2)


@pytest.mark.release
@given(arrays(bool, (12, 12), elements=st.booleans()), st.sampled_from([0.05, 0.3]))
def test_simplification_is_conservative(pixels: np.ndarray, tolerance: float) -> None:
    rows, columns = np.nonzero(pixels)
    area = shapely.union_all(shapely.box(columns, rows, columns + 1, rows + 1))
    more, less = grown(area, tolerance), shrunk(area, tolerance)
    assert area.difference(more).area < 1e-9
    assert less.difference(area).area < 1e-9
    assert more.difference(area.buffer(tolerance * 1.5)).area < 1e-9
    parts = list(without_holes(area))
    assert not any(part.interiors for part in parts)
    assert shapely.union_all(parts).symmetric_difference(area).area < 1e-5


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"resolution": 0}, "resolution is 0, must be greater than 0"),
        ({"resolution": "5 cm"}, "resolution is '5 cm', must be a number"),
        ({"image": "other.pgm"}, "image is 'other.pgm', and there is no"),
        ({"image": "plan.yaml"}, "image is 'plan.yaml', which can't be read"),
        ({"origin": [1]}, "origin has 1 numbers, must have 3"),
        ({"negate": "perhaps"}, "negate is 'perhaps', must be true or false"),
        ({"mode": "trinry"}, "mode is 'trinry'"),
        ({"negate": 1}, "its image has no free space"),
    ],
)
def test_invalid_map_is_reported(tmp_path: Path, changes: dict[str, object], words: str) -> None:
    path = _saved(tmp_path, np.full((40, 40), FREE), **changes)
    with pytest.raises(InputError) as caught:
        imported(path, 0.1)
    assert words in str(caught.value)
    assert str(path) in str(caught.value)


@pytest.mark.release
@given(pixels=arrays(bool, (7, 9), elements=st.booleans()))
def test_free_areas_are_exactly_the_free_pixels(tmp_path_factory: pytest.TempPathFactory, pixels: np.ndarray) -> None:
    folder = tmp_path_factory.getbasetemp()
    Image.fromarray(pixels[::-1]).save(folder / "bits.png")
    areas = read_cells({"image": "bits.png", "resolution": 1, "origin": [0, 0, 0]}, folder / "bits.yaml").areas
    rows, columns = np.nonzero(pixels)
    expected = shapely.union_all(shapely.box(columns, rows, columns + 1, rows + 1))
    assert shapely.is_valid(areas).all()
    assert shapely.union_all(areas).symmetric_difference(expected).area == 0.0


@pytest.mark.parametrize("height", [399, 400, 401])  # a strip has 200,000 / 1,000 = 200 rows
def test_an_image_of_several_strips_has_no_seams(tmp_path: Path, height: int) -> None:
    pixels = np.full((height, 1000), FREE)
    pixels[190:200, 10:20] = pixels[200:210, 30:40] = pixels[195:205, 50:60] = WALL
    _saved(tmp_path, pixels)
    (area,) = read_cells({"image": "plan.pgm", "resolution": 1, "origin": [0, 0, 0]}, tmp_path / "plan.yaml").areas
    assert (area.area, len(area.interiors)) == (height * 1000 - 300, 3)


def _grey(pixels: np.ndarray) -> Image.Image:
    return Image.fromarray(pixels.astype(np.uint8))


def _clear(pixels: np.ndarray) -> Image.Image:
    """Draw all that is not free as transparent white."""
    return Image.merge("LA", [_grey(np.full_like(pixels, 255)), _grey(np.where(pixels == FREE, 255, 0))])


@pytest.mark.parametrize(
    ("name", "draw", "keys"),
    [
        ("a.png", lambda p: Image.fromarray((p * 257).astype(np.uint16)), {}),
        ("a.png", lambda p: Image.fromarray((p * 256).astype(np.uint16)), {}),
        ("a.pgm", lambda p: Image.fromarray((p * 257).astype(np.int32)), {}),
        ("a.tif", lambda p: Image.fromarray((p / 255).astype(np.float32)), {}),
        ("a.png", lambda p: Image.fromarray(p == FREE), {}),
        ("a.png", lambda p: _grey(p).convert("P"), {"mode": "TRINARY"}),
        ("a.bmp", lambda p: _grey(p).convert("RGB"), {"negate": "false"}),
        ("a.png", lambda p: _grey(p).convert("RGBA"), {"negate": "'0'", "resolution": "'0.05'"}),
        ("a.png", _clear, {}),
        ("a.png", _clear, {"mode": "Scale"}),
        ("a.png", lambda p: _grey(255 - p), {"negate": "true", "free_thresh": 0.196}),
        ("a.png", lambda p: _grey(np.select([p == FREE, p < UNKNOWN], [0, 100], 255)), {"mode": "RAW", "negate": 1}),
    ],
)
def test_every_encoding_of_a_plan_gives_the_same_world(tmp_path: Path, name: str, draw: Any, keys: Any) -> None:
    pixels = _two_rooms()
    pixels[50:60, 30:40] = UNKNOWN
    pixels[90:100, 130:140] = 60  # a grey wall
    expected = imported(_saved(tmp_path, pixels), 0.1)[0]
    draw(pixels).save(tmp_path / name)
    assert imported(_saved(tmp_path, pixels, image=name, **keys), 0.1)[0] == expected


@pytest.mark.parametrize(
    ("keys", "patch", "words"),
    [
        ({}, (254, 254, 254, 255), ""),
        ({"mode": "scale"}, (128, 128, 128, 0), ""),  # how Nav2 saves unknown space in this mode
        ({"origin": [-5, -4, 0.1]}, (0, 0, 0, 255), "yaw of 0.1 rad.* AMCL .* 1.28 m"),  # the diagonal is 12.8 m
        ({"mode": "raw", "negate": 1}, (0, 0, 0, 255), "negate is ignored in mode raw"),
        ({"free_thresh": 0.7}, (0, 0, 0, 255), "free_thresh exceeds occupied_thresh"),
        ({"mode": "scale"}, (128, 128, 128, 255), "100 pixels have a cost below lethal"),
        ({"mode": "raw"}, (60, 60, 60, 255), "100 pixels have a cost below lethal"),
        ({}, (254, 254, 254, 200), "100 pixels are partly transparent"),
        ({}, (255, 255, 0, 255), "100 pixels are coloured"),  # yellow has the mean 170 and the luminance 226
    ],
)
def test_what_ros_programs_read_differently_is_noted(tmp_path: Path, keys: Any, patch: Any, words: str) -> None:
    pixels = np.where(_two_rooms() == FREE, *((0, 100) if keys.get("mode") == "raw" else (FREE, WALL)))
    image = _grey(pixels).convert("RGBA")
    image.paste(patch, (30, 50, 40, 60))
    image.save(tmp_path / "a.png")
    notes = imported(_saved(tmp_path, pixels, image="a.png", **keys), 0.1)[1]
    notes = [note for note in notes if note.startswith(("a.png", "plan.yaml"))]
    assert len(notes) == bool(words)
    assert re.search(words, "".join(notes))


def test_a_closed_room_is_noted_and_can_be_selected(tmp_path: Path) -> None:
    pixels = _two_rooms()
    pixels[60:84, 99:102] = WALL
    path = _saved(tmp_path, pixels)
    text, notes = imported(path, 0.1)
    assert _room(parse(text, "plan")).bounds[2] < 0.0  # the western room is a pixel wider
    option = re.search(r"--inside (\S+) (\S+) \(16 m²\)", " ".join(notes))
    assert option is not None
    other = parse(imported(path, 0.1, inside=(float(option[1]), float(option[2])))[0], "plan")
    assert _room(other).bounds[0] > 0.0
    with pytest.raises(InputError, match=r"--inside 0 0: is not in the free space .* nearest is at \[-0.05, 0.00\]"):
        imported(path, 0.1, inside=(0.0, 0.0))


@pytest.mark.parametrize("door", [False, True])
def test_rovers_start_in_the_hall_and_not_on_the_paper_around_it(tmp_path: Path, door: bool) -> None:
    pixels = np.full((600, 600), FREE)
    pixels[240:360, 240:360] = WALL
    pixels[242:358, 242 : 362 if door else 358] = FREE
    text, notes = imported(_saved(tmp_path, pixels, origin=[-15, -15, 0]), 0.1)
    spawn = parse(text, "plan").robots[0].spawn
    assert spawn is not None
    assert np.abs(spawn.polygon_m).max() < 3.0
    assert any("outside" in note for note in notes)


def test_a_mask_with_its_own_frame_becomes_a_keep_out_zone(tmp_path: Path) -> None:
    (tmp_path / "mask").mkdir()
    pixels = np.full((20, 20), FREE)
    pixels[:10, :10], pixels[15:, 15:] = WALL, 128
    mask = _saved(tmp_path / "mask", pixels, resolution=0.1, origin=[1, -1, 0], mode="scale")
    text, notes = imported(_saved(tmp_path, _two_rooms()), 0.1, keep_out=[mask])
    (zone,) = (each for each in parse(text, "plan").obstacles if each.keep_out)
    assert shapely.Polygon(zone.polygon_m).bounds == pytest.approx((1.0, 0.0, 2.0, 1.0), abs=0.1)
    assert any("25 pixels are unknown or have a cost below lethal" in note for note in notes)


def test_a_mask_that_only_repeats_the_walls_is_noted(tmp_path: Path) -> None:
    path = _saved(tmp_path, _two_rooms())
    text, notes = imported(path, 0.1, keep_out=[path])
    assert "keep_out" not in text
    assert any("marks no free space" in note for note in notes)


FULL_SCALE = {"mode": "scale", "occupied_thresh": 1.0, "free_thresh": 0.0}  # as in the speed mask of Nav2's depot


def _cells(folder: Path, shades: list[Any], keep_out: bool, **keys: Any) -> list[bool]:
    """Return for each pixel of a row whether it is free in a map, or closed in a mask."""
    Image.fromarray(np.array([shades], np.uint8)).save(folder / "row.png")
    content = {"image": "row.png", "resolution": 1, "origin": [0, 0, 0]} | keys
    marked = shapely.MultiPolygon(read_cells(content, folder / "row.yaml", keep_out=keep_out).areas)
    return shapely.contains_xy(marked, np.arange(len(shades)) + 0.5, 0.5).tolist()


def test_the_thresholds_are_inclusive_as_in_nav2(tmp_path: Path) -> None:
    shades = [0, 1, 2, 254, 255]  # Nav2 rounds their costs to 100, 100, 99, 0 and 0
    assert _cells(tmp_path, shades, True, **FULL_SCALE) == [True, True, False, False, False]
    assert _cells(tmp_path, shades, True, occupied_thresh=1.0) == [True, False, False, False, False]
    assert _cells(tmp_path, shades, False, **FULL_SCALE) == [False, False, False, False, True]


def test_a_colour_is_closed_if_any_version_of_nav2_closes_it(tmp_path: Path) -> None:
    # The darkness by mean and by luminance: violet 0.54 and 0.77, green 0.67 and 0.41, pink 0.16 and 0.29.
    violet, green, pink, white = (100, 0, 255), (0, 255, 0), (255, 130, 255), (255, 255, 255)
    assert _cells(tmp_path, [violet, green, white], True) == [True, True, False]
    assert _cells(tmp_path, [pink, white], False) == [False, True]


def test_a_mask_whose_zones_are_too_light_is_refused(tmp_path: Path) -> None:
    with pytest.raises(InputError, match=r"closes nothing, although 2 pixels .* paint its zones black"):
        _cells(tmp_path, [128, 128, 255], True)
    assert _cells(tmp_path, [255, 255], True) == [False, False]


@pytest.mark.parametrize("is_imported", [False, True])
def test_a_map_with_a_yaw_is_not_deployed(tmp_path: Path, is_imported: bool) -> None:
    path, world = _saved(tmp_path, _two_rooms(), origin=[-5, -4, 0.1]), tmp_path / "site.yaml"
    robots = "robots: [{name: a, vehicle: turtlebot, position_m: [-2, 0]}], mission: {behaviour: wait}"
    own = f"{{file_version: 1, name: site, map: plan.yaml, radio: {{range_m: 40}}, {robots}, duration_s: 9}}"
    world.write_text(imported(path, 0.1)[0] if is_imported else own)
    with pytest.raises(InputError, match=r"plan\.yaml: origin has a yaw of 0\.1 rad, must be 0: AMCL"):
        make(str(world), tmp_path / "fleet", Starting())
    assert not (tmp_path / "fleet").exists()
