"""Import of GeoJSON, KML and autopilot geofences into a metric, georeferenced world."""

from __future__ import annotations

import io
import json
import math
import zipfile
from pathlib import Path
from typing import Any

import pytest
import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.maps.worlds import imported, origin_at
from swarm_consensus.scenario.reading.inclusion import with_map
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.utilities.geodesy import GeoPlace, from_origin

SOUTH, WEST, NORTH, EAST = 47.3970, 8.5450, 47.3985, 8.5470
FIELD = [[WEST, SOUTH], [EAST, SOUTH], [EAST, NORTH], [WEST, NORTH], [WEST, SOUTH]]
BARN = [[8.5458, 47.3975], [8.5461, 47.3975], [8.5461, 47.3978], [8.5458, 47.3978], [8.5458, 47.3975]]

SHED = [[lon + 0.0005, lat] for lon, lat in BARN]
IN_BARN, IN_SHED, IN_FIELD = (8.54595, 47.39765), (8.54645, 47.39765), (8.5453, 47.3982)


def _feature(*rings: list[list[float]], **properties: Any) -> dict[str, Any]:
    return {
        "type": "Feature",
        "properties": properties or None,
        "geometry": {"type": "Polygon", "coordinates": list(rings)},
    }


def _plan(**fence: Any) -> dict[str, Any]:
    home = [47.3975, 8.5455, 488.0]
    return {"fileType": "Plan", "geoFence": {"version": 2, **fence}, "mission": {"plannedHomePosition": home}}


def _area(corners: list[list[float]], inclusion: bool = True) -> dict[str, Any]:
    return {"inclusion": inclusion, "version": 1, "polygon": [[lat, lon] for lon, lat in corners[:-1]]}


def _imported(folder: Path, content: Any, name: str = "site.json", **given: Any) -> tuple[Scenario, str]:
    path = folder / name
    text = content if isinstance(content, (str, bytes)) else json.dumps(content)
    path.write_bytes(text if isinstance(text, bytes) else text.encode("utf-8-sig"))
    world, notes = imported(path, 0.1, **given)
    return parse(world, "site"), "\n".join(notes)


def _world(folder: Path, content: Any, **given: Any) -> Scenario:
    return _imported(folder, content, **given)[0]


def _collection(*features: dict[str, Any]) -> dict[str, Any]:
    return {"type": "FeatureCollection", "features": list(features)}


def _at(world: Scenario, place: tuple[float, float]) -> str:
    """Return what the world has at a longitude and latitude."""
    assert world.origin is not None
    origin = GeoPlace(world.origin.latitude_deg, world.origin.longitude_deg, world.origin.altitude_m)
    point = shapely.Point(from_origin(origin, place[1], place[0]))
    if not shapely.Polygon(world.bounds_m).contains(point):
        return "outside"
    for each in world.obstacles:
        if shapely.Polygon(each.polygon_m).intersects(point):
            return "zone" if each.keep_out else f"{each.height_m:g} m" if each.fly_over else "tall"
    return "free"


