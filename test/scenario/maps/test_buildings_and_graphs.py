"""Open-RMF's buildings and Nav2's route graphs become walls, places and zones."""

from __future__ import annotations

import json
import math
import re
from contextlib import suppress
from copy import deepcopy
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
from swarm_consensus.scenario.checks.fleet import deployment_warnings
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.maps.worlds import imported
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.inclusion import with_floor_plan, with_map
from swarm_consensus.scenario.reading.loading import dump, parse

# Two rooms of 10 by 10 m, at 0.1 m per pixel: the mean of 0.09 and 0.11. The drawing of `upper` is twice as large,
# turned by a right angle and shifted.
BUILDING = """\
name: house
levels:
  ground:
    vertices:
      - [0, 0, 0, ""]
      - [200, 0, 0, ""]
      - [200, 100, 0, ""]
      - [0, 100, 0, ""]
      - [100, 0, 0, ""]
      - [100, 40, 0, ""]
      - [100, 60, 0, ""]
      - [100, 100, 0, ""]
      - [20, 20, 0, 010, {is_charger: [4, true], is_parking_spot: [4, true]}]
      - [80, 20, 0, "desk: 1", {dock_name: [1, desk]}]
      - [150, 50, 0, store]
      - [180, 50, 0, "", {mutex: [1, nook]}]
    measurements: [[0, 4, {distance: [3, 9]}], [0, 1, {distance: [3, 22]}]]
    fiducials: [[0, 0, a], [200, 0, b]]
    floors: [{vertices: [0, 4, 7, 3]}, {vertices: [4, 1, 2, 7]}]
    walls: [[4, 5, {}], [6, 7, {}]]
    doors: [[5, 6, {name: [1, gate], type: [1, hinged]}]]
    lanes:
      - [8, 9, {speed_limit: [3, 0.2], orientation: [1, forward]}]
      - [10, 11, {bidirectional: [4, true], mutex: [1, nook], speed_limit: [3, 0]}]
      - [9, 8, {graph_idx: [2, 1]}]
    models: [{name: chair}]
  upper:
    elevation: 4
    vertices: [[300, 10, 0, ""], [200, 310, 0, above_store], [100, 410, 0, ""]]
    fiducials: [[300, 10, a], [300, 410, b]]
lifts:
  lift: {x: 180, y: 85, yaw: 0, width: 2, depth: 1, highest_floor: ground}
"""
WORLD = {
    "file_version": 1,
    "name": "site",
    "radio": {"range_m": 30},
    "agreement": {},
    "robots": [{"name": "bot", "vehicle": "turtlebot", "position_m": [3, -8]}],
    "duration_s": 1,
}


def house(folder: Path, old: str = "", new: str = "", keys=None, **own) -> Scenario:
    assert old in BUILDING
    (folder / "house.yaml").write_text(BUILDING.replace(old, new))
    (folder / "site.yaml").write_text(json.dumps(WORLD | {"map": {"file": "house.yaml"} | (keys or {})} | own))
    return load(folder / "site.yaml")


def shape(*entries) -> shapely.Geometry:
    return shapely.union_all([shapely.Polygon(each.polygon_m) for each in entries])


def notes(scenario: Scenario) -> str:
    return "\n".join(scenario.included_map.notes)


def test_a_level_has_its_walls_places_and_rules_in_metres(tmp_path) -> None:
    site = house(tmp_path)
    assert shapely.Polygon(site.bounds_m).equals(shapely.box(0, -10, 20, 0))
    walls = shapely.box(9.95, -4.05, 10.05, 0.05) | shapely.box(9.95, -10.05, 10.05, -5.95)
    solid = shape(*(each for each in site.obstacles if not each.keep_out))
    assert solid.covers(walls)
    assert walls.buffer(0.005).covers(solid)
    assert shape(*site.obstacles).covers(shapely.box(17, -9, 19, -8))  # the lift
    places = [(each.name, each.at_m, each.parking) for each in site.places]
    assert places == [("010", [2, -2], True), ("desk_ 1", [8, -2], False), ("store", [15, -5], False)]
    gate, nook, lane = site.zones
    assert (gate.name, gate.door, nook.name, nook.capacity) == ("gate", True, "nook", 1)
    assert shape(nook).covers(shapely.LineString([(15, -5), (18.4, -5)]))
    assert (lane.name, lane.speed_m_s, lane.direction_rad, shape(lane).bounds) == (
        "lane_8_9",
        0.2,
        0,
        (2, -3.5, 8, -0.5),
    )
    for word in ("further levels, ['upper']", "lifts", "furniture", "'dock_name'", "'orientation'", "set map.graph"):
        assert word in notes(site)


