"""Read one level of Open-RMF's building.yaml. Its walls are exact, so they are not simplified."""

from __future__ import annotations

import math
from collections.abc import Iterator
from functools import cache, partial

import shapely
from shapely import affinity

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import MapFile, NamedPlace, ZoneSpec
from swarm_consensus.scenario.checks.places import LONGEST_NAME
from swarm_consensus.scenario.maps.building_doors import door_shapes
from swarm_consensus.scenario.maps.building_levels import BuildingLevel, level_name, parameter
from swarm_consensus.scenario.maps.entries import MapEntry
from swarm_consensus.scenario.maps.limits import SHAPES, at_most
from swarm_consensus.scenario.maps.outlines import GRID, Barrier, Outline, chosen, corners_of, cut_off, polygons_of
from swarm_consensus.scenario.maps.traffic import SLOWEST, ExclusiveArea, MapLane, MapTraffic, UniqueNames
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.vehicles import FASTEST

_HALF_WALL = 0.05  # m, on each side of a wall's line and beyond its ends
_SHAFT = 0.2  # m around a lift's cabin, for its gap and its doors
_AROUND = 2.0  # m, between the vertices and the geofence of a level without floors
_USED = ("is_charger", "is_parking_spot", "mutex", "bidirectional", "speed_limit", "graph_idx")
_UNSUPPORTED = {
    "models": "not supported: furniture and other models; add them to obstacles, or give the robots scanners",
    "human_lanes": "not imported: lanes of simulated people",
}


def building_site(building: MapEntry, spec: MapFile, traffic: MapTraffic) -> Outline:
    """Return the site of a level, and add its places, doors and lanes to `traffic`; else raise `InputError`."""
    name = level_name(building, MapEntry(spec.level, building.path, "--level"))
    level, notes = BuildingLevel(building, name), list[str]()
    count = sum(len(level.entry[key].members()) for key in ("walls", "doors", "lanes", "floors", "holes"))
    at_most(count + len(building["lifts"].by_name()), SHAPES, "shapes", building.path)
    if others := [each for each in building["levels"].by_name() if each != name]:
        notes.append(
            f"not supported: further levels, {spell(others)}; to use one instead of {spell(name)}, pass --level"
        )
    lines = [shapely.LineString(level.ends(wall)) for wall in level.entry["walls"].members()]
    walls = shapely.union_all([line.buffer(_HALF_WALL + 2.0 * GRID, cap_style="square") for line in lines])
    shafts = list(_shafts(building, level))
    traffic.counts["not supported: lifts; robots keep out of their shafts"] += len(shafts)
    traffic.counts.update({note: len(level.entry[key].members()) for key, note in _UNSUPPORTED.items()})
    leaves = _add_doors(level, walls, traffic)
    _add_vertices(level, traffic)
    _add_lanes(level, spec.graph, traffic)
    floor = _floor(level, spec, notes)
    fence, *gaps = shapely.polygons(shapely.get_rings(floor))
    closed = shapely.union_all([*gaps, *_polygons(level, "holes"), *shafts, *leaves])
    barriers = [Barrier(walls.simplify(GRID)), Barrier(closed, keep_out=True)]
    return Outline(fence, barriers, notes, spec.inside_m)


def _polygons(level: BuildingLevel, key: str) -> Iterator[shapely.Geometry]:
    for entry in level.entry[key].members():
        corners = [level.at(index) for index in entry["vertices"].members()]
        if len(corners) < 3:
            entry["vertices"].refuse("must have at least 3 vertices")
        yield shapely.make_valid(shapely.Polygon([*corners, corners[0]]), method="structure")


def _floor(level: BuildingLevel, spec: MapFile, notes: list[str]) -> shapely.Polygon:
    """Return the connected floor at ``inside_m``, or the largest. Gaps narrower than a wall are closed."""
    floors = shapely.union_all([each.buffer(_HALF_WALL, join_style="mitre") for each in _polygons(level, "floors")])
    parts = polygons_of(floors.buffer(-_HALF_WALL, join_style="mitre").simplify(GRID))
    if not parts:
        if not level.vertices:
            level.entry["vertices"].refuse("so the level is empty; draw its floor and walls, or pass --level")
        notes.append(f"the level has no floor, so the geofence is a rectangle {_AROUND:g} m around its vertices")
        points = shapely.MultiPoint([level.point(each[0], each[1]) for each in level.vertices])
        parts = [points.convex_hull.buffer(_AROUND).envelope]
    floor, others = chosen(parts, inside := spec.inside_m)
    if inside is not None and not shapely.intersects_xy(floor, *inside):
        x, y = shapely.shortest_line(floor, shapely.Point(inside)).coords[0]
        where = f"is not on a floor of {level.entry.path}; the nearest is at [{x:.2f}, {y:.2f}]"
        raise InputError([f"--inside {inside[0]:g} {inside[1]:g}: {where}"])
    notes += cut_off(others, "are outside the geofence")
    return floor