@pytest.mark.parametrize("split", [True, False], ids=["features", "a hole"])
def test_the_largest_polygon_is_the_fence(tmp_path: Path, split: bool) -> None:
    features = [_feature(BARN), _feature(FIELD)] if split else [_feature(FIELD, BARN)]
    world = _world(tmp_path, {"type": "FeatureCollection", "features": features})
    fence, (barn,) = shapely.Polygon(world.bounds_m), world.obstacles
    high = math.radians(NORTH - SOUTH) * 6_378_000
    wide = math.radians(EAST - WEST) * 6_378_000 * math.cos(math.radians(SOUTH))
    assert fence.area == pytest.approx(high * wide, rel=0.01)
    assert shapely.Polygon(barn.polygon_m).within(fence)
    assert not barn.fly_over  # obstacles of unknown height cannot be overflown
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
        (_plan(polygons=[_area(BARN), _area(SHED)]), "select one with --inside"),
        (_plan(polygons=[_area(BARN), _area(FIELD, False)]), "cover the whole geofence"),
        (_plan(polygons=[{"inclusion": True, "polygon": [1, 2, 3]}]), "a corner is 1"),
        ({"type": "Polygon", "coordinates": [3]}, "the outline of a Polygon is 3, must be a list"),
        ({"type": "Topology"}, "has the type 'Topology'"),
        (_feature([[8.5, 47.4], [9.9, 47.4], [0.0, 0.0]]), "must be within 50 km"),
        ("<gpx/>", "begins with <gpx>, must be KML"),
        ("<kml><Placemark></kml>", "can't be read as XML: mismatched tag: line 1"),
        ('<!DOCTYPE kml [<!ENTITY a "aaaa"><!ENTITY b "&a;&a;">]><kml>&b;</kml>', "has a <!DOCTYPE>"),
        (b"PK and no more", "can't be read as a zip archive"),
        ("47.1 8.5\n47.2 east\n", "a line is '47.2 east', must be at least 2 numbers (line 2)"),
        ("QGC WPL 110\n1 0 3 16 0 0 0 0 47 8 10 1\n", "has no fence items"),
        ("QGC WPL 110\n1 0 3 5002 4 0 0 0 47 8 0 1\n", "a polygon has 1 of its 4 vertices (line 2)"),
        (_plan(polygons=[{"polygon": "here"}]), "geoFence.polygons[0].polygon is 'here'"),
        ("{broken", "can't be read as JSON"),
        ("robots: 3", "must be the YAML file of a Nav2 map, GeoJSON, KML"),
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


@pytest.mark.parametrize("tags", [{"building": "yes"}, {}])
def test_buildings_alone_get_a_fence_around_all(tmp_path: Path, tags: dict[str, str]) -> None:
    world, notes = _imported(tmp_path, _collection(_feature(BARN, height="12 m"), _feature(SHED, **tags)))
    assert [_at(world, place) for place in (IN_BARN, IN_SHED, (8.5462, 47.39765))] == ["12 m", "tall", "free"]
    assert "rectangle 10 m around all shapes" in notes


@pytest.mark.parametrize("inside", [IN_SHED, IN_SHED[::-1], (20.0, 0.0)], ids=["lon lat", "lat lon", "metres"])
def test_inside_selects_a_polygon_as_the_site(tmp_path: Path, inside: tuple[float, float]) -> None:
    world, notes = _imported(tmp_path, {"type": "MultiPolygon", "coordinates": [[BARN], [SHED]]}, inside=inside)
    assert (_at(world, IN_BARN), _at(world, IN_SHED)) == ("outside", "free")
    assert "not imported: shapes outside the geofence (1)" in notes


def test_a_courtyard_stays_free_and_is_noted(tmp_path: Path) -> None:
    world, notes = _imported(tmp_path, _feature(FIELD, BARN, building="school"))
    assert (_at(world, IN_FIELD), _at(world, IN_BARN)) == ("tall", "free")
    assert "cut off from the site" in notes


def test_lines_are_walls_and_all_that_is_left_out_is_noted(tmp_path: Path) -> None:
    wall = {"type": "MultiLineString", "coordinates": [[[8.5453, 47.3980], [8.5453, 47.3984]]]}
    road = {"type": "LineString", "coordinates": [IN_BARN, IN_SHED]}
    content = _collection(
        _feature(FIELD),
        _feature(SHED, name="No-fly zone 1", height=5),
        {"type": "GeometryCollection", "geometries": [wall, {"type": "Point", "coordinates": IN_BARN}]},
        {"type": "Feature", "properties": {"highway": "path"}, "geometry": road},
        {"type": "Feature", "geometry": None},
    )
    world, notes = _imported(tmp_path, content)
    assert [_at(world, place) for place in (IN_FIELD, IN_BARN, IN_SHED)] == ["tall", "free", "zone"]
    for words in ("points (1)", "roads and paths (1)", "without geometry (1)", "lines are walls 0.2 m thick (1)"):
        assert words in notes