def test_another_level_is_aligned_by_its_fiducials(tmp_path) -> None:
    site = house(tmp_path, keys={"level": "upper"})
    assert ([(each.name, each.at_m) for each in site.places], site.obstacles) == ([("above_store", [15, -5])], [])


def test_another_graph_has_other_lanes(tmp_path) -> None:
    assert house(tmp_path, keys={"graph": 1}).zones[-1].direction_rad == pytest.approx(math.pi, abs=1e-4)


def test_cartesian_coordinates_are_neither_scaled_nor_mirrored(tmp_path) -> None:
    (path := tmp_path / "house.yaml").write_text(BUILDING + "coordinate_system: cartesian_meters")
    site = parse(imported(path, 0.1)[0], "")
    assert (site.places[-1].at_m, site.zones[0].name) == ([150, 50], "gate")


@pytest.mark.parametrize(
    ("kind", "leaves"),  # hinge, closed leaf, and degrees counter-clockwise
    [
        ("hinged]", [(10 - 4j, -2j, -90)]),
        ("hinged], motion_direction: [2, -1], motion_degrees: [3, 135]", [(10 - 4j, -2j, 135)]),
        ("hinged], motion_axis: [1, end]", [(10 - 6j, 2j, -90)]),
        ("double_hinged], right_left_ratio: [3, 3]", [(10 - 4j, -1.5j, -90), (10 - 6j, 0.5j, 90)]),
    ],
)
def test_a_door_covers_its_swing_and_robots_avoid_its_open_leaf(tmp_path, kind, leaves) -> None:
    site, swept = house(tmp_path, "hinged]", kind), []
    for hinge, leaf, degrees in leaves:
        points = [hinge, *(hinge + leaf * np.exp(1j * np.radians(np.linspace(0, degrees))))]
        swept += [(point.real, point.imag) for point in points]
        assert shape(*site.obstacles).covers(shapely.LineString([(hinge.real, hinge.imag), swept[-1]]))
    hull = shapely.MultiPoint(swept).convex_hull
    assert shape(site.zones[0]).covers(hull.buffer(0.015))
    assert hull.buffer(0.15).covers(shape(site.zones[0]))


def test_a_door_that_slides_into_the_wall_covers_only_its_opening(tmp_path) -> None:
    assert shape(house(tmp_path, "hinged", "double_sliding").zones[0]).bounds == (9.98, -6.02, 10.02, -3.98)


def test_doors_that_never_move_are_walls_and_need_no_name(tmp_path) -> None:
    fixed = "{name: [1, 'null'], plugin: [1, none]}"
    site = house(tmp_path, "[[5, 6, {name: [1, gate], type: [1, hinged]}]]", f"[[5, 6, {fixed}], [0, 3, {fixed}]]")
    assert [zone for zone in site.zones if zone.door] == []
    solid = shape(*(each for each in site.obstacles if not each.keep_out))
    assert solid.covers(shapely.box(9.95, -10, 10.05, 0))
    assert "a lane crosses it" not in notes(site)


def test_a_lane_through_a_door_that_never_moves_is_named(tmp_path) -> None:
    site = house(tmp_path, "hinged]}]]\n    lanes:", "hinged], plugin: [1, none]}]]\n    lanes:\n      - [0, 2, {}]")
    assert "levels.ground.doors[0], 'gate', never opens, but a lane crosses it" in notes(site)


@pytest.mark.parametrize(
    ("old", "new", "warning"),
    [
        ("walls:", "unknown:", "the level has no walls"),
        ("models:", "layers: {lidar: {filename: scan.png}}\n    models:", "the layers ['lidar'] are not used"),
    ],
)
def test_a_building_without_walls_or_with_an_unused_layer_gets_a_warning(tmp_path, capsys, old, new, warning) -> None:
    assert house(tmp_path).included_map.warnings == []
    site = house(tmp_path, old, new)
    for found in (progress_warnings(site, "site"), deployment_warnings(site)):
        assert any(f"map: {warning}" in each and "set map.building" in each for each in found)
    assert main(["import", str(tmp_path / "house.yaml")]) == 0
    assert f"swarm: warning: {warning}" in capsys.readouterr().err


