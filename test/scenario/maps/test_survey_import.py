"""Import of QGroundControl surveys, of fields in GeoJSON and GML, and of GeoJSON in metres."""

from __future__ import annotations

import json
import math
from pathlib import Path
from typing import Any

import pytest
import shapely

from swarm_consensus.cli.program import main
from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.maps.worlds import imported
from swarm_consensus.scenario.reading.inclusion import with_map
from swarm_consensus.scenario.reading.loading import parse

# latitude and longitude; 0.001 degrees are 68.7 m east and 111.3 m north here
FIELD = [[52.0, 4.0], [52.0, 4.001], [52.001, 4.001], [52.001, 4.0]]
POND = [[52.0004, 4.0004], [52.0004, 4.0006], [52.0006, 4.0006], [52.0006, 4.0004]]
AREA = 68.7 * 111.3
CAMERA = {"AdjustedFootprintSide": 15.7, "AdjustedFootprintFrontal": 11.8, "DistanceToSurface": 50, "DistanceMode": 1}
GRID = {"spacing": 15.7, "altitude": 50, "angle": 30, "relativeAltitude": True}


def plan(item: dict[str, Any], **fence: Any) -> dict[str, Any]:
    items = [{"type": "SimpleItem"}, {"type": "ComplexItem", "complexItemType": "survey", "polygon": FIELD} | item]
    return {"fileType": "Plan", "geoFence": fence, "mission": {"plannedHomePosition": [52, 4, 3], "items": items}}


def version_5(**camera: Any) -> dict[str, Any]:
    return {"angle": 30, "TransectStyleComplexItem": {"CameraCalc": CAMERA | camera}}


def polygon(*rings: list[list[float]], **properties: str) -> dict[str, Any]:
    geometry = {"type": "Polygon", "coordinates": [[corner[::-1] for corner in ring] for ring in rings]}
    return {"type": "Feature", "properties": properties, "geometry": geometry}


def saved(folder: Path, content: Any) -> Path:
    (path := folder / "site.map").write_text(content if isinstance(content, str) else json.dumps(content))
    return path


def world(folder: Path, content: Any, swath: float | None = None) -> tuple[Scenario, str]:
    text, notes = imported(saved(folder, content), 0.1, swath=swath)
    return parse(text, "site"), "\n".join(notes)


@pytest.mark.parametrize("item", [version_5(), {"grid": GRID, "cameraTriggerDistance": 11.8}], ids=["5", "3"])
def test_a_plan_keeps_its_spacing_altitude_angle_and_trigger_distance(tmp_path: Path, item: dict[str, Any]) -> None:
    scenario, notes = world(tmp_path, plan(item))
    survey = scenario.tasks[0].survey
    assert (survey.swath_m, survey.altitude_m, survey.trigger_m) == (15.7, 50, 11.8)
    assert survey.angle_rad == pytest.approx(math.radians(60), abs=1e-4)
    assert shapely.Polygon(survey.polygon_m).area == pytest.approx(AREA, rel=0.002)
    assert (scenario.obstacles, scenario.mission.behaviour) == ([], "tasks")
    assert "mission items (1)" in notes


def test_a_plan_keeps_its_zones_and_drones_fly_to_and_from_the_field_at_its_altitude(tmp_path: Path) -> None:
    scenario, _ = world(tmp_path, plan(version_5(), polygons=[{"inclusion": False, "polygon": POND}]))
    assert ([each.keep_out for each in scenario.obstacles], scenario.robots[0].position_m[2]) == ([True], 50)
    assert (scenario.armed, [each.role for each in scenario.operators]) == (False, ["administrator"])


def at_elevation(home: float, item: dict[str, Any], *others: dict[str, Any]) -> dict[str, Any]:
    content = plan(item, polygons=[{"inclusion": False, "polygon": POND}])
    content["mission"]["plannedHomePosition"][2] = home
    content["mission"]["items"] += others
    return content