def test_an_obstacle_that_crosses_itself_is_filled(tmp_path: Path) -> None:
    bow = [BARN[0], BARN[2], BARN[1], BARN[3], BARN[0]]
    world, notes = _imported(tmp_path, _collection(_feature(FIELD), _feature(bow)))
    assert _at(world, (8.54583, 47.39765)) == _at(world, (8.54607, 47.39765)) == "tall"
    assert "cross themselves are filled (1)" in notes


def test_a_site_may_straddle_the_antimeridian(tmp_path: Path) -> None:
    world = _world(tmp_path, _feature([[179.999, -17], [-179.999, -17], [-179.999, -16.999], [179.999, -16.999]]))
    assert _at(world, (180.0, -16.9995)) == "free"


def test_several_inclusion_zones_intersect(tmp_path: Path) -> None:
    circle = {"circle": {"center": IN_BARN[::-1], "radius": 15.0}, "inclusion": True}
    world, notes = _imported(tmp_path, _plan(polygons=[_area(FIELD), _area(BARN)], circles=[circle]))
    # From the barn's centre: 18 m towards its corner, which is 20 m away; 13 m towards its wall, which is 11 m away.
    places = (IN_BARN, (8.545815, 47.397515), (8.54578, 47.39765))
    assert [_at(world, place) for place in places] == ["free", "outside", "outside"]
    assert "intersection of 3 inclusion zones" in notes


def test_inside_selects_one_of_two_separate_inclusion_zones(tmp_path: Path) -> None:
    plan = _plan(polygons=[_area(BARN), _area(SHED)])
    world, notes = _imported(tmp_path, plan, inside=IN_SHED)
    assert (_at(world, IN_BARN), _at(world, IN_SHED)) == ("outside", "free")
    assert "inclusion zones that do not contain --inside (1)" in notes
    with pytest.raises(InputError, match="is outside the geofence"):
        _world(tmp_path, _plan(polygons=[_area(BARN)]), inside=IN_SHED)


def test_exclusion_zones_alone_get_a_fence_that_includes_home(tmp_path: Path) -> None:
    world = _world(tmp_path, _plan(polygons=[_area(SHED, False)]))
    assert (_at(world, IN_SHED), _at(world, (8.5455, 47.3975))) == ("zone", "free")


def _lines(corners: list[list[float]]) -> str:
    return "".join(f"{lat} {lon}\r\n" for lon, lat in corners)


def _ring(corners: list[list[float]], comma: str = ",") -> str:
    text = "\n\t".join(f"{lon}{comma}{lat}{comma}0" for lon, lat in corners)
    return f"<LinearRing><coordinates>\n\t{text} </coordinates></LinearRing>"


def _kml(*placemarks: str) -> str:
    body = "".join(f"<Placemark>{each}</Placemark>" for each in placemarks)
    return f'<?xml version="1.0"?>\n<kml xmlns="http://www.opengis.net/kml/2.2"><Folder>{body}</Folder></kml>'


def _polygon(corners: list[list[float]], more: str = "") -> str:
    return f"<Polygon>{more}<outerBoundaryIs>{_ring(corners)}</outerBoundaryIs></Polygon>"


def _zipped(text: str) -> bytes:
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("files/legend.kml", "<kml/>")
        archive.writestr("doc.kml", text)
    return data.getvalue()


_OLD = {"version": 1, "polygon": _area(FIELD)["polygon"]}