def test_without_a_floor_the_example_robots_start_among_the_places(tmp_path) -> None:
    level = {"vertices": [[0, 0], [3, 0], [3, 3], [0, 3], [1, 1, 0, "desk"], [20, 20]]}
    level["walls"] = [[corner, (corner + 1) % 4] for corner in range(4)]
    building = {"coordinate_system": "cartesian_meters", "levels": {"a": level}}
    (path := tmp_path / "b.yaml").write_text(yaml.safe_dump(building))
    (robot,) = parse(imported(path, 0.1)[0], "").robots
    assert robot.position_m == pytest.approx([1.5, 1.5], abs=0.1)


def test_chargers_are_docks_in_a_world_with_a_battery(tmp_path) -> None:
    battery = {"capacity_j": 1e5}
    assert [
        (dock.place, dock.position_m) for dock in house(tmp_path, battery=battery, claims={"lease_s": 30}).docks
    ] == [("010", [2, -2])]
    assert house(tmp_path, battery=battery, docks=[]).docks == house(tmp_path).docks == []
    with pytest.raises(InputError, match="its chargers are docks, which need leases"):
        house(tmp_path, battery=battery)


def test_own_entries_join_those_of_the_map_and_replace_them_by_name(tmp_path) -> None:
    zones = [{"name": "nook", "polygon_m": [[12, -3], [14, -3], [14, -1]], "capacity": 2}]
    site = house(tmp_path, places=[{"name": "store", "at_m": [14, -5]}], zones=zones)
    assert [(each.name, each.at_m[0]) for each in site.places] == [("store", 14), ("010", 2), ("desk_ 1", 8)]
    assert [(each.name, each.capacity) for each in site.zones] == [("nook", 2), ("gate", None), ("lane_8_9", None)]


def test_what_lies_outside_an_own_geofence_is_left_out(tmp_path) -> None:
    site = house(tmp_path, bounds_m=[[0, -10], [12, 0]])
    assert [each.name for each in (*site.zones, *site.places)] == ["gate", "lane_8_9", "010", "desk_ 1"]


def test_a_place_that_no_vehicle_fits_is_left_out_unless_the_world_uses_it(tmp_path) -> None:
    in_wall = "[150, 50, 0, store]", "[100, 90, 0, store]"
    site = house(tmp_path, *in_wall)
    assert len(site.places) == 2
    assert "not imported: the place 'store': at_m is [10, -9], inside an obstacle of the map" in notes(site)
    with pytest.raises(InputError, match=r"map: the place 'store': .* an entry of places with that name replaces it"):
        house(tmp_path, *in_wall, mission={"behaviour": "tasks"}, tasks=[{"name": "t", "stops": [{"place": "store"}]}])
    with pytest.raises(InputError) as refused:
        house(tmp_path, *in_wall, duration_s="long")
    assert len(refused.value.problems) == 1


@pytest.mark.slow
@pytest.mark.release
def test_copies_of_the_world_need_no_map(tmp_path) -> None:
    faster = house(tmp_path, "[3, 0.2]", "[3, 0.3]")
    site = house(tmp_path, battery={"capacity_j": 1e5}, claims={"lease_s": 30})
    assert faster.included_map.digest != site.included_map.digest
    assert main(["fleet", "make", str(tmp_path / "site.yaml"), "--out", str(tmp_path / "fleet")]) == 0
    with Simulation(tmp_path / "site.yaml") as simulation:
        simulation.run()
        simulation.save(tmp_path / "run")
    (tmp_path / "house.yaml").unlink()
    stored = tmp_path / "run" / "world.yaml"
    for copy in (parse(dump(site), ""), load(tmp_path / "fleet" / "bot" / "world.yaml"), load(stored)):
        assert (copy.zones, copy.places, copy.docks) == (site.zones, site.places, site.docks)


