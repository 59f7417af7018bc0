"""Turn the rules of a graph's edges into zones. Robots plan their own paths, so each rule gets the edge's aisle."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise

import numpy as np
import shapely

from swarm_consensus.scenario import ZoneSpec
from swarm_consensus.scenario.maps.outlines import Place, corners_of, grown, polygons_of
from swarm_consensus.scenario.maps.traffic import MapLane, MapTraffic
from swarm_consensus.utilities.arrays import Array

_NEAR = 0.05  # m, within which two lines count as one
_SPOT = 0.5  # m, half the side of the square around a single vertex
_PARALLEL = 0.7  # cosine of the angle between lanes, above which they divide their aisle


def lane_zones(traffic: MapTraffic, free: shapely.Geometry, width: float) -> Iterator[ZoneSpec]:
    """Yield the zones of exclusive areas and of lanes with a rule, at most `width` m wide, on the `free` floor."""
    lanes = [lane for lane in traffic.lanes if math.dist(lane.start, lane.end) >= _NEAR]
    aisles = _Aisles(lanes, free, 0.5 * width)
    for area, parts in traffic.exclusive.items():
        shape = grown(shapely.union_all([aisles.around(part) for part in parts]), _NEAR)
        if shape.geom_type != "Polygon":
            shape = shape.convex_hull
            traffic.counts["mutex groups or doors with separate parts include the space between these"] += 1
        yield ZoneSpec(area.name, corners_of(shape), capacity=None if area.is_door else 1, door=area.is_door)
    for (start, end, speed, share), is_one_way in _stretches(lanes):
        yield ZoneSpec(
            f"lane_{traffic.labels[start]}_{traffic.labels[end]}",
            corners_of(aisles.around(shapely.LineString([start, end]))),
            speed_m_s=speed,
            speed_share=share,
            direction_rad=round(math.atan2(end[1] - start[1], end[0] - start[0]), 4) if is_one_way else None,
        )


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


class _Aisles:
    """The floor that belongs to each lane: up to `half` m on each side, a wall, or half-way to a lane beside it."""

    def __init__(self, lanes: Sequence[MapLane], free: shapely.Geometry, half: float) -> None:
        self._lanes = shapely.STRtree([shapely.LineString([lane.start, lane.end]) for lane in lanes])
        self._free = free
        self._half = half

    def around(self, axis: shapely.Geometry) -> shapely.Polygon:
        """Return a convex polygon around a segment or a point."""
        if axis.length < _NEAR:
            return axis.centroid.buffer(min(self._half, _SPOT), cap_style="square")
        start, end = shapely.get_coordinates(axis)
        x, y = (end - start) / axis.length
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
