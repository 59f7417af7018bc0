"""A uniform grid of obstacle edges, for fast point and segment queries.

Results are exact up to rounding error, so callers must keep a larger margin from the edges.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely
from mypy_extensions import i64

from swarm_consensus.utilities.arrays import Array

_MOST: Final = 200  # maximum number of cells per axis
_SLACK: Final = 1e-9  # m, margin when selecting cells


class _Edge:
    """The segment from (x, y) to (u, v), m."""

    __slots__ = ("u", "v", "x", "y")

    def __init__(self, x: float, y: float, u: float, v: float) -> None:
        self.x, self.y, self.u, self.v = x, y, u, v

    def meets(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether the edge intersects the segment from (x, y) to (u, v)."""
        along_x, along_y = self.u - self.x, self.v - self.y
        one, other = (
            along_x * (y - self.y) - along_y * (x - self.x),
            along_x * (v - self.y) - along_y * (u - self.x),
        )
        if one * other > 0.0:
            return False
        way_x, way_y = u - x, v - y
        here, there = way_x * (self.y - y) - way_y * (self.x - x), way_x * (self.v - y) - way_y * (self.u - x)
        if here * there > 0.0:
            return False
        if one != 0.0 or other != 0.0:
            return True
        # collinear
        return (
            max(x, u) >= min(self.x, self.u)
            and max(self.x, self.u) >= min(x, u)
            and max(y, v) >= min(self.y, self.v)
            and max(self.y, self.v) >= min(y, v)
        )

    def enters(self, corners: list[tuple[float, float]]) -> bool:
        """Return whether the edge intersects a convex polygon with counter-clockwise corners."""
        first, last = 0.0, 1.0  # parameter range of the edge that may be inside
        a, b = corners[-1]
        for c, d in corners:
            side_x, side_y = c - a, d - b
            begins = side_x * (self.y - b) - side_y * (self.x - a)  # positive on the inner side
            ends = side_x * (self.v - b) - side_y * (self.u - a)
            if begins < 0.0 and ends < 0.0:
                return False
            if begins < 0.0:
                first = max(first, begins / (begins - ends))
            elif ends < 0.0:
                last = min(last, begins / (begins - ends))
            a, b = c, d
        return first <= last


class _Row:
    """The edges that touch one row of the grid, and those of each of its cells."""

    def __init__(self, columns: int) -> None:
        self.edges: list[_Edge] = []
        self.cells: list[list[_Edge]] = [[] for _ in range(columns)]