def test_a_building_that_release_0_5_0_has_stored_opens_for_robots(tmp_path) -> None:
    """Its map has no warnings, and its door stays a door, whatever the building's file says today."""
    included = {"file": "house.yaml", "digest": "8c1f3a7be0d24956", "obstacles": [0, 0], "notes": ["a note"]}
    door = {"name": "null", "polygon_m": [[5, -6], [5.1, -6], [5.1, -4], [5, -4]], "door": True}
    stored = WORLD | {"bounds_m": [[0, -10], [20, 0]], "included_map": included, "zones": [door]}
    (tmp_path / "world.yaml").write_text(json.dumps(stored))
    (tmp_path / "fleet.json").touch()
    site = load(tmp_path / "world.yaml", moves=True)
    assert (site.zones[0].door, site.included_map.warnings, with_floor_plan(site)[1]) == (True, [], {})


def test_a_zone_may_be_given_in_degrees() -> None:
    corners = [{"latitude_deg": north, "longitude_deg": east} for north, east in ((0, 0), (0, 0.001), (0.001, 0))]
    zones = [{"name": "slow", "polygon_m": corners, "speed_m_s": 0.2}]
    site = parse(json.dumps(WORLD | {"bounds_m": [[0, -10], [9, 9]], "origin": corners[0], "zones": zones}), "")
    assert shape(*site.zones).bounds == pytest.approx((0, 0, 111, 111), abs=0.5)  # a degree is 111 km


@pytest.mark.parametrize(
    ("old", "new", "keys", "message"),
    [
        ("", "", {"level": "roof"}, "map.level is 'roof', must be ground or upper"),
        ("", "", {"graph": 5}, "map.graph is 5, must be 0 or 1"),
        ("", "", {"inside_m": [30, -5]}, "is not on a floor"),
        ("", "", {"keep_out": ["house.yaml"]}, "map.keep_out is for Nav2 maps"),
        ("", "", {"speed_mask": "house.yaml"}, "must be the YAML file of a Nav2 mask"),
        ("", "", {"route_graph": "house.yaml"}, "must be a route graph"),
        ("name: house", "coordinate_system: wgs84", {}, "coordinate_system is 'wgs84', which is not supported"),
        ("measurements", "others", {}, "levels.ground.measurements is missing, so the scale is unknown"),
        ("410, b", "410, c", {"level": "upper"}, "must share two or more names with level 'ground'"),
        ("[4, 5, {}]", "[4, -1, {}]", {}, "walls[0][1] is '-1', must be the index of one of the level's 12 vertices"),
        ("[1, gate]", "[1, 'a:b']", {}, "name[1] is 'a:b', must be a unique name"),
        ("hinged", "revolving", {}, "is 'revolving', must be hinged or"),
        ("[3, 0.2]", "[3, 0.01]", {}, "speed_limit[1] is '0.01', must be a number from 0.05"),
        ("[3, 0.2]", "[3, 0,2]", {}, "must be [type code, value]"),
        ("[150, 50, 0, store]", "[150,5, 50, 0, store]", {}, "vertices[10][4] is 'store', must be a mapping"),
    ],
)
def test_a_building_that_cannot_be_read_is_refused(tmp_path, old, new, keys, message) -> None:
    with pytest.raises(InputError, match=re.escape(message)):
        house(tmp_path, old, new, keys)


def junction(folder: Path, bay: tuple[float, float], spur: dict, mutex_at: int | None = None, more=()) -> dict:
    """Return the zones and notes of a corridor 2 m wide along the x axis, from whose origin a lane leads to a `bay`."""
    vertices = [[*at, 0, "", {}] for at in [(-6, 0), (0, 0), (6, 0), bay, (-7, 1), (7, 1), (7, -6), (-7, -6), (0, 0.9)]]
    if mutex_at is not None:
        vertices[mutex_at][4] = MUTEX
    lanes = [[0, 1, TWO_WAY], [1, 2, TWO_WAY], [1, 3, spur], *more]
    level = {"vertices": vertices, "lanes": lanes, "floors": [{"vertices": [4, 5, 6, 7]}]}
    building = {"coordinate_system": "cartesian_meters", "levels": {"a": level}}
    (folder / "b.yaml").write_text(yaml.safe_dump(json.loads(json.dumps(building))))
    content = with_map({}, "b.yaml", folder)
    zones = [each | {"shape": shapely.Polygon(each["polygon_m"])} for each in content["zones"]]
    return {"zones": zones, "notes": "\n".join(content["included_map"]["notes"])}


