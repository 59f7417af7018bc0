"""Import of Nav2 maps: robots can enter only the space that the map marks as free."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest
import shapely
from hypothesis import given
from hypothesis import strategies as st
from hypothesis.extra.numpy import arrays
from PIL import Image

from swarm_consensus.errors import InputError
from swarm_consensus.maps.outlines import grown, shrunk, without_holes
from swarm_consensus.maps.worlds import imported
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.scenario import Scenario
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
        ({"mode": "trinry"}, "mode is 'trinry'"),
        ({"negate": 1}, "plan.pgm has no free space"),
    ],
)
def test_invalid_map_is_reported(tmp_path: Path, changes: dict[str, object], words: str) -> None:
    path = _saved(tmp_path, np.full((40, 40), FREE), **changes)
    with pytest.raises(InputError) as caught:
        imported(path, 0.1)
    assert words in str(caught.value)
    assert str(path) in str(caught.value)
