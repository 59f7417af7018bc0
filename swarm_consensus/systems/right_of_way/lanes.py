"""Lanes: the parts of a map that are too narrow for two robots to pass, and the waiting positions next to them.

The lanes are the free space minus its morphological opening by a disc of the width that two robots need.
"""

from __future__ import annotations

import math
from functools import lru_cache
from typing import NamedTuple

import numpy as np
import shapely

from swarm_consensus.arrays import Array
from swarm_consensus.motion.planning.path_planner import MAPS, ShortestPaths
from swarm_consensus.systems.right_of_way.intents import Place, meant

NOBODY: frozenset[Place] = frozenset()
GRAIN = 0.3  # m, grid spacing of waiting positions
AROUND = 4.0  # maximum distance of waiting positions from a lane, in separation distances
LEAST = 0.1  # m; shorter passages are ignored
_EDGE = 0.02  # m, tolerance, since shortest paths run along the edge of the free space


class Passage(NamedTuple):
    """The part of a path that is inside a lane."""

    lane: int
    begins: float  # m along the path
    ends: float
    entry: Array  # (2,) m
    exit: Array  # (2,) m

    @property
    def length(self) -> float:
        """The distance through the lane, m."""
        return self.ends - self.begins


class Lanes:
    """The lanes of a map with obstacles, for robots that stay `need` metres apart."""

    def __init__(self, ways: ShortestPaths, need: float) -> None:
        self.ways, free = ways, ways.free
        self._need = need
        self._open: dict[tuple[int | None, frozenset[Place]], ShortestPaths] = {(None, NOBODY): ways}
        opened = shapely.get_parts(free.buffer(-need / 2.0).buffer(need / 2.0 + 0.01).intersection(free))
        # junctions are too small for one robot to wait while others pass
        wide = shapely.union_all(opened[shapely.minimum_bounding_radius(opened) >= need])
        parts, through = [], []
        for part in shapely.get_parts(free.difference(wide)):
            ends = shapely.get_parts(part.buffer(_EDGE).intersection(wide))
            ends = [end for end in ends if end.area > 0.0]
            is_open = len(ends) > 1
            deep = not ends or part.hausdorff_distance(shapely.union_all(ends)) > need / 2.0
            if part.area > 1e-3 and (is_open or deep):
                parts.append(part)
                through += [part] if is_open else []
        self.parts = np.array(parts, dtype=object)
        self._thick = np.array([part.buffer(_EDGE) for part in parts], dtype=object)
        for shapes in (self.parts, self._thick):
            shapely.prepare(shapes)
        self.all = shapely.union_all(parts)
        places = [_places(free, part, AROUND * need, shapely.union_all(through)) for part in parts]
        found = np.concatenate([np.zeros((0, 2)), *places])
        self.places: Array = np.unique(np.round(found, 3), axis=0)  # (k, 2) m, waiting positions

    def round(self, lane: int | None, parked: frozenset[Place] = NOBODY) -> ShortestPaths:
        """Return a path planner that avoids a lane and the parked robots."""
        key = lane, parked
        if key not in self._open:
            if parked:
                discs = [shapely.Point(meant(place)).buffer(self._need, quad_segs=4) for place in sorted(parked)]
                self._open[key] = self.round(lane).without(shapely.union_all(discs))
            else:
                self._open[key] = self.ways.without(self.parts[lane])
        return self._open[key]

    def on(self, way: shapely.LineString) -> list[Passage]:
        """Return a path's passages through lanes, in order."""
        found = []
        for lane in np.flatnonzero(shapely.intersects(self._thick, way)).tolist():
            spans: list[list[float]] = []
            for piece in shapely.get_parts(shapely.intersection(self._thick[lane], way)):
                if piece.is_empty:  # a path may touch a lane's edge up to round-off
                    continue
                corners = shapely.points(shapely.get_coordinates(piece))
                low, high = sorted((way.project(corners[0]), way.project(corners[-1])))
                spans.append([low, high])
            for low, high in _merged(spans):
                if high - low > LEAST:
                    entry, leave = (np.array(way.interpolate(at).coords[0]) for at in (low, high))
                    found.append(Passage(lane, low, high, entry, leave))
        return sorted(found, key=lambda passage: passage.begins)

    def at(self, place: Array) -> int | None:
        """Return the lane that contains a position, (2,) m, or None."""
        within = np.flatnonzero(shapely.dwithin(self.parts, shapely.Point(place), _EDGE))
        return int(within[0]) if len(within) else None


@lru_cache(maxsize=MAPS)
def lanes_of(ways: ShortestPaths, need: float) -> Lanes | None:
    """Return the lanes of a map, cached for all robots of a process; None if it has none."""
    lanes = None if ways.open else Lanes(ways, need)
    return lanes if lanes is not None and len(lanes.parts) else None


def _merged(spans: list[list[float]]) -> list[list[float]]:
    """Join spans that nearly touch."""
    found: list[list[float]] = []
    for low, high in sorted(spans):
        if found and low < found[-1][1] + GRAIN:
            found[-1][1] = max(high, found[-1][1])
        else:
            found.append([low, high])
    return found


def _places(free: shapely.Geometry, lane: shapely.Geometry, reach: float, through: shapely.Geometry) -> Array:
    """Return the positions near a lane that are clear of all through lanes, (k, 2) m."""
    west, south, east, north = lane.buffer(reach).bounds
    columns = np.arange(math.floor(west / GRAIN) * GRAIN, east, GRAIN)
    rows = np.arange(math.floor(south / GRAIN) * GRAIN, north, GRAIN)
    places = np.stack(np.meshgrid(columns, rows), axis=-1).reshape(-1, 2)
    places = places[shapely.contains_xy(free, *places.T)]
    points = shapely.points(places)
    apart = shapely.distance(points, lane)
    clear = apart if through.is_empty else shapely.distance(points, through)
    return np.asarray(places[(apart < reach) & (clear > GRAIN)])
