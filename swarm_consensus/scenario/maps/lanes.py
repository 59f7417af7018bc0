"""Turn the rules of a graph's edges into zones. Robots plan their own paths, so each rule gets the edge's aisle."""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

import numpy as np
import shapely
from msgspec.structs import replace

from swarm_consensus.scenario import ZoneSpec
from swarm_consensus.scenario.maps.outlines import Place, corners_of, grown, polygons_of
from swarm_consensus.scenario.maps.traffic import ExclusiveArea, MapLane, MapTraffic
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.utilities.arrays import Array

_NEAR = 0.05  # m, within which two lines count as one
_SPOT = 0.5  # m, half the side of the square around a single vertex
_ROOM = 0.75  # m, least floor that a zone leaves on each side of a lane that passes it
_LEAST_MUTEX = 0.2  # m of a lane that remain in its mutex group's zone
_LEAST_ONE_WAY = 1.0  # m of a one-way lane that remain; a robot may reverse for 0.5 m
_PARALLEL = 0.7  # cosine of the angle between lanes, above which they divide their aisle


def lane_zones(traffic: MapTraffic, free: shapely.Geometry, width: float) -> Iterator[ZoneSpec]:
    """Yield the zones of exclusive areas and of lanes with a rule, at most `width` m wide, on the `free` floor."""
    lanes = [lane for lane in traffic.lanes if math.dist(lane.start, lane.end) >= _NEAR]
    aisles = _Aisles(lanes, free, 0.5 * width)
    for area, parts in traffic.exclusive.items():
        yield ZoneSpec(
            area.name,
            corners_of(_exclusive_shape(area, parts, aisles, traffic.counts)),
            capacity=None if area.is_door else 1,
            door=area.is_door,
        )
    for (start, end, speed, share), is_one_way in _stretches(lanes):
        axis, name = shapely.LineString([start, end]), f"lane_{traffic.labels[start]}_{traffic.labels[end]}"
        whole = aisles.around(axis)
        zone = ZoneSpec(name, corners_of(whole), speed_m_s=speed, speed_share=share)
        if not is_one_way:
            yield zone
            continue
        direction = round(math.atan2(end[1] - start[1], end[0] - start[0]), 4)
        junctions = [each for each in aisles.junctions(axis, axis) if aisles.is_opposed(axis, each)]
        if not junctions:
            yield replace(zone, direction_rad=direction)
            continue
        yield ZoneSpec(name, corners_of(aisles.short_of(junctions, axis, _LEAST_ONE_WAY)), direction_rad=direction)
        if speed or share:  # a limit closes nothing, so it applies along the whole lane
            yield zone


def _exclusive_shape(
    area: ExclusiveArea, parts: Sequence[shapely.Geometry], aisles: _Aisles, counts: Counter[str]
) -> shapely.Polygon:
    """Return one polygon around lanes and vertices. That of a mutex group leaves room for the lanes that pass it."""
    candidates = [[aisles.around(part) for part in parts]]
    group = shapely.union_all(parts).buffer(_NEAR)
    if not area.is_door:  # a door may be anywhere along its edge
        vertices = shapely.union_all([part for part in parts if part.length < _NEAR])
        candidates.append([aisles.apart(part, group, vertices) for part in parts])
    shapes = [grown(shapely.union_all(strips), _NEAR) for strips in candidates]
    joined = [shape if shape.geom_type == "Polygon" else shape.convex_hull for shape in shapes]
    closed = [aisles.passing(shapely.Polygon(shape.exterior), group) for shape in joined]
    best = min(range(len(shapes)), key=lambda index: (closed[index], shapes[index].geom_type != "Polygon", -index))
    if shapes[best].geom_type != "Polygon":
        counts["mutex groups or doors with separate parts include the space between these"] += 1
    counts[f"the zone {spell(area.name)} also closes lanes that do not lead into it"] += closed[best]
    return joined[best]


def _stretches(lanes: Sequence[MapLane]) -> Iterator[tuple[MapLane, bool]]:
    """Yield each straight run of edges with the same rules, and whether it is one-way."""
    between: defaultdict[tuple[Place, Place], list[MapLane]] = defaultdict(list)
    for lane in lanes:
        between[min(lane.start, lane.end), max(lane.start, lane.end)].append(lane)
    by_rules = defaultdict(list)
    for edges in between.values():
        speed = min((edge.speed for edge in edges if edge.speed), default=None)
        share = min((edge.share for edge in edges if edge.share), default=None)
        is_one_way = len({edge.start for edge in edges}) == 1
        if speed or share or is_one_way:
            by_rules[speed, share, is_one_way].append([edges[0].start, edges[0].end])
    for (speed, share, is_one_way), segments in by_rules.items():
        for line in shapely.get_parts(shapely.line_merge(shapely.MultiLineString(segments), directed=is_one_way)):
            for start, end in pairwise(line.simplify(0.2 * _NEAR).coords):
                yield MapLane(start, end, speed, share), is_one_way


def _direction(line: shapely.LineString) -> Array:
    start, end = shapely.get_coordinates(line)
    return np.asarray((end - start) / line.length)


class _Junction(NamedTuple):
    point: shapely.Point
    lanes: list[shapely.LineString]  # the other lanes that meet there


