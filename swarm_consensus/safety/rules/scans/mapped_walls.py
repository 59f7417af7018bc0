"""Tells the returns from mapped walls from all others."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64
from numpy.typing import NDArray

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.scan import Scan

_AIM: Final = 0.01  # rad, heading error that a return on a wall may have
_CELL: Final = 1.0  # m, of the grid that lists the sides
_MOST_STEPS: Final = 100_000  # cells along all sides; longer walls get larger cells


class _Side:
    """A side of a wall, from (x, y) to (u, v), m."""

    def __init__(self, x: float, y: float, u: float, v: float) -> None:
        self.x = x
        self.y = y
        self.east = u - x
        self.north = v - y
        self.length = math.sqrt(self.east * self.east + self.north * self.north)

    def is_within(self, x: float, y: float, distance: float) -> bool:
        east, north = x - self.x, y - self.y
        along = east * self.east + north * self.north
        if along > 0.0:
            share = min(along / (self.length * self.length), 1.0)
            east -= share * self.east
            north -= share * self.north
        return east * east + north * north <= distance * distance


class _SideGrid:
    """The sides of all walls, by the cells that they cross."""

    def __init__(self, walls: Sequence[Prism]) -> None:
        sides: list[_Side] = []
        for wall in walls:
            corners: list[list[float]] = np.asarray(wall.polygon, dtype=float).tolist()
            sides += [_Side(*corners[index - 1], *corners[index]) for index in range(len(corners))]
        self._size = max(_CELL, sum([side.length for side in sides]) / _MOST_STEPS)  # m
        self._cells: dict[tuple[int, int], list[_Side]] = {}
        self.is_empty = not sides
        for side in sides:
            self._add(side)

    def _add(self, side: _Side) -> None:
        steps = 1 + int(side.length / self._size)
        east, north = side.east / steps, side.north / steps
        for step in range(steps):
            x, y = side.x + (step + 0.5) * east, side.y + (step + 0.5) * north
            for key in self._keys(x, y, 0.5 * abs(east), 0.5 * abs(north)):
                listed = self._cells.setdefault(key, [])
                if not listed or listed[-1] is not side:
                    listed.append(side)

    def _keys(self, x: float, y: float, east: float, north: float) -> list[tuple[int, int]]:
        """Return the cells of the box with this centre and these half sides, m."""
        size = self._size
        return [
            (column, row)
            for column in range(math.floor((x - east) / size), math.floor((x + east) / size) + 1)
            for row in range(math.floor((y - north) / size), math.floor((y + north) / size) + 1)
        ]

    def side_within(self, x: float, y: float, distance: float) -> _Side | None:
        """Return any side within a distance of a point, m."""
        for key in self._keys(x, y, distance, distance):
            if key in self._cells:
                for side in self._cells[key]:
                    if side.is_within(x, y, distance):
                        return side
        return None


class WallReturns:
    def __init__(self, config: SafetyConfig) -> None:
        vehicle = config.vehicle
        self._tolerances: list[float] = [model.error + vehicle.uncertainty for model in vehicle.scanners]  # m
        self._grid = PerSite(config, lambda: _SideGrid(config.walls))

    @property
    def is_empty(self) -> bool:
        grid: _SideGrid = self._grid()
        return grid.is_empty

    def among(self, scan: Scan, radius: float) -> NDArray[np.bool_]:
        """Return for each beam whether it ends on a wall of the map within `radius`, m."""
        grid: _SideGrid = self._grid()
        ranges, points = vec[float](scan.ranges), vec[float](scan.points().ravel())
        error = self._tolerances[scan.scanner]
        found = [False] * len(ranges)
        side: _Side | None = None  # of the last beam; the next one mostly ends on it too
        for beam in range(i64(len(ranges))):
            if 0.0 <= ranges[beam] < radius:
                x, y, tolerance = points[2 * beam], points[2 * beam + 1], error + _AIM * ranges[beam]
                if side is None or not side.is_within(x, y, tolerance):
                    side = grid.side_within(x, y, tolerance)
                found[beam] = side is not None
        return np.frombuffer(bytes(found), dtype=np.bool_)
