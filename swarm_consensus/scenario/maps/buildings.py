"""Read one level of Open-RMF's building.yaml. Its walls are exact, so they are not simplified."""

from __future__ import annotations

import cmath
import math
from collections.abc import Iterable, Iterator
from functools import cache, partial
from itertools import filterfalse
from typing import NamedTuple

import shapely
from shapely import affinity

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import MapFile, NamedPlace, ZoneSpec
from swarm_consensus.scenario.checks.site_names import LONGEST_NAME
from swarm_consensus.scenario.map_limits import SHAPES, at_most
from swarm_consensus.scenario.maps.building_doors import MappedFloor, door_shapes, is_fixed
from swarm_consensus.scenario.maps.building_levels import BuildingLevel, level_name, parameter
from swarm_consensus.scenario.maps.entries import MapEntry
from swarm_consensus.scenario.maps.outlines import (
    GRID,
    Barrier,
    MapWarning,
    Outline,
    busiest,
    chosen,
    corners_of,
    cut_off,
    polygons_of,
)
from swarm_consensus.scenario.maps.traffic import SLOWEST, ExclusiveArea, MapLane, MapTraffic, UniqueNames
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.vehicles import FASTEST

_HALF_WALL = 0.05  # m, on each side of a wall's line and beyond its ends
_SHAFT = 0.2  # m around a lift's cabin, for its gap and its doors
_AROUND = 2.0  # m, between the vertices and the geofence of a level without floors
_USED = ("is_charger", "is_parking_spot", "mutex", "bidirectional", "speed_limit", "graph_idx")
_FURNITURE = "not supported: furniture and other models; add them to obstacles, or give the robots scanners"
_OVER_MAP = "use the robots' Nav2 map as the map, and pass --building"


class LevelShapes(NamedTuple):
    """What limits the motion of robots on a level, m."""

    wall_lines: list[shapely.LineString]
    walls: shapely.Geometry
    fixed_doors: shapely.Geometry
    leaves: shapely.Geometry  # of the other doors, when they are open
    voids: shapely.Geometry  # holes and the shafts of lifts
    openings: dict[str, shapely.LineString]  # of the doors that move, by name


def building_site(building: MapEntry, spec: MapFile, traffic: MapTraffic) -> Outline:
    """Return the site of a level, and add its places, doors and lanes to `traffic`; else raise `InputError`."""
    name, notes = chosen_level(building, spec)
    level = BuildingLevel(building, name)
    shapes = level_shapes(building, level, spec.graph, traffic)
    traffic.counts[_FURNITURE] += len(level.entry["models"].members())
    if not shapes.wall_lines:
        notes.append(MapWarning(f"the level has no walls, and robots do not keep to its lanes; {_OVER_MAP}"))
    if level.layers:
        unused = f"the layers {spell([*level.layers])} are not used, so the world has the frame of the drawing"
        notes.append(MapWarning(f"{unused}; if the robots localise in one of them, {_OVER_MAP}"))
    floors = floors_of(level)
    floor = _floor(floors or [_around_vertices(level, notes)], level, spec, notes)
    fence, *gaps = shapely.polygons(shapely.get_rings(floor))
    solid = shapes.walls if shapes.fixed_doors.is_empty else shapes.walls | shapes.fixed_doors
    closed = shapely.union_all([*gaps, shapes.voids, shapes.leaves])
    barriers = [Barrier(solid.simplify(GRID)), Barrier(closed, keep_out=True)]
    inside = spec.inside_m
    if inside is None and not floors:  # the geofence includes the outside of the building
        inside = busiest(polygons_of(fence.difference(solid | closed)), traffic.points)
    return Outline(fence, barriers, notes, inside)


def chosen_level(building: MapEntry, spec: MapFile) -> tuple[str, list[str]]:
    """Return the name of the level to use, and a note if there are others; else raise `InputError`."""
    name = level_name(building, MapEntry(spec.level, building.path, "--level"))
    others = [each for each in building["levels"].by_name() if each != name]
    note = f"not supported: further levels, {spell(others)}; to use one instead of {spell(name)}, pass --level"
    return name, [note] if others else []


def level_shapes(
    building: MapEntry, level: BuildingLevel, graph: int | None, traffic: MapTraffic, floor: MappedFloor | None = None
) -> LevelShapes:
    """Return the shapes of a level, and add its places, doors and lanes to `traffic`; else raise `InputError`.

    On a mapped `floor`, the doors, holes and shafts allow for the error of their position.
    """
    count = sum(len(level.entry[key].members()) for key in ("walls", "doors", "lanes", "floors", "holes"))
    at_most(count + len(building["lifts"].by_name()), SHAPES, "shapes", building.path)
    lines = [shapely.LineString(level.ends(wall)) for wall in level.entry["walls"].members()]
    walls = _thickened(lines)
    shafts = list(_shafts(building, level))
    traffic.counts["not supported: lifts; robots keep out of their shafts"] += len(shafts)
    traffic.counts["not imported: lanes of simulated people"] += len(level.entry["human_lanes"].members())
    openings, leaves = _add_doors(level, walls, floor, traffic)
    _add_vertices(level, traffic)
    _add_lanes(level, graph, traffic)
    voids = shapely.union_all([*_polygons(level, "holes"), *shafts])
    voids = voids if floor is None else voids.buffer(floor.error, join_style="mitre")
    return LevelShapes(lines, walls, _fixed_doors(level, traffic), shapely.union_all(leaves), voids, openings)