@pytest.mark.parametrize(
    ("name", "content", "note"),
    [
        ("a.plan", {"fileType": "Plan", "geoFence": _OLD, "mission": {"items": [{}, {}]}}, "mission items (2)"),
        ("a.fence", {"fileType": "GeoFence", **_OLD, "parameters": [{"name": "FENCE_ACTION"}]}, "fence parameters"),
        ("a.fen", "#saved by APM Planner 1.3.80\r\n" + _lines([BARN[0], *FIELD]), "return points (1)"),
        ("a.fen", _lines([BARN[0], *FIELD[:-1]]), "return points (1)"),
        ("a.txt", _lines([BARN[0], *FIELD]).replace(".", ","), "return points (1)"),
        ("a.poly", "#saved by Mission Planner 1.3.80\r\n" + _lines(FIELD), ""),
        ("a.poly", _lines(FIELD[:-1]).replace(" ", ","), ""),
        ("a.kml", _kml(_polygon(FIELD), "<Point><coordinates>8,47</coordinates></Point>"), "points (1)"),
        ("a.kml", _kml(_ring(FIELD, ", ")).encode("utf-16"), ""),
        ("a.kmz", _zipped(_kml(_polygon(FIELD))), "further KML files in the archive (1)"),
    ],
    ids=lambda value: value if isinstance(value, str) and len(value) < 9 else "",
)
def test_every_format_gives_the_same_fence(tmp_path: Path, name: str, content: Any, note: str) -> None:
    zero = origin_at(SOUTH, WEST)
    expected = _world(tmp_path, _feature(FIELD), origin=zero)
    world, notes = _imported(tmp_path, content, name, origin=zero)
    assert (world.bounds_m, world.obstacles) == (expected.bounds_m, [])
    assert note in notes


def test_kml_has_holes_heights_and_zones(tmp_path: Path) -> None:
    field = _polygon(FIELD, f"<innerBoundaryIs>{_ring(BARN)}</innerBoundaryIs>")
    height = '<ExtendedData><Data name="height"><value>7.5</value></Data></ExtendedData>'
    north = [[lon - 0.0006, lat + 0.0005] for lon, lat in BARN]
    text = _kml(field, f"<MultiGeometry>{_polygon(SHED)}</MultiGeometry>{height}", f"<name>NFZ</name>{_polygon(north)}")
    world = _world(tmp_path, text)
    assert [_at(world, place) for place in (IN_BARN, IN_SHED, IN_FIELD)] == ["tall", "7.5 m", "zone"]


def test_a_waypoint_file_gives_the_same_world_as_a_plan(tmp_path: Path) -> None:
    items = [(16, 0, 8.5455, 47.3975, 488.0), *((5001, 4, *corner, 0) for corner in FIELD[:-1])]
    items += [*((5002, 4, *corner, 0) for corner in BARN[:-1] + SHED[:-1]), (5004, 5.0, *IN_FIELD, 0)]
    rows = [(i, 0, 3, command, size, 0, 0, 0, lat, lon, up, 1) for i, (command, size, lon, lat, up) in enumerate(items)]
    text = "QGC WPL 110\r\n" + "".join("\t".join(map(str, row)) + "\r\n" for row in rows)
    tree = {"circle": {"center": IN_FIELD[::-1], "radius": 5.0}, "inclusion": False}
    world = _world(tmp_path, text)
    assert world == _world(
        tmp_path, _plan(polygons=[_area(FIELD), _area(BARN, False), _area(SHED, False)], circles=[tree])
    )
    assert {_at(world, place) for place in (IN_BARN, IN_SHED, IN_FIELD)} == {"zone"}


def test_a_hole_of_a_larger_polygon_stays_an_obstacle_in_the_selected_site(tmp_path: Path) -> None:
    estate = [[8.544, 47.396], [8.548, 47.396], [8.548, 47.399], [8.544, 47.399]]
    world = _world(tmp_path, _collection(_feature(estate, BARN), _feature(FIELD)), inside=IN_FIELD)
    assert (_at(world, IN_BARN), _at(world, IN_SHED)) == ("tall", "free")


def _drawn(kind: str, coordinates: Any, **properties: Any) -> dict[str, Any]:
    return {"type": "Feature", "properties": properties, "geometry": {"type": kind, "coordinates": coordinates}}


def _pin(name: str, more: str = "") -> str:
    return f"<name>{name}</name><Point><coordinates>{IN_BARN[0]},{IN_BARN[1]},0</coordinates></Point>{more}"