def over_terrain(*altitudes: Any, frame: int = 0, mode: int | None = 3) -> dict[str, Any]:
    """Return a survey 30 m above the terrain. Without a mode, it is as version 1 of the item saves it."""
    items = [{"command": 16, "frame": frame, "params": [0, 0, 0, None, 52, 4, each]} for each in altitudes]
    items.append({"command": 206, "frame": 2, "params": [0] * 7})  # the camera's trigger
    camera = {"DistanceToSurface": 30} | ({"DistanceMode": mode} if mode else {"DistanceToSurfaceRelative": True})
    return {"TransectStyleComplexItem": {"CameraCalc": camera, "Items": items, "FollowTerrain": mode is None}}


@pytest.mark.parametrize(
    ("home", "item", "altitude"),
    [
        (1450, version_5(DistanceMode=2, DistanceToSurface=1540), 90),
        (450, {"grid": GRID | {"altitude": 540, "relativeAltitude": False}}, 90),
        (-4, version_5(DistanceMode=2, DistanceToSurface=36), 40),
        (250, over_terrain(279.5, 280.8), 30.8),
        (250, over_terrain(279.5, mode=None), 30),
    ],
)
def test_an_altitude_above_the_sea_is_converted(tmp_path: Path, home: float, item: Any, altitude: float) -> None:
    scenario, notes = world(tmp_path, at_elevation(home, item))
    assert scenario.tasks[0].survey.altitude_m == altitude
    assert f"puts at {home} m" in notes


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        (at_elevation(250, over_terrain(280, 340)), r"terrain following.* \+0.0 to \+60.0 m .* at least 90 m"),
        (at_elevation(250, over_terrain(340, 340, mode=None)), "terrain following.* at least 90 m"),
        (at_elevation(250, over_terrain(240, 280)), "terrain following.* at least 30 m"),
        (at_elevation(250, over_terrain(280, frame=10, mode=4)), "terrain following.* highest ground"),
        (at_elevation(250, over_terrain(280, None)), "terrain following.* highest ground"),
        (at_elevation(250, over_terrain()), "terrain following.* highest ground"),
        (at_elevation(0, over_terrain(30)), "terrain following.* highest ground"),
        (at_elevation(0, version_5(DistanceMode=2)), "50 m above sea level, but plannedHomePosition has no altitude"),
        (at_elevation(250, version_5(DistanceMode=2)), "50 m above sea level, must be .* at 250 m"),
        (at_elevation(250, version_5(DistanceMode=7)), "DistanceMode 7"),
        (at_elevation(3, version_5(), {"complexItemType": "CorridorScan"}), r"items\[2\] is a corridor scan"),
        (at_elevation(3, {"complexItemType": "StructureScan"}), r"items\[1\] is a structure scan"),
        (at_elevation(3, version_5(), {"command": 16}), r"items\[2\] is a waypoint.* exclusion zone"),
    ],
)
def test_a_mission_that_cannot_be_flown_is_refused_but_its_fence_is_a_map(
    tmp_path: Path, content: Any, problem: str
) -> None:
    with pytest.raises(InputError, match=problem):
        world(tmp_path, content)
    sections = with_map({}, "site.map", tmp_path)
    assert [each["keep_out"] for each in sections["obstacles"]] == [True]
    assert "its mission is left out" in sections["included_map"]["notes"][-1]


@pytest.mark.parametrize(
    ("content", "swath", "problem"),
    [
        (plan(version_5(AdjustedFootprintSide="wide")), None, "spacing is 'wide', must be from 0.05 to 1000"),
        (plan({"angle": math.nan}), None, "a survey's angle is"),
        (plan({"complexItemType": "CorridorScan"}), None, "is a corridor scan"),
        (plan({"polygon": 3}), None, "a polygon has 0 corners"),
        (plan({"polygon": [FIELD[index] for index in (0, 2, 1, 3)]}), None, "crosses itself"),
        (polygon(FIELD, building="yes"), 5.0, "has no survey"),
        (polygon(FIELD), 0.1, "must make at most 500"),
        (polygon([[6.8e6, 4.4e5]] * 3) | {"crs": "EPSG:3857"}, None, "export the map in EPSG:4326"),
    ],
)
def test_bad_input_is_refused_with_the_reason(tmp_path: Path, content: Any, swath: float | None, problem: str) -> None:
    with pytest.raises(InputError, match=problem):
        world(tmp_path, content, swath)