class EdgeGrid:
    """A spatial index of the polygons of `shape`, m. Each row is filled on first use."""

    def __init__(self, shape: shapely.Geometry) -> None:
        points, ring = shapely.get_coordinates(shapely.get_rings(shapely.get_parts(shape)), return_index=True)
        self._ends: Array = np.hstack((points[:-1], points[1:]))[ring[:-1] == ring[1:]]  # (k, 4) m
        self._low: Array = np.minimum(self._ends[:, 1], self._ends[:, 3])
        self._high: Array = np.maximum(self._ends[:, 1], self._ends[:, 3])
        count = len(self._ends)
        west, south, east, north = shapely.bounds(shape).tolist() if count else (0.0, 0.0, 1.0, 1.0)
        self._west: float = west
        self._south: float = south
        side = max(math.sqrt((east - west) * (north - south) / (count + 1)), (east - west) / _MOST)
        self._side: float = max(side, (north - south) / _MOST, _SLACK)
        self._columns: i64 = int((east - west) / self._side) + 1
        self._lines: i64 = int((north - south) / self._side) + 1
        self._rows: list[_Row | None] = [None for _ in range(self._lines)]
        self._blocker: _Edge | None = None  # of the last segment; it often blocks the next one too

    def fill(self) -> None:
        """Fill all rows now, so that no query has to."""
        for line in range(self._lines):
            self._row(line)

    def holds(self, x: float, y: float) -> bool:
        """Return whether a point, m, is inside a polygon."""
        inside = False
        for edge in self._row(self._line(y)).edges:
            if (edge.y > y) != (edge.v > y):
                share = (y - edge.y) / (edge.v - edge.y)
                if edge.x + share * (edge.u - edge.x) > x:
                    inside = not inside
        return inside

    def cuts(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether the segment from (x, y) to (u, v), m, intersects a polygon."""
        blocker = self._blocker
        if blocker is not None and blocker.meets(x, y, u, v):
            return True
        low, high = min(y, v), max(y, v)
        first, last = self._line(low - _SLACK), self._line(high + _SLACK)
        for step in range(last - first + 1):
            line = first + step if y <= v else last - step  # the nearest walls first
            one, other = x, u
            if first < last and low < high:
                south, north = self._band(line, low, high)
                one, other = x + (south - y) / (v - y) * (u - x), x + (north - y) / (v - y) * (u - x)
            cells = self._row(line).cells
            for column in range(self._column(min(one, other) - _SLACK), self._column(max(one, other) + _SLACK) + 1):
                for edge in cells[column]:
                    if edge.meets(x, y, u, v):
                        self._blocker = edge
                        return True
        return self.holds(x, y)

    def cuts_into(self, corners: list[tuple[float, float]]) -> bool:
        """Return whether an edge intersects the convex hull of `corners`, m, which must have an area."""
        corners = _hull(corners)
        low, high = corners[0][1], corners[0][1]
        for _, y in corners:
            low, high = min(low, y), max(high, y)
        for line in range(self._line(low - _SLACK), self._line(high + _SLACK) + 1):
            south, north = self._band(line, low, high)
            west, east = _between(corners, south, north)
            cells = self._row(line).cells
            for column in range(self._column(west - _SLACK), self._column(east + _SLACK) + 1):
                for edge in cells[column]:
                    if edge.enters(corners):
                        return True
        return False

    def _band(self, line: i64, low: float, high: float) -> tuple[float, float]:
        """Return the part of a range of y, m, that lies in a row. What lies outside the grid has no edges."""
        south = self._south + float(line) * self._side
        return min(max(south - _SLACK, low), high), max(min(south + self._side + _SLACK, high), low)

    def _row(self, line: i64) -> _Row:
        row = self._rows[line]
        if row is None:
            row = self._rows[line] = _Row(int(self._columns))
            south, north = self._band(line, -math.inf, math.inf)
            ends: list[list[float]] = self._ends[(self._high >= south) & (self._low <= north)].tolist()
            for x, y, u, v in ends:
                edge = _Edge(x, y, u, v)
                row.edges.append(edge)
                for column in range(self._column(min(x, u)), self._column(max(x, u)) + 1):
                    row.cells[column].append(edge)
        return row

    def _column(self, x: float) -> i64:
        number = math.floor(min(max((x - self._west) / self._side, 0.0), float(self._columns - 1)))
        return i64(number)

    def _line(self, y: float) -> i64:
        number = math.floor(min(max((y - self._south) / self._side, 0.0), float(self._lines - 1)))
        return i64(number)


def _between(corners: list[tuple[float, float]], south: float, north: float) -> tuple[float, float]:
    """Return the x range of a convex shape between two values of y, m."""
    west, east = math.inf, -math.inf
    a, b = corners[-1]
    for c, d in corners:
        begins, ends = (a, b), (c, d)
        if b > d:
            begins, ends = ends, begins
        if begins[1] <= north and ends[1] >= south:
            height = ends[1] - begins[1]
            for y in (max(begins[1], south), min(ends[1], north)):
                x = begins[0] if height == 0.0 else begins[0] + (y - begins[1]) / height * (ends[0] - begins[0])
                west, east = min(west, x), max(east, x)
            if height == 0.0:
                west, east = min(west, ends[0]), max(east, ends[0])
        a, b = c, d
    return west, east


def _hull(points: list[tuple[float, float]]) -> list[tuple[float, float]]:
    """Return the convex hull, counter-clockwise (monotone chain)."""
    points = sorted(points)
    found: list[tuple[float, float]] = []
    for side in (points, points[::-1]):
        begin = len(found)
        for x, y in side:
            while len(found) > begin + 1:
                (a, b), (c, d) = found[-2], found[-1]
                if (c - a) * (y - b) - (d - b) * (x - a) > 0.0:
                    break
                found.pop()
            found.append((x, y))
        found.pop()
    return found
