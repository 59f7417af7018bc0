"""What zones and other slow areas add to the cost of a path.

A cost is the distance that the robot covers in that time at full speed, m.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import lru_cache
from typing import Final, NamedTuple

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.config import Zone
from swarm_consensus.safety.rules.rovers.speed_limits import CRUISE
from swarm_consensus.utilities.arrays import Array, length

ACROSS: Final = 0.05  # m by which a path that crosses a one-way lane may run against it
_SKEW: Final = 0.1  # the same for a move on a lattice, as a share of its length
REVERSING: Final = 0.5  # m that a robot in a lane may move against it, as after it has overshot its goal
_AGAINST: Final = 10.0  # cost per metre against a lane, where that is allowed at all
_LEASED: Final = 2.0  # extra cost per metre in a zone with a capacity, for the wait
_AVOIDED: Final = 1000.0  # the same in a zone that is closed: a path enters it only if there is no other
PASSAGE_S: Final = 10.0  # for which a robot holds a zone with a capacity, by estimate
_ELEMENTS: Final = 2**18  # of the arrays of one batch


class Regions:
    """Polygonal `shapes`, which may be concave, have holes and overlap."""

    def __init__(self, shapes: Sequence[shapely.Geometry]) -> None:
        self.shapes = np.array(shapes, dtype=object)
        shapely.prepare(self.shapes)
        parts, shape = shapely.get_parts(shapely.orient_polygons(self.shapes), return_index=True)
        rings, part = shapely.get_rings(parts, return_index=True)
        self.points, ring = shapely.get_coordinates(rings, return_index=True)
        self._is_side = ring[:-1] == ring[1:]
        self._shape = shape[part[ring]]

    def shares(self, starts: Array, steps: Array) -> Array:
        """Return the share of each segment that is in each shape, (k, r). `starts` and `steps` are (k, 2) m.

        The segment's line enters and leaves a shape in turn, so the share is a signed sum over the sides it crosses.
        """
        normals, count = steps[:, ::-1] * (-1.0, 1.0), len(self.shapes)
        left = normals @ self.points.T - (normals * starts).sum(axis=1)[:, None]
        is_left = left > 0.0
        segment, side = ((is_left[:, :-1] != is_left[:, 1:]) & self._is_side).nonzero()
        before, after, step = left[segment, side], left[segment, side + 1], steps[segment]
        crossing = self.points[side] + (before / (before - after))[:, None] * (
            self.points[side + 1] - self.points[side]
        )
        along = (((crossing - starts[segment]) * step).sum(axis=1) / (step * step).sum(axis=1)).clip(0.0, 1.0)
        signed = np.where(before > 0.0, -along, along)
        total = np.bincount(segment * count + self._shape[side], signed, len(steps) * count)
        return np.maximum(total, 0.0).reshape(len(steps), count)


class SlowArea(NamedTuple):
    """A part of the floor that is slow without being a zone."""

    shape: shapely.Geometry
    extra: float  # cost per metre, beyond 1


class ZoneSpot(NamedTuple):
    """What applies at one point."""

    extra: float  # cost per metre, beyond 1
    speed: float  # m/s, at which the robot can drive there
    zones: dict[int, float]  # the distance to each zone that the body may overlap, m
    lanes: tuple[tuple[int, float, float], ...]  # those that are lanes, each with its unit vector


class ZoneLayout:
    """The zones for a robot with a `speed`, m/s, whose body may overlap one from within `clearance`, m.

    Attributes
    ----------
    grown
        By zone: where the robot's centre counts as inside.
    regions
        These, then the lanes themselves, and then the part of the site in which each speed limit is the lowest.
        The `slow` areas come last. They lie between walls, so paths need not bend on their outlines.
    has_slow_regions
        Whether there is such a speed limit or area.
    """

    def __init__(
        self, zones: tuple[Zone, ...], speed: float, clearance: float, slow: tuple[SlowArea, ...] = ()
    ) -> None:
        self.zones = zones
        self.clearance = clearance
        self.polygons = [shapely.Polygon(zone.corners) for zone in zones]
        self.grown = [each.buffer(clearance, join_style="mitre", mitre_limit=1.0) for each in self.polygons]
        lanes = {index: zone.direction for index, zone in enumerate(zones) if zone.direction is not None}
        shapes = [*self.grown, *[self.polygons[index] for index in lanes]]
        self._lane_zones = list(lanes)
        self.outlines = shapely.boundary(shapely.buffer(shapes, ACROSS, join_style="mitre"))  # where paths can bend
        self._lanes = slice(len(zones), len(shapes))
        self._directions = np.array([(math.cos(angle), math.sin(angle)) for angle in lanes.values()]).reshape(-1, 2)
        extras = [_LEASED * (zone.capacity > 0) for zone in zones] + [0.0] * len(lanes)
        slower: shapely.Geometry = shapely.Polygon()
        for limit in sorted({zone.speed for zone in zones if CRUISE * zone.speed < speed}):
            area = shapely.union_all([self.grown[index] for index, zone in enumerate(zones) if zone.speed == limit])
            shapes.append(area.difference(slower))
            extras.append(speed / (CRUISE * limit) - 1.0)
            slower = slower.union(area)
        self.regions = Regions([*shapes, *[area.shape for area in slow]])
        self._extras = np.array([*extras, *[area.extra for area in slow]])
        self._speed = speed
        self._slowing = np.where(np.arange(len(self._extras)) < self._lanes.stop, 0.0, self._extras)
        self.has_slow_regions = bool(self._slowing.any())
        self.spot = lru_cache(maxsize=2**16)(self._spot)

    def _extra(self, avoided: frozenset[int]) -> Array:
        extras = self._extras.copy()
        extras[list(avoided)] += _AVOIDED
        return extras

    def costs(self, starts: Array, ends: Array, avoided: frozenset[int], against: Array | float = ACROSS) -> Array:
        """Return the costs of segments, (k,) m; infinite if one runs against a lane for more than `against`, m.

        `starts` and `ends` are (k, 2) m, or one of them is (2,) m.
        """
        steps, extras = ends - starts, self._extra(avoided)
        starts, costs = np.broadcast_to(starts, steps.shape), length(steps)
        size = max(_ELEMENTS // len(self.regions.points), 1)
        for first in range(0, len(steps), size):
            batch = slice(first, first + size)
            shares = self.regions.shares(starts[batch], steps[batch])
            costs[batch] *= 1.0 + shares @ extras
            if len(self._directions):
                back = self._against(steps[batch], shares)
                costs[batch] += np.where(back > against, math.inf, _AGAINST * back).sum(axis=1)
        return costs

    def delays(self, way: Array, speed: float) -> Array:
        """Return how much longer than at a `speed`, m/s, each segment of a path, (k, 2) m, takes; (k - 1,) s."""
        steps = np.diff(way, axis=0)
        per_metre = np.maximum((1.0 + self._slowing) / self._speed - 1.0 / speed, 0.0) * (self._slowing > 0.0)
        return np.asarray(length(steps) * (self.regions.shares(way[:-1], steps) @ per_metre))

    def avoidance(self, starts: Array, ends: Array, avoided: frozenset[int]) -> Array:
        """Return the part of `costs` that is due to the avoided zones. It is quick for the edges of a whole map."""
        costs, low, high = np.zeros(len(starts)), np.minimum(starts, ends).T, np.maximum(starts, ends).T
        for zone in sorted(avoided):
            west, south, east, north = self.grown[zone].bounds
            near = np.flatnonzero((low[0] < east) & (high[0] > west) & (low[1] < north) & (high[1] > south))
            steps = ends[near] - starts[near]
            costs[near] += _AVOIDED * length(steps) * Regions([self.grown[zone]]).shares(starts[near], steps)[:, 0]
        return costs

    def leeway(self, place: Array) -> Array:
        """Return `against` for a segment from or to a place, (2,) m: more for the lanes that it is in."""
        return np.asarray(np.where(shapely.contains_xy(self.regions.shapes[self._lanes], *place), REVERSING, ACROSS))

    def _against(self, steps: Array, shares: Array) -> Array:
        """Return how far each segment runs against each lane, m."""
        return np.asarray(np.maximum(-steps @ self._directions.T, 0.0) * shares[:, self._lanes])

    def opposed(self, way: Array) -> list[str]:
        """Return the names of the lanes against which a path, (k, 2) m, runs."""
        steps, names = np.diff(way, axis=0), [self.zones[zone].name for zone in self._lane_zones]
        back = self._against(steps, self.regions.shares(way[:-1], steps)).sum(axis=0)
        return [name for name, distance in zip(names, back, strict=True) if distance > ACROSS]

    def crosses(self, zone: int, x: float, y: float, u: float, v: float) -> bool:
        return bool(shapely.intersects(self.polygons[zone], shapely.linestrings([(x, y), (u, v)])))

    def _spot(self, x: float, y: float, avoided: frozenset[int]) -> ZoneSpot:
        within = shapely.contains_xy(self.regions.shapes, x, y)
        near = within[: len(self.zones)].nonzero()[0].tolist()
        zones = {zone: float(shapely.distance(self.polygons[zone], shapely.points(x, y))) for zone in near}
        angles = [(zone, self.zones[zone].direction) for zone in near]
        lanes = tuple([(zone, math.cos(angle), math.sin(angle)) for zone, angle in angles if angle is not None])
        speed = self._speed / (1.0 + float(within @ self._slowing))
        return ZoneSpot(float(within @ self._extra(avoided)), speed, zones, lanes)


layout_of = lru_cache(maxsize=16)(ZoneLayout)  # shared by the robots of a process


class ZoneTraffic:
    """The changing state of the zones, as one robot's planners need it. The system for zones writes it.

    Attributes
    ----------
    avoided
        The zones that are closed, or whose doors stay shut.
    barred
        Those that the robot cannot enter to pass or make way for another.
    permitted
        Those with a capacity that it may enter now.
    diversion
        Where it goes instead of to its goal, (2,) m: to wait for a zone, or to leave one. None if it goes on.
    awaited
        The name of the zone for whose lease, door or reopening it waits; '' if there is none.
    has_turn
        Whether it holds the leases for the zones ahead. It then outranks the robots that wait for them.
    queues
        By zone, the number of other robots that hold it or wait for it, if any do.
    """

    def __init__(self, layout: ZoneLayout) -> None:
        self.layout = layout
        self.avoided: frozenset[int] = frozenset()
        self.barred: frozenset[int] = frozenset()
        self.permitted: frozenset[int] = frozenset()
        self.diversion: Array | None = None
        self.awaited = ""
        self.has_turn = False
        self.queues: dict[int, int] = {}
        self._doors = {index: capsule_of(layout.polygons[index]) for index, e in enumerate(layout.zones) if e.door}

    def toll(self, x: float, y: float, u: float, v: float) -> float:
        """Return the cost of a short move from (x, y) to (u, v) beyond its length, m; infinite against a lane."""
        layout = self.layout
        start, end = layout.spot(x, y, self.avoided), layout.spot(u, v, self.avoided)
        distance = math.hypot(u - x, v - y)
        for zone, east, north in start.lanes + end.lanes:
            if east * (u - x) + north * (v - y) < -_SKEW * distance:
                before, after = start.zones.get(zone, layout.clearance), end.zones.get(zone, layout.clearance)
                if not before * after or (before + after < distance and layout.crosses(zone, x, y, u, v)):
                    return math.inf
        return 0.5 * (start.extra + end.extra) * distance

    def slowness(self, x: float, y: float, speed: float) -> float:
        """Return how many times as long as at a `speed`, m/s, a short move at (x, y) takes."""
        return max(speed / self.layout.spot(x, y, self.avoided).speed, 1.0) if self.layout.has_slow_regions else 1.0

    def bars(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether a short move from (x, y) to (u, v) leads into a barred zone, or deeper into one."""
        layout = self.layout
        return any(
            after < min(layout.spot(x, y, self.avoided).zones.get(zone, math.inf), layout.clearance)
            for zone, after in layout.spot(u, v, self.avoided).zones.items()
            if zone in self.barred
        )

    def are_dearer(self, points: Array) -> NDArray[np.bool_]:
        """Return which shortcuts from the first point of a path, (k, 2) m, cost more than the path does, (k - 1,)."""
        along = self.layout.costs(points[:-1], points[1:], self.avoided, math.inf).cumsum()
        return np.asarray(self.layout.costs(points[0], points[1:], self.avoided, math.inf) > along + ACROSS)

    def cost(self, way: Array) -> float:
        """Return the cost of a path, (k, 2) m, if all its zones are open; m."""
        return float(self.layout.costs(way[:-1], way[1:], frozenset(), math.inf).sum())

    def to_last_door(self, way: Array) -> float | None:
        """Return the distance along a path, (k, 2) m, to its last door, m; None if it has none."""
        line, doors = shapely.linestrings(way), [self.layout.polygons[zone] for zone in self._doors]
        return max([line.project(door.centroid) for door in doors if door.intersects(line)], default=None)

    def limited_on(self, way: Array) -> list[int]:
        """Return the zones with a capacity that a path, (k, 2) m, passes."""
        is_passed = shapely.intersects(self.layout.polygons, shapely.linestrings(way))
        return [zone for zone in is_passed.nonzero()[0].tolist() if self.layout.zones[zone].capacity]

    def queueing(self, way: Array) -> float:
        """Return the wait on a path, (k, 2) m, if the queues stay as long as they are; s."""
        zones = self.layout.zones
        return PASSAGE_S * sum([self.queues.get(zone, 0) // zones[zone].capacity for zone in self.limited_on(way)])

    def is_closed(self, way: Array) -> bool:
        """Return whether a path, (k, 2) m, enters an avoided zone from outside."""
        if not self.avoided:
            return False
        start, line = shapely.points(way[0]), shapely.linestrings(way)
        polygons = [self.layout.polygons[zone] for zone in self.avoided]
        before, least = shapely.distance(polygons, start), shapely.distance(polygons, line)
        return bool((least < np.minimum(before, self.layout.clearance) - ACROSS).any())

    def closed_at(self, x: float, y: float) -> str:
        """Name the avoided zone at a point, m; '' if there is none."""
        found = [index for index in self.avoided if shapely.contains_xy(self.layout.grown[index], x, y)]
        return f"zone {self.layout.zones[min(found)].name}" if found else ""

    def shut_doors(self) -> list[tuple[float, float, float, float, float]]:
        """Return a segment and a radius about each door that may be shut, m. A door is no obstacle for the map."""
        return [capsule for index, capsule in self._doors.items() if index not in self.permitted]


def capsule_of(polygon: shapely.Polygon) -> tuple[float, float, float, float, float]:
    """Return the ends of a segment along a door, and a radius about it that contains the door's leaf; m."""
    corners = shapely.get_coordinates(shapely.oriented_envelope(polygon))
    sides = length(np.diff(corners, axis=0))
    (x, y), (u, v) = (0.5 * (corners[:-1] + corners[1:]))[int(sides[:2].argmin()) :: 2].tolist()
    return x, y, u, v, 0.5 * float(sides.min()) + 0.15