def _shafts(building: MapEntry, level: BuildingLevel) -> Iterator[shapely.Polygon]:
    """Yield the shafts of the lifts that reach or pass a level."""
    named = cache(partial(BuildingLevel, building))

    def elevation(name: MapEntry, default: float) -> float:
        return (
            building["levels"][level_name(building, name)]["elevation"].number(default=0.0) if name.text() else default
        )

    for lift in building["lifts"].by_name().values():
        low, high = elevation(lift["lowest_floor"], -math.inf), elevation(lift["highest_floor"], math.inf)
        if low <= level.entry["elevation"].number(default=0.0) <= high:
            x, y = named(level_name(building, lift["reference_floor_name"])).point(lift["x"], lift["y"])
            u, v = (0.5 * lift[key].number(0.0, 100.0) + _SHAFT for key in ("width", "depth"))
            yield affinity.rotate(shapely.box(x - u, y - v, x + u, y + v), lift["yaw"].number(), use_radians=True)


def _add_doors(level: BuildingLevel, walls: shapely.Geometry, into: MapTraffic) -> list[shapely.Polygon]:
    """Add the zones of the doors, and return their open leaves, which a robot must not hit."""
    names, leaves = UniqueNames(), []
    shapely.prepare(walls)
    for door in level.entry["doors"].members():
        name = parameter(door[2], "name")
        if not name.text() or names.add(name.text()) != name.text():  # the door's controller knows no other name
            name.refuse(f"must be a unique name of 1 to {LONGEST_NAME} printable characters without , and :")
        swept, *opened = door_shapes(door, level, walls)
        into.doors.append(ZoneSpec(name.text(), corners_of(swept), door=True))
        leaves += opened
    return leaves


def _add_vertices(level: BuildingLevel, into: MapTraffic) -> None:
    names, unused = UniqueNames(), set[str]()
    for index, vertex in enumerate(level.vertices):
        point, given = level.point(vertex[0], vertex[1]), vertex[4]
        into.labels[point] = str(index)
        is_charger, is_parking = (parameter(given, key).flag() for key in ("is_charger", "is_parking_spot"))
        if text := vertex[3].text() or f"vertex_{index}" * (is_charger or is_parking):
            name = names.add(text)
            into.places.append(NamedPlace(name, list(point), parking=is_parking))
            into.chargers += [name] * is_charger
            into.counts[f"the name {spell(text)} is taken or not allowed, and becomes {spell(name)}"] += name != text
        _add_mutex(given, shapely.Point(point), into)
        unused |= _unused(given)
    into.counts[f"not imported: the vertices' parameters {', '.join(sorted(unused))}"] += len(unused)


def _add_lanes(level: BuildingLevel, graph: int | None, into: MapTraffic) -> None:
    lanes = [(parameter(lane[2], "graph_idx").number(default=0.0), lane) for lane in level.entry["lanes"].members()]
    graphs = sorted({index for index, _ in lanes})
    if graph is not None and graph not in graphs:
        known = " or ".join(f"{index:g}" for index in graphs) or "left out, since the level has no lanes"
        MapEntry(graph, level.entry.path, "--graph").refuse(f"must be {known}")
    for index, lane in lanes:
        if index != (graphs[0] if graph is None else graph):
            into.counts[f"not imported: lanes of graph {index:g}; to use them instead, pass --graph"] += 1
            continue
        start, end = level.ends(lane)
        speed = parameter(lane[2], "speed_limit").limit(SLOWEST, FASTEST)
        into.lanes.append(MapLane(start, end, speed))
        if parameter(lane[2], "bidirectional").flag():
            into.lanes.append(MapLane(end, start, speed))
        _add_mutex(lane[2], shapely.LineString([start, end]), into)
        into.counts.update(f"not imported: the lanes' parameter {key}" for key in sorted(_unused(lane[2])))


def _add_mutex(parameters: MapEntry, shape: shapely.Geometry, into: MapTraffic) -> None:
    if name := parameter(parameters, "mutex").text():
        into.exclusive.setdefault(ExclusiveArea(name), []).append(shape)


def _unused(parameters: MapEntry) -> set[str]:
    """Return the quoted names of the parameters that are set and mean nothing here."""
    keys = [key for key in parameters.by_name() if key not in _USED]
    return {spell(key) for key in keys if parameter(parameters, key).value not in (None, "", "false")}
