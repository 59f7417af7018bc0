"""Import of GeoJSON files and QGroundControl plans into a metric, georeferenced world."""

from __future__ import annotations

import json
import math
from pathlib import Path
from typing import Any

import pytest
import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.maps.worlds import imported, origin_at
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse

SOUTH, WEST, NORTH, EAST = 47.3970, 8.5450, 47.3985, 8.5470
FIELD = [[WEST, SOUTH], [EAST, SOUTH], [EAST, NORTH], [WEST, NORTH], [WEST, SOUTH]]
BARN = [[8.5458, 47.3975], [8.5461, 47.3975], [8.5461, 47.3978], [8.5458, 47.3978], [8.5458, 47.3975]]


def _feature(*rings: list[list[float]]) -> dict[str, Any]:
    return {"type": "Feature", "properties": None, "geometry": {"type": "Polygon", "coordinates": list(rings)}}


def _plan(**fence: Any) -> dict[str, Any]:
    home = [47.3975, 8.5455, 488.0]
    return {"fileType": "Plan", "geoFence": {"version": 2, **fence}, "mission": {"plannedHomePosition": home}}


def _area(corners: list[list[float]], inclusion: bool = True) -> dict[str, Any]:
    return {"inclusion": inclusion, "version": 1, "polygon": [[lat, lon] for lon, lat in corners[:-1]]}


def _world(folder: Path, content: Any, **given: Any) -> Scenario:
    path = folder / "site.json"
    path.write_text(content if isinstance(content, str) else json.dumps(content), encoding="utf-8-sig")
    return parse(imported(path, 0.1, **given)[0], "site")


@pytest.mark.parametrize("split", [True, False], ids=["features", "a hole"])
def test_the_largest_polygon_is_the_fence(tmp_path: Path, split: bool) -> None:
    features = [_feature(BARN), _feature(FIELD)] if split else [_feature(FIELD, BARN)]
    world = _world(tmp_path, {"type": "FeatureCollection", "features": features})
    fence, (barn,) = shapely.Polygon(world.bounds_m), world.obstacles
    high = math.radians(NORTH - SOUTH) * 6_378_000
    wide = math.radians(EAST - WEST) * 6_378_000 * math.cos(math.radians(SOUTH))
    assert fence.area == pytest.approx(high * wide, rel=0.01)
    assert shapely.Polygon(barn.polygon_m).within(fence)
    assert barn.height_m >= world.altitude_m[1]  # obstacles of unknown height cannot be overflown
    assert world.origin is not None
    assert world.origin.latitude_deg == pytest.approx(0.5 * (SOUTH + NORTH), abs=5e-4)


def test_the_home_position_of_a_plan_is_the_origin(tmp_path: Path) -> None:
    tree = {"circle": {"center": [47.3980, 8.5465], "radius": 5.0}, "inclusion": False, "version": 1}
    world = _world(tmp_path, _plan(polygons=[_area(FIELD), _area(BARN, False)], circles=[tree]))
    assert world.origin == parse_origin(47.3975, 8.5455, 488.0)
    assert len(world.obstacles) == 2
    areas = sorted(shapely.Polygon(each.polygon_m).area for each in world.obstacles)
    assert math.pi * 25.0 <= areas[0] < 1.1 * math.pi * 25.0


def parse_origin(latitude: float, longitude: float, altitude: float) -> object:
    found = origin_at(latitude, longitude)
    return type(found)(latitude_deg=latitude, longitude_deg=longitude, altitude_m=altitude)


def test_two_maps_of_a_site_can_share_an_origin(tmp_path: Path) -> None:
    zero = origin_at(47.3970, 8.5450)
    world = _world(tmp_path, _feature(FIELD), origin=zero)
    assert world.origin == zero
    assert min(x for x, _ in world.bounds_m) == pytest.approx(0.0, abs=0.2)


@pytest.mark.parametrize(
    ("content", "words"),
    [
        ({"type": "Point", "coordinates": [8.5, 47.4]}, "has no Polygon"),
        (_feature([[500100, 4649700], [500200, 4649700], [500200, 4649800]]), "export the map in EPSG:4326"),
        (_feature([[8.5, 47.4], [8.6, 47.4]]), "has 2 corners"),
        (_feature([[8.5, 47.4], [8.6, 47.5], [8.6, 47.4], [8.5, 47.5]]), "crosses itself"),
        (_plan(), "geoFence is missing or empty"),
        (_plan(polygons=[_area(BARN, False)]), "0 inclusion zones, must have 1"),
        (_plan(polygons=[{"polygon": "here"}]), "geoFence.polygons[0].polygon is 'here'"),
        ("{broken", "can't be read as JSON"),
        ("robots: 3", "must be the YAML file of a Nav2 map, a GeoJSON file, or a QGroundControl plan"),
        ([1, 2], "must be the YAML file"),
    ],
)
def test_invalid_map_is_reported(tmp_path: Path, content: Any, words: str) -> None:
    with pytest.raises(InputError) as caught:
        _world(tmp_path, content)
    assert words in str(caught.value)


def test_latitude_out_of_range_is_rejected() -> None:
    with pytest.raises(InputError, match=r"latitude_deg is 138\.5, must be at most 90"):
        origin_at(138.5, -34.9)