def test_the_option_swath_makes_a_survey_of_each_field(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    fields = [polygon(FIELD, POND), polygon([[lat, lon + 0.002] for lat, lon in FIELD])]
    assert (
        main(["import", str(saved(tmp_path, {"type": "FeatureCollection", "features": fields})), "--swath", "9"]) == 0
    )
    scenario = parse(capsys.readouterr().out, "site")
    assert [(each.survey.swath_m, len(each.survey.holes_m)) for each in scenario.tasks] == [(9, 1), (9, 0)]
    (pond,) = scenario.obstacles
    assert not pond.fly_over
    assert shapely.Polygon(pond.polygon_m).covers(shapely.Polygon(scenario.tasks[0].survey.holes_m[0]))


def square(north: float, east: float, side: float) -> list[list[float]]:
    """Return a square whose south-western corner is so many metres from that of the field."""
    corners = [(north, east), (north, east + side), (north + side, east + side), (north + side, east)]
    return [[52 + y / 111_267, 4 + x / 68_678] for y, x in corners]


@pytest.mark.parametrize(
    ("other", "holes"),
    [(square(50, 30, 4), 0), (square(30, 15, 40), 1), (square(50, 60, 12), 0), (square(50, 80, 4), 0)],
    ids=["a tree", "a pond of a fifth of the field", "across the edge", "a tree beside the field"],
)
def test_an_obstacle_stays_one_when_fields_are_surveyed(tmp_path: Path, other: Any, holes: int) -> None:
    content = {"type": "FeatureCollection", "features": [polygon(other), polygon(FIELD)]}
    scenario, notes = world(tmp_path, content, 9.0)
    (task,), (obstacle,) = scenario.tasks, scenario.obstacles
    assert shapely.Polygon(task.survey.polygon_m).area == pytest.approx(AREA, rel=0.002)
    assert (len(task.survey.holes_m), obstacle.fly_over) == (holes, False)
    assert "are obstacles (1)" in notes


def test_a_field_with_many_corners_grows_until_it_fits_a_log_entry(tmp_path: Path) -> None:
    turns = [math.tau * step / 900 for step in range(900)]
    corners = [[52 + 0.004 * math.sin(turn), 4 + 0.004 * math.cos(turn)] for turn in turns]
    scenario, notes = world(tmp_path, polygon(corners), 20.0)
    ellipse = math.pi * 16 * AREA
    assert ellipse < shapely.Polygon(scenario.tasks[0].survey.polygon_m).area < 1.02 * ellipse
    assert "has grown by" in notes
    assert "agreement.message_bytes is 1000" in notes


@pytest.mark.parametrize(
    ("system", "boundary", "tag", "corners"),
    [
        ("EPSG:4258", "outerBoundaryIs", "coordinates", [f"{lon},{lat}" for lat, lon in FIELD]),
        ("urn:ogc:def:crs:EPSG::4258", "exterior", "posList", [f"{lat} {lon}" for lat, lon in FIELD]),
    ],
    ids=["GML 2", "GML 3"],
)
def test_gml_has_its_axis_order(tmp_path: Path, system: str, boundary: str, tag: str, corners: list[str]) -> None:
    listed = f"<g:{tag}>{' '.join(corners)}</g:{tag}>"
    field = f'<g:Polygon srsName="{system}"><g:{boundary}><g:LinearRing>{listed}</g:LinearRing></g:{boundary}>'
    edge = f"<g:LineString>{listed}</g:LineString>"
    scenario, _ = world(tmp_path, f'<parcel xmlns:g="http://www.opengis.net/gml">{field}</g:Polygon>{edge}</parcel>', 9)
    assert (scenario.origin.latitude_deg, scenario.origin.longitude_deg, scenario.obstacles) == (52.0005, 4.0005, [])


def test_a_route_graph_is_read_in_metres_and_its_edges_are_no_walls(tmp_path: Path) -> None:
    nodes = [{"type": "Feature", "geometry": {"type": "Point", "coordinates": at}} for at in ([1, 2], [209, 5])]
    line = {"type": "MultiLineString", "coordinates": [[[1, 2], [209, 5]]]}
    features = [*nodes, {"type": "Feature", "properties": {"startid": 0, "endid": 1}, "geometry": line}]
    crs = {"type": "name", "properties": {"name": "urn:ogc:def:crs:EPSG::3857"}}
    scenario, _ = world(tmp_path, {"type": "FeatureCollection", "crs": crs, "features": features})
    assert shapely.Polygon(scenario.bounds_m).bounds == pytest.approx((-9, -8, 219, 15), abs=0.1)
    assert (scenario.obstacles, scenario.origin, scenario.floor_plan) == ([], None, "")


def lines(*drawn: list[list[float]]) -> dict[str, Any]:
    geometries = [{"type": "LineString", "coordinates": [corner[::-1] for corner in each]} for each in drawn]
    return {"type": "FeatureCollection", "features": [{"type": "Feature", "geometry": each} for each in geometries]}


@pytest.mark.parametrize(
    "end",
    [[FIELD[0]], [[52.00005, 4.0]], [[51.99998, 4.00002], [52.00002, 4.00004]]],
    ids=["closed", "short of its start", "beyond its start"],
)
def test_a_walked_boundary_is_a_field(tmp_path: Path, end: list[list[float]]) -> None:
    scenario, _ = world(tmp_path, lines([*FIELD, *end]), 10)
    assert shapely.Polygon(scenario.tasks[0].survey.polygon_m).area == pytest.approx(AREA, rel=0.02)
    assert not scenario.obstacles


def test_a_closed_line_beside_a_field_stays_a_wall(tmp_path: Path) -> None:
    drawn = lines([*POND, POND[0]])
    drawn["features"].append(polygon(FIELD))
    scenario, _ = world(tmp_path, drawn, 10)
    assert len(scenario.tasks) == 1
    assert scenario.obstacles


def test_an_open_line_is_a_corridor_only_on_request(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = str(saved(tmp_path, lines(FIELD[:3])))
    assert main(["import", path, "--swath", "10"]) == 2
    assert "pass --corridor WIDTH" in capsys.readouterr().err
    assert main(["import", path, "--swath", "10", "--corridor", "30"]) == 0
    survey = parse(capsys.readouterr().out, "site").tasks[0].survey
    assert (survey.width_m, survey.swath_m) == (30, 10)
    assert shapely.LineString(survey.axis_m).length == pytest.approx(68.7 + 111.3, abs=0.2)


@pytest.mark.parametrize(
    ("drawn", "said"), [(lines([*FIELD, FIELD[0]]), "touches itself"), (polygon(FIELD), "no line")]
)
def test_what_cannot_be_a_corridor_is_refused(tmp_path: Path, drawn: dict[str, Any], said: str) -> None:
    with pytest.raises(InputError, match=said):
        imported(saved(tmp_path, drawn), 0.1, corridor=30)


@pytest.mark.parametrize("name", ["no-fly", "obstacle"])
@pytest.mark.parametrize("option", ["swath", "corridor"])
def test_an_unclosed_line_of_a_zone_or_an_obstacle_is_not_surveyed(tmp_path: Path, option: str, name: str) -> None:
    drawn = lines([*FIELD, [52.00005, 4.0]])
    drawn["features"][0]["properties"] = {"name": name}
    with pytest.raises(InputError, match="has no"):
        imported(saved(tmp_path, drawn), 0.1, **{option: 30})


def test_a_crosshatch_becomes_a_second_survey_at_a_right_angle(tmp_path: Path) -> None:
    item = version_5()
    item["TransectStyleComplexItem"]["Refly90Degrees"] = True
    first, second = (task.survey for task in world(tmp_path, plan(item))[0].tasks)
    assert (first.polygon_m, first.swath_m, first.trigger_m) == (second.polygon_m, second.swath_m, second.trigger_m)
    assert [first.angle_rad, second.angle_rad] == pytest.approx([math.radians(60), math.radians(150)], abs=1e-3)