def _gml(*members: str, system: str = "EPSG:4326") -> str:
    body = "".join(f"<featureMember><site>{each}</site></featureMember>" for each in members)
    return f'<map xmlns="http://www.opengis.net/gml" srsName="{system}">{body}</map>'


def _line(corners: list[list[float]]) -> str:
    return _ring(corners).replace("LinearRing", "LineString")


def _in_field(feature: dict[str, Any]) -> dict[str, Any]:
    return _collection(_feature(FIELD), feature)


_ACROSS = [[8.5458, 47.39765], [8.5461, 47.39765]]  # through the barn's centre
_RADIUS = '<ExtendedData><Data name="radius"><value>4</value></Data></ExtendedData>'
_FOLDERS = f"<kml><Folder><name>No-fly zones</name><Placemark>{_polygon(BARN)}</Placemark></Folder>"


@pytest.mark.parametrize(
    ("content", "found"),
    [
        (_in_field(_drawn("Point", IN_BARN, radius=4, height=25)), "25 m"),
        (_in_field(_drawn("Point", IN_BARN, radius_m="4 m", name="site_no_fly")), "zone"),
        (_kml(_polygon(FIELD), _pin("Oak", _RADIUS)), "tall"),
        (_in_field(_drawn("LineString", BARN, building="barn", height=6)), "6 m"),
        (_in_field(_drawn("LineString", _ACROSS, route="power")), "tall"),
        (_in_field(_drawn("LineString", _ACROSS, highway="path", name="keep out")), "tall"),
        (_collection(_feature(BARN, height="30 ft")), "tall"),
        (_collection(_feature(BARN, name="Pylon 7")), "tall"),
        (_collection(_feature(BARN)) | {"name": "no_fly_zones"}, "zone"),
        (f"{_FOLDERS}<Folder><Placemark>{_polygon(FIELD)}</Placemark></Folder></kml>", "zone"),
        (_gml(_polygon(FIELD), _line(FIELD[:3]), _line(_ACROSS)), "tall"),
        (_gml(_polygon(FIELD), f"<name>NFZ</name>{_polygon(BARN)}"), "zone"),
        (_in_field(_drawn("Point", IN_BARN, name="Tower Road")), "free"),
        (_in_field(_drawn("Point", [8.55, 47.4], natural="tree")), "free"),
        (_in_field(_drawn("Point", [8.55, 47.4], radius=4)), "free"),
        (_collection(_feature(FIELD)) | {"name": "field and no-fly zones"}, "free"),
    ],
    ids=lambda value: value if len(value) < 9 and isinstance(value, str) else "",
)
def test_an_obstacle_is_kept_however_it_is_drawn(tmp_path: Path, content: Any, found: str) -> None:
    world = _world(tmp_path, content)
    assert (_at(world, IN_BARN), len(world.obstacles)) == (found, found != "free")


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (_in_field(_drawn("Point", IN_BARN, natural="tree")), "'tree' at [47.39765, 8.54595] is an obstacle"),
        (_in_field(_drawn("MultiPoint", [IN_BARN, IN_SHED], height=40)), "each such point (2) the property radius"),
        (_kml(_polygon(FIELD), _pin("No-fly")), "'No-fly' at [47.39765, 8.54595] is an obstacle or a zone"),
        (_in_field(_drawn("Point", IN_BARN, radius="30 ft")), "the property radius, in m"),
        (_kml(_polygon(FIELD), "<Model/>"), "replace the 3D model by a polygon"),
        ("<kml><NetworkLink/></kml>", "copy the linked placemarks"),
        (_gml(_polygon(FIELD), "<Curve/>"), "has a <Curve>"),
        (_gml(_polygon(FIELD, "<interior><LinearRing><pos>8 47</pos></LinearRing></interior>")), "has a <pos>"),
        ("QGC WPL 110\n1 0 3 5005 50 0 0 0 0 0 0 1\n", "the fence command 5005 is not supported"),
    ],
    ids=lambda value: value if len(value) < 50 and isinstance(value, str) else "",
)
def test_what_may_keep_a_vehicle_safe_and_cannot_be_read_is_refused(tmp_path: Path, content: Any, words: str) -> None:
    with pytest.raises(InputError) as caught:
        _world(tmp_path, content)
    assert words in str(caught.value)