TWO_WAY = {"bidirectional": [4, True]}
MUTEX = {"mutex": [1, "bay"]}
CORRIDOR = shapely.LineString([(-6, 0), (6, 0)])


@pytest.mark.parametrize("bay", [(0, -2.1), (0, -1), (2, -3), (-3, -3)])
@pytest.mark.parametrize("spur", [TWO_WAY | MUTEX, TWO_WAY], ids=["lane and vertex", "vertex"])
def test_the_mutex_of_a_bay_leaves_room_in_the_corridor(tmp_path, bay, spur) -> None:
    site = junction(tmp_path, bay, spur, mutex_at=3)
    (zone,) = site["zones"]
    assert zone["shape"].contains(shapely.Point(bay))
    assert zone["shape"].distance(CORRIDOR) > 0.65  # 0.75 m, less the growth that joins the parts of a group
    assert "also closes" not in site["notes"]


def test_a_mutex_at_the_junction_applies_to_the_corridor_too(tmp_path) -> None:
    (zone,) = junction(tmp_path, (0, -3), TWO_WAY | MUTEX, mutex_at=1)["zones"]
    assert zone["shape"].covers(shapely.LineString([(0, 0.4), (0, -3)]))


def test_a_mutex_group_that_crosses_other_lanes_says_so(tmp_path) -> None:
    site = junction(tmp_path, (0, -3), TWO_WAY | MUTEX, more=[[1, 8, TWO_WAY | MUTEX]])
    assert site["zones"][0]["shape"].covers(shapely.LineString([(0, 0.9), (0, -3)]))
    assert "the zone 'bay' also closes lanes that do not lead into it (2)" in site["notes"]


def test_an_oblique_one_way_lane_leaves_the_corridor_two_way_and_keeps_its_limit(tmp_path) -> None:
    one_way, slow = junction(tmp_path, (2, -5), {"speed_limit": [3, 0.2]})["zones"]
    assert (one_way["direction_rad"], slow["speed_m_s"]) == (pytest.approx(math.atan2(-5, 2), abs=1e-3), 0.2)
    assert one_way["shape"].distance(CORRIDOR) > 0.75
    assert one_way["shape"].buffer(0.002).covers(shapely.LineString([(1, -2.5), (2, -5)]))
    assert slow["shape"].buffer(0.002).covers(shapely.LineString([(0, 0), (2, -5)]))
    assert "direction_rad" not in slow


def graph(nodes, edges) -> dict:
    points = [
        {"properties": {"id": n}, "geometry": {"type": "Point", "coordinates": [*at]}} for n, at in enumerate(nodes)
    ]
    lines = [{"properties": {"startid": start, "endid": end} | dict(*more)} for start, end, *more in edges]
    features = [{"type": "Feature"} | each for each in points + lines]
    return {"type": "FeatureCollection", "crs": "EPSG:3857", "features": features}


def hall(folder: Path, nodes, edges, **keys) -> Scenario:
    """Return a hall of 20 by 10 m with a route graph. A shelf runs from x = 2 to 18, between y = -2.5 and -2."""
    pixels = np.full((20, 40), 254, dtype=np.uint8)
    pixels[4, 4:36] = 0
    Image.fromarray(pixels).save(folder / "hall.png")
    (folder / "hall.yaml").write_text("image: hall.png\nresolution: 0.5\norigin: [0, -10, 0]")
    (folder / "graph.geojson").write_text(json.dumps(graph(nodes, edges)))
    given = {"file": "hall.yaml", "route_graph": "graph.geojson"} | keys
    return parse(json.dumps(WORLD | {"map": given}), "", folder=folder)


ROW = [(6, -6), (9, -6), (12, -6)]
OPERATIONS = {"a": {"type": "open_door", "metadata": {"door_id": 54}}, "b": {"type": "beep"}}


def test_two_way_edges_without_rules_give_only_places(tmp_path) -> None:
    site = hall(tmp_path, ROW[:2], [(0, 1), (1, 0)])
    assert ([(each.name, each.at_m) for each in site.places], site.zones) == (
        [("node_0", [6, -6]), ("node_1", [9, -6])],
        [],
    )
    alone = hall(tmp_path, ROW[:2], [(0, 1), (1, 0)], file="graph.geojson", route_graph="")
    assert alone.places == alone.zones == []  # as in released versions, which keeps the fingerprint


