"""The heights of the ground."""

from __future__ import annotations

import math
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Terrain:
    """A grid of ground heights in the world frame. It is bilinear between its points, and level beyond its edges."""

    west: float  # m, of the first point of each row
    south: float  # m, of the first row
    cell: float  # m between neighbouring points
    rows: tuple[tuple[float, ...], ...]  # m, at least 2 by 2
    error: float  # m by which the true ground may be higher
    clearance: float  # m, least height of a drone's centre above the ground in flight
    ceiling: float = math.inf  # m, its greatest height above the grid

    def height(self, x: float, y: float) -> float:
        """Return the altitude of the ground at a point, m."""
        column, east = _cell((x - self.west) / self.cell, len(self.rows[0]))
        row, north = _cell((y - self.south) / self.cell, len(self.rows))
        below, above = _along(self.rows[row], column, east), _along(self.rows[row + 1], column, east)
        return below + north * (above - below)

    def top(self, west: float, south: float, east: float, north: float) -> float:
        """Return an altitude that the true ground does not exceed in a box, m."""
        return self.relief(west, south, east, north)[1] + self.error

    def relief(self, west: float, south: float, east: float, north: float) -> tuple[float, float]:
        """Return the lowest and the highest altitude of the grid in a box, m.

        A bilinear surface has its extremes over a rectangle at corners, so it suffices to visit the crossings of the
        grid's lines and the box's sides. The work is bounded by the size of the grid.
        """
        first, start = _cell((west - self.west) / self.cell, len(self.rows[0]))
        last, end = _cell((east - self.west) / self.cell, len(self.rows[0]))
        lowest, below = _cell((south - self.south) / self.cell, len(self.rows))
        highest, above = _cell((north - self.south) / self.cell, len(self.rows))
        lines = [
            (_along(row, first, start), _along(row, last, end), *row[first + 1 : last + 1])
            for row in self.rows[lowest : highest + 2]
        ]
        heights = _between(lines[0], lines[1], below) + _between(lines[-2], lines[-1], above)
        for line in lines[1:-1]:
            heights.extend(line)
        return min(heights), max(heights)


def _cell(place: float, count: int) -> tuple[int, float]:
    """Return the cell that contains a position along `count` points, and the share of the cell before it."""
    place = min(place, count - 1.0) if place > 0.0 else 0.0
    cell = min(int(place), count - 2)
    return cell, place - cell


def _along(row: tuple[float, ...], cell: int, share: float) -> float:
    return row[cell] + share * (row[cell + 1] - row[cell])


def _between(first: tuple[float, ...], second: tuple[float, ...], share: float) -> list[float]:
    """Return the heights on a line that lies at a `share` of the way between two lines."""
    return [one + share * (other - one) for one, other in zip(first, second, strict=True)]