def _limited(**values: Any) -> dict[str, Any]:
    return _OLD | {"parameters": [{"compId": 1, "name": name, "value": value} for name, value in values.items()]}


@pytest.mark.parametrize(
    ("values", "band"),
    [
        ({"FENCE_TYPE": 7, "FENCE_ALT_MAX": 100, "FENCE_RADIUS": 300}, (0.3, 100)),  # the field's diagonal is 225 m
        ({"FENCE_TYPE": 4, "FENCE_ALT_MAX": 100, "FENCE_RADIUS": 30}, (0.3, 3)),  # only the polygon is enabled
        ({"GF_MAX_VER_DIST": 2, "GF_MAX_HOR_DIST": 0}, (0.3, 2)),
        ({"FENCE_MINALT": 20, "FENCE_MAXALT": 0}, (20, 23)),
    ],
)
def test_the_altitude_limits_of_a_fence_become_the_band(tmp_path: Path, values: Any, band: Any) -> None:
    assert _world(tmp_path, {"fileType": "GeoFence", **_limited(**values)}).altitude_m == band


def test_a_world_must_keep_to_the_altitude_limits_of_its_map(tmp_path: Path) -> None:
    _world(tmp_path, {"fileType": "GeoFence", **_limited(FENCE_MINALT=2, FENCE_MAXALT=40)})
    assert with_map({"altitude_m": [2, 40]}, "site.json", tmp_path)["altitude_m"] == [2, 40]
    with pytest.raises(InputError, match=r"highest altitude of 40 m, but altitude_m is \[2, 41\]"):
        with_map({"altitude_m": [2, 41]}, "site.json", tmp_path)
    with pytest.raises(InputError, match=r"lowest altitude of 2 m, but altitude_m is \[0.3, 3.0\]"):
        with_map({}, "site.json", tmp_path)


def test_the_radius_of_a_fence_is_a_circle_around_home_or_is_refused(tmp_path: Path) -> None:
    world = _world(tmp_path, _plan(**_limited(FENCE_RADIUS=50)))
    assert (_at(world, IN_BARN), _at(world, IN_SHED)) == ("free", "outside")  # 38 m and 74 m from home
    with pytest.raises(InputError, match="FENCE_RADIUS is 200 m around a home position that the file does not give"):
        _world(tmp_path, {"fileType": "GeoFence", **_limited(FENCE_RADIUS=200)})
    with pytest.raises(InputError, match="FENCE_RADIUS is 'far', must be a number"):
        _world(tmp_path, {"fileType": "GeoFence", **_limited(FENCE_RADIUS="far")})


@pytest.mark.parametrize(
    ("bounds", "zones"),
    [
        ([[-20, -20], [45, 40]], 0),
        ([[-20, -20], [100, 40]], 1),  # the shed is 60 to 83 m east of home
        ([{"latitude_deg": SOUTH, "longitude_deg": WEST}, {"latitude_deg": NORTH, "longitude_deg": EAST}], 1),
        ([[1], "far"], 0),
    ],
)
def test_a_world_with_a_wider_geofence_keeps_the_zones_in_it(tmp_path: Path, bounds: Any, zones: int) -> None:
    (tmp_path / "site.plan").write_text(json.dumps(_plan(polygons=[_area(BARN), _area(SHED, False)])))
    assert len(with_map({"bounds_m": bounds}, "site.plan", tmp_path)["obstacles"]) == zones


def test_points_and_gml_lines_do_not_move_the_origin(tmp_path: Path) -> None:
    field = _world(tmp_path, _feature(FIELD))
    assert _world(tmp_path, _in_field(_drawn("Point", IN_BARN, radius=4, name="NFZ"))).origin == field.origin
    assert _world(tmp_path, _gml(_polygon(FIELD), _line(FIELD[:3]))) == field