def test_a_straight_run_of_one_way_edges_is_one_lane_that_ends_at_the_walls(tmp_path) -> None:
    (lane,) = hall(tmp_path, [(4, -1.3), (8, -1.3), (12, -1.3)], [(0, 1), (1, 2)]).zones
    assert (lane.name, lane.direction_rad) == ("lane_0_2", 0)
    assert shape(lane).bounds == pytest.approx((4, -2, 12, 0), abs=0.1)


@pytest.mark.parametrize("back", [[(15, -5), (5, -5)], [(15, -6), (5, -4.5)], [(12, -6.6), (8, -7)]])
def test_opposed_lanes_divide_their_aisle(tmp_path, back) -> None:
    site = hall(tmp_path, [(5, -6), (15, -6), *back], [(0, 1), (2, 3)])
    east, west = map(shape, sorted(site.zones, key=lambda zone: abs(zone.direction_rad)))
    assert east.intersection(west).area < 0.02 * west.area
    assert east.buffer(0.002).covers(shapely.LineString([(5, -6), (15, -6)]))
    assert west.buffer(0.002).covers(shapely.LineString(back))


@pytest.mark.parametrize(
    ("there", "back", "expected"),
    [
        ({"speed_limit": 60}, {"speed_limit": 40}, (None, 0.4)),
        ({"speed_limit": 0.85}, {}, (None, 0.85)),
        ({"abs_speed_limit": 0.3}, {"speed_limit": 100}, (0.3, None)),
    ],
)
def test_the_lower_limit_of_an_edge_applies_in_both_directions(tmp_path, there, back, expected) -> None:
    edges = [(0, 1, {"metadata": there}), (1, 0, {"metadata": back})]
    for keys in ({}, {"file": "graph.geojson", "route_graph": ""}):
        (lane,) = hall(tmp_path, ROW, edges, **keys).zones
        assert (lane.speed_m_s, lane.speed_share, lane.direction_rad) == (*expected, None)


def test_an_operation_opens_a_door_or_is_named(tmp_path) -> None:
    site = hall(tmp_path, ROW, [(0, 1, {"operations": OPERATIONS, "cost": 3}), (1, 0)])
    assert [(zone.name, zone.door) for zone in site.zones] == [("54", True)]
    assert "the operation 'beep'" in notes(site)
    assert "the costs of edges" in notes(site)


@pytest.mark.parametrize(
    ("nodes", "edges", "message"),
    [
        (ROW, [(0, 7)], "features[3].properties.endid is 7, must be the id of a node"),
        (ROW, [(0, 1, {"metadata": {"speed_limit": 140}})], "speed_limit is 140, must be a number from 0 to 100"),
        ([(1 + n // 2 / 8, -5 - n % 2) for n in range(258)], [(n, n + 1) for n in range(0, 258, 2)], "than 128 zones"),
    ],
)
def test_a_graph_that_cannot_be_obeyed_is_refused(tmp_path, nodes, edges, message) -> None:
    with pytest.raises(InputError, match=re.escape(message)):
        hall(tmp_path, nodes, edges, lane_width_m=0.2)


def paths_in(value, path=()):
    for key in value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ():
        yield (*path, key)
        yield from paths_in(value[key], (*path, key))


@pytest.mark.release
@pytest.mark.parametrize("wrong", [None, "x", 0, -1, 1e6, math.nan, [], [[1]], {"a": 1}], ids=str)
def test_any_wrong_value_is_read_or_refused(tmp_path, wrong) -> None:
    edges = [(0, 1, {"operations": OPERATIONS, "metadata": {"speed_limit": 50}}), (1, 2)]
    for valid, write in ((yaml.safe_load(BUILDING), yaml.safe_dump), (graph(ROW, edges), json.dumps)):
        for *parents, key in paths_in(valid):
            reduce(getitem, parents, content := deepcopy(valid))[key] = wrong
            (tmp_path / "map").write_text(write(content))
            with suppress(InputError):
                given = {"file": "map", "level": "upper" * ("upper" in parents)}
                zones = with_map({}, given, tmp_path).get("zones", [])
                assert all(shapely.Polygon(zone["polygon_m"]).is_valid for zone in zones)