class _Aisles:
    """The floor that belongs to each lane: up to `half` m on each side, a wall, or half-way to a lane beside it."""

    def __init__(self, lanes: Sequence[MapLane], free: shapely.Geometry, half: float) -> None:
        self._lanes = shapely.STRtree([shapely.LineString([lane.start, lane.end]) for lane in lanes])
        self._free = free
        self._walls = free.boundary
        self._half = half

    def _others(self, near: shapely.Geometry, distance: float, own: shapely.Geometry) -> list[shapely.LineString]:
        """Return the directed lanes within a distance of something, m, except those that run within `own`."""
        lanes = self._lanes.geometries[np.sort(self._lanes.query(near, "dwithin", distance))]
        return [*lanes[~shapely.covers(own, lanes)]]

    def junctions(self, axis: shapely.LineString, own: shapely.Geometry) -> list[_Junction]:
        """Return the ends of a lane at which robots can pass from one lane to another, both outside `own`."""
        found = [_Junction(end, self._others(end, _NEAR, own.buffer(_NEAR))) for end in axis.boundary.geoms]
        return [each for each in found if len({lane.normalize() for lane in each.lanes}) > 1]

    def is_opposed(self, axis: shapely.LineString, junction: _Junction) -> bool:
        """Return whether a lane at a junction enters the strip of a one-way lane, and runs against it there."""
        strip, ahead = self.around(axis), _direction(axis)
        progress = [lane.intersection(strip).length * (_direction(lane) @ ahead) for lane in junction.lanes]  # m
        return bool(min(progress) < -0.5 * _NEAR)

    def short_of(self, junctions: Sequence[_Junction], axis: shapely.LineString, least: float) -> shapely.Polygon:
        """Return the strip of a lane without the floor of its junctions, but at least `least` m of its length."""
        strip, start, ahead = self.around(axis), shapely.get_coordinates(axis)[0], _direction(axis)
        cuts = np.zeros(2)  # m, from the start and from the end
        for point, lanes in junctions:
            room = min(max(self._walls.distance(point), _ROOM), self._half)
            theirs = strip.intersection(shapely.MultiLineString(lanes).buffer(room))
            along = (shapely.get_coordinates([theirs, point]) - start) @ ahead
            is_end = bool(along[-1] > 0.5 * axis.length)
            cuts[int(is_end)] = axis.length - along.min() if is_end else along.max()
        if not cuts.any() or axis.length <= least:
            return strip
        cuts *= min((axis.length - least) / cuts.sum(), 1.0)
        rest = shapely.LineString([start + cuts[0] * ahead, start + (axis.length - cuts[1]) * ahead])
        return strip.intersection(rest.buffer(2.0 * self._half, cap_style="flat"))

    def apart(self, part: shapely.Geometry, group: shapely.Geometry, vertices: shapely.Geometry) -> shapely.Polygon:
        """Return the polygon of a lane or a vertex of a mutex `group`, without the floor that other lanes need.

        A robot needs the mutex to pass one of the group's `vertices`, on whichever lane it comes.
        """
        if part.length >= _NEAR:
            junctions = [each for each in self.junctions(part, group) if not vertices.dwithin(each.point, _NEAR)]
            return self.short_of(junctions, part, _LEAST_MUTEX)
        others = [lane for lane in self._others(part, _SPOT + _ROOM, group) if not vertices.dwithin(lane, _NEAR)]
        half = min([self._half, _SPOT, *(shapely.distance(part, others) - _ROOM)])
        return part.centroid.buffer(max(half, 0.5 * _LEAST_MUTEX), cap_style="square")

    def passing(self, shape: shapely.Polygon, group: shapely.Geometry) -> int:
        """Return how many lanes outside a `group` run through its zone, unless they only lead into the group."""
        lanes = {lane.normalize() for lane in self._others(shape, 0.0, group)}
        ends = Counter(end for lane in lanes for end in lane.boundary.geoms if group.covers(end))
        return sum(not any(ends[end] == 1 for end in lane.boundary.geoms) for lane in lanes)

    def around(self, axis: shapely.Geometry) -> shapely.Polygon:
        """Return a convex polygon around a segment or a point."""
        if axis.length < _NEAR:
            return axis.centroid.buffer(min(self._half, _SPOT), cap_style="square")
        start = shapely.get_coordinates(axis)[0]
        x, y = _direction(axis)
        frame = np.array([[x, y], [-y, x]])  # rows: along the lane, and to its left
        parts = polygons_of(self._free.intersection(axis.buffer(self._half, cap_style="flat")))
        left = (shapely.get_coordinates([axis, *filter(axis.intersects, parts)]) - start) @ frame[1]
        strip = shapely.box(0.0, min(left.min(), -_NEAR), axis.length, max(left.max(), _NEAR))
        for index in sorted(self._lanes.query(axis, "dwithin", 2.0 * self._half)):
            other = (shapely.get_coordinates(self._lanes.geometries[index]) - start) @ frame.T
            strip = self._divided(strip, axis.length, other)
        return shapely.transform(strip.simplify(0.1 * _NEAR), lambda points: points @ frame + start)

    def _divided(self, strip: shapely.Polygon, length: float, other: Array) -> shapely.Polygon:
        """Cut a strip along the x axis at the bisector with another lane, if that runs beside it."""
        (x, y), (u, v) = sorted(other.tolist())
        if min(u, length) - max(x, 0.0) < _NEAR or u - x < _PARALLEL * math.hypot(u - x, v - y):
            return strip
        slope = (v - y) / (u - x)
        beside = y + slope * (np.array([max(x, 0.0), min(u, length)]) - x)
        if (beside.max() > _NEAR) == (beside.min() < -_NEAR):  # it is this lane, or crosses it
            return strip
        side, ends = math.copysign(1.0, beside.sum()), np.array([0.0, length])
        bisector = (y + slope * (ends - x)) / (1.0 + math.hypot(1.0, slope))
        first, last = side * np.maximum(side * bisector, 0.5 * _NEAR)
        far = -2.0 * side * self._half
        return strip.intersection(shapely.Polygon([(0.0, far), (length, far), (length, last), (0.0, first)]))
