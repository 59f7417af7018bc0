"""A uniform grid of obstacle edges, for fast point and segment queries.

Results are exact up to rounding error, so callers must keep a larger margin from the edges.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely
from mypy_extensions import i64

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


class EdgeGrid:
    """A spatial index of the polygons of `shape`, m."""

    def __init__(self, shape: shapely.Geometry) -> None:
        points, ring = shapely.get_coordinates(shapely.get_rings(shapely.get_parts(shape)), return_index=True)
        ends: list[list[float]] = np.hstack((points[:-1], points[1:]))[ring[:-1] == ring[1:]].tolist()
        edges = [_Edge(x, y, u, v) for x, y, u, v in ends]
        west, south, east, north = shapely.bounds(shape).tolist() if edges else (0.0, 0.0, 1.0, 1.0)
        self._west: float = west
        self._south: float = south
        side = max(math.sqrt((east - west) * (north - south) / (len(edges) + 1)), (east - west) / _MOST)
        self._side: float = max(side, (north - south) / _MOST, _SLACK)
        self._columns: i64 = int((east - west) / self._side) + 1
        self._lines: i64 = int((north - south) / self._side) + 1
        self._cells: list[list[_Edge]] = [[] for _ in range(self._columns * self._lines)]
        self._rows: list[list[_Edge]] = [[] for _ in range(self._lines)]
        for edge in edges:
            column, last = self._column(min(edge.x, edge.u)), self._column(max(edge.x, edge.u))
            for line in range(self._line(min(edge.y, edge.v)), self._line(max(edge.y, edge.v)) + 1):
                self._rows[line].append(edge)
                for number in range(column, last + 1):
                    self._cells[line * self._columns + number].append(edge)

    def holds(self, x: float, y: float) -> bool:
        """Return whether a point, m, is inside a polygon."""
        inside = False
        for edge in self._rows[self._line(y)]:
            if (edge.y > y) != (edge.v > y):
                share = (y - edge.y) / (edge.v - edge.y)
                if edge.x + share * (edge.u - edge.x) > x:
                    inside = not inside
        return inside

    def cuts(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether the segment from (x, y) to (u, v), m, intersects a polygon."""
        return self.holds(x, y) or self._meets([(x, y), (u, v)])

    def cuts_into(self, corners: list[tuple[float, float]]) -> bool:
        """Return whether an edge intersects the convex hull of `corners`, m."""
        return self._meets(_hull(corners))

    def _meets(self, corners: list[tuple[float, float]]) -> bool:
        """Test the edges in the cells that a convex shape touches, row by row."""
        low, high = corners[0][1], corners[0][1]
        for _, y in corners:
            low, high = min(low, y), max(high, y)
        straight = len(corners) == 2
        (x, y), (u, v) = corners[0], corners[1]
        first, last = self._line(low - _SLACK), self._line(high + _SLACK)
        for line in range(first, last + 1):
            # the outermost rows extend to infinity
            south = low if line == first else self._south + float(line) * self._side - _SLACK
            north = high if line == last else self._south + float(line + 1) * self._side + _SLACK
            west, east = _between(corners, south, north)
            start = line * self._columns
            for cell in range(start + self._column(west - _SLACK), start + self._column(east + _SLACK) + 1):
                for edge in self._cells[cell]:
                    if edge.meets(x, y, u, v) if straight else edge.enters(corners):
                        return True
        return False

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