def _thickened(lines: Iterable[shapely.LineString]) -> shapely.Geometry:
    return shapely.union_all([line.buffer(_HALF_WALL + 2.0 * GRID, cap_style="square") for line in lines])


def _polygons(level: BuildingLevel, key: str) -> Iterator[shapely.Geometry]:
    for entry in level.entry[key].members():
        corners = [level.at(index) for index in entry["vertices"].members()]
        if len(corners) < 3:
            entry["vertices"].refuse("must have at least 3 vertices")
        yield shapely.make_valid(shapely.Polygon([*corners, corners[0]]), method="structure")


def floors_of(level: BuildingLevel) -> list[shapely.Polygon]:
    """Return the connected floors of a level, largest first. Gaps narrower than a wall are closed."""
    floors = shapely.union_all([each.buffer(_HALF_WALL, join_style="mitre") for each in _polygons(level, "floors")])
    return polygons_of(floors.buffer(-_HALF_WALL, join_style="mitre").simplify(GRID))


def _around_vertices(level: BuildingLevel, notes: list[str]) -> shapely.Polygon:
    if not level.vertices:
        level.entry["vertices"].refuse("so the level is empty; draw its floor and walls, or pass --level")
    notes.append(f"the level has no floor, so the geofence is a rectangle {_AROUND:g} m around its vertices")
    points = shapely.MultiPoint([level.point(each[0], each[1]) for each in level.vertices])
    return points.convex_hull.buffer(_AROUND).envelope


def _floor(parts: list[shapely.Polygon], level: BuildingLevel, spec: MapFile, notes: list[str]) -> shapely.Polygon:
    """Return the floor at ``inside_m``, or the first."""
    floor, others = chosen(parts, inside := spec.inside_m)
    if inside is not None and not shapely.intersects_xy(floor, *inside):
        x, y = shapely.shortest_line(floor, shapely.Point(inside)).coords[0]
        where = f"is not on a floor of {level.entry.path}; the nearest is at [{x:.2f}, {y:.2f}]"
        raise InputError([f"--inside {inside[0]:g} {inside[1]:g}: {where}"])
    notes += cut_off(others, "are outside the geofence")
    return floor


def _shafts(building: MapEntry, level: BuildingLevel) -> Iterator[shapely.Polygon]:
    """Yield the shafts of the lifts that reach or pass a level."""
    named = cache(partial(BuildingLevel, building, frame=level.frame))

    def elevation(name: MapEntry, default: float) -> float:
        return (
            building["levels"][level_name(building, name)]["elevation"].number(default=0.0) if name.text() else default
        )

    for lift in building["lifts"].by_name().values():
        low, high = elevation(lift["lowest_floor"], -math.inf), elevation(lift["highest_floor"], math.inf)
        if low <= level.entry["elevation"].number(default=0.0) <= high:
            x, y = named(level_name(building, lift["reference_floor_name"])).point(lift["x"], lift["y"])
            u, v = (0.5 * lift[key].number(0.0, 100.0) + _SHAFT for key in ("width", "depth"))
            yaw = lift["yaw"].number() + cmath.phase(level.frame.factor)
            yield affinity.rotate(shapely.box(x - u, y - v, x + u, y + v), yaw, use_radians=True)


def _add_doors(
    level: BuildingLevel, walls: shapely.Geometry, floor: MappedFloor | None, into: MapTraffic
) -> tuple[dict[str, shapely.LineString], list[shapely.Polygon]]:
    """Add the zones of the doors that move. Return their openings, and their open leaves, which robots must not hit."""
    names, openings, leaves = UniqueNames(), {}, []
    shapely.prepare(walls)
    for door in filterfalse(is_fixed, level.entry["doors"].members()):
        name = parameter(door[2], "name")
        if not name.text() or names.add(name.text()) != name.text():  # the door's controller knows no other name
            name.refuse(f"must be a unique name of 1 to {LONGEST_NAME} printable characters without , and :")
        swept, *opened = door_shapes(door, level, walls, floor)
        into.doors.append(ZoneSpec(name.text(), corners_of(swept), door=True))
        openings[name.text()] = shapely.LineString(level.ends(door))
        leaves += opened
    return openings, leaves


def _fixed_doors(level: BuildingLevel, traffic: MapTraffic) -> shapely.Geometry:
    """Return the doors that never move, as walls."""
    lines = {
        f"{door.key}, {spell(parameter(door[2], 'name').text())},": shapely.LineString(level.ends(door))
        for door in filter(is_fixed, level.entry["doors"].members())
    }
    traffic.counts["doors with the plugin none never open, so robots keep out of them"] += len(lines)
    repair = "if it has a controller, set its plugin to normal"
    traffic.counts.update(f"{door} never opens, but a lane crosses it; {repair}" for door in traffic.crossed(lines))
    return _thickened(lines.values())


def _add_vertices(level: BuildingLevel, into: MapTraffic) -> None:
    names, unused = UniqueNames(), set[str]()
    for index, vertex in enumerate(level.vertices):
        point, given = level.point(vertex[0], vertex[1]), vertex[4]
        into.labels[point] = str(index)
        is_charger, is_parking = (parameter(given, key).flag() for key in ("is_charger", "is_parking_spot"))
        default = f"vertex_{index}" if is_charger or is_parking else ""
        if text := vertex[3].text() or default:
            name = names.add(text)
            into.places.append(NamedPlace(name, list(point), parking=is_parking))
            if is_charger:
                into.chargers.append(name)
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
