"""How far a link may reach through walls that only scans have shown. The shield and the explorers' planner both ask.

Every cell that no scan has shown to be free may contain a wall. The cells of that kind in a band around the link form
*stretches*, with free space between them. A stretch counts as one wall if it is as thin as a wall that has been seen
from both sides. Any other counts as unseen space does: two walls, and one more per `WALL_SPACING`. Neighbouring
stretches are joined where that gives fewer.

docs/specification/connectivity.md has the assumptions and the proof.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.safety.wall_density import WALL_SPACING, unmapped_range

CELL: Final = 0.1  # m, as in the robots' maps
THIN: Final = 0.75  # m, the greatest thickness of a stretch that is one wall
CELL_RADIUS: Final = 0.072  # m, of a disc that contains a cell with a millimetre to spare
_SPACING: Final[float] = WALL_SPACING
_RIM: Final = 16  # unseen cells around a window
_NOT_FREE: Final = b"\x00"


class Band:
    """The rectangle that contains the centres of all cells that may touch a link from (x, y) to (u, v). All in m.

    It extends `left` and `right` of the link, `before` its start and `beyond` its end.
    """

    def __init__(
        self, x: float, y: float, u: float, v: float, left: float, right: float, before: float, beyond: float
    ) -> None:
        self.x = x
        self.y = y
        self.u = u
        self.v = v
        self.left = left
        self.right = right
        self.before = before
        self.beyond = beyond

    def widened(self, left: float, right: float, before: float) -> Band:
        left += self.left
        right += self.right
        return Band(self.x, self.y, self.u, self.v, left, right, self.before + before, self.beyond)

    def transposed(self) -> Band:
        return Band(self.y, self.x, self.v, self.u, self.right, self.left, self.before, self.beyond)

    def reversed(self) -> Band:
        return Band(self.u, self.v, self.x, self.y, self.right, self.left, self.beyond, self.before)


class FreeCells:
    """A window of the map from the cell (`west`, `south`) on. `free` is 1 where a scan has shown a cell to be empty."""

    def __init__(self, free: NDArray[np.uint8], west: int, south: int) -> None:
        padded = np.pad(free, _RIM)
        self.columns = _Columns(padded.tobytes(), padded.shape[1], west - _RIM, south - _RIM)
        self.rows = _Columns(padded.T.tobytes(), padded.shape[0], south - _RIM, west - _RIM)


class LinkReach:
    """The radio's range along a link. `wall_ranges` are its ranges through 1, 2, ... walls, and `margin` is c; m.

    Attributes
    ----------
    unseen
        The range that needs no map, m; 0 if there is none.
    visited
        The number of columns of cells that were read so far, which measures the work.
    """

    def __init__(self, radio_range: float, wall_ranges: Sequence[float], margin: float) -> None:
        self.ranges: list[float] = [radio_range, *wall_ranges]
        self.unseen: float = unmapped_range(wall_ranges)[0]
        self.margin = margin
        self.visited = 0
        self._too_many = len([each for each in self.ranges if each > self.unseen])  # walls that leave no more than that

    def along(self, cells: FreeCells, band: Band) -> float:
        """Return the distance, m, up to which frames certainly pass between any two points at the ends of a band."""
        columns = cells.columns
        if abs(band.v - band.y) > abs(band.u - band.x):
            columns = cells.rows
            band = band.transposed()
        if band.u < band.x:
            band = band.reversed()
        self.visited += int((band.u - band.x) / CELL) + 1
        stretches = columns.stretches(band, self._too_many)
        walls = self._too_many if stretches is None else stretches.walls(band, self.margin, self._too_many)
        return self.ranges[walls] if walls < self._too_many else self.unseen


class _Stretches:
    """For each column of a band that is not all free, the lowest and the highest such cell."""

    def __init__(self) -> None:
        self.columns: list[int] = []
        self.lowest: list[int] = []
        self.highest: list[int] = []
        self.starts: list[int] = []  # the index in those lists at which each stretch begins

    def walls(self, band: Band, margin: float, too_many: int) -> int:
        """Return the fewest walls that any way of joining neighbouring stretches counts, at most `too_many`."""
        borders = [*self.starts, len(self.columns)]
        fewest = [0]  # in the stretches before each border
        for last in range(1, len(borders)):
            least = too_many
            for first in range(last):
                if fewest[first] + 1 < least:
                    walls = self._walls_in(borders[first], borders[last], band, margin)
                    if walls > 1:  # only the parts of one wall, such as both sides of a door, count less than one each
                        walls = max(walls, last - first)
                    least = min(least, fewest[first] + walls)
            fewest.append(least)
        return fewest[-1]

    def _walls_in(self, first: int, last: int, band: Band, margin: float) -> int:
        wide = self.columns[last - 1] - self.columns[first]
        high = max(self.highest[first:last]) - min(self.lowest[first:last])
        size = CELL * math.sqrt(wide * wide + high * high) + 2.0 * CELL_RADIUS
        unseen = 2 + int(size / _SPACING)
        if size > 3.0 * _SPACING:
            return unseen
        thickness, east, north = _thinnest(self._outline(first, last))
        thickness = CELL * thickness + 2.0 * CELL_RADIUS
        if thickness > THIN:
            return unseen
        if size < _SPACING:
            return 1
        # A longer wall must be crossed so steeply that each line between the robots meets only a short part of it.
        x, y = band.u - band.x, band.v - band.y
        length = max(math.sqrt(x * x + y * y), CELL)
        steepness = abs(x * north - y * east) / length
        return 1 if steepness >= (thickness + margin) / _SPACING + (band.left + band.right) / length else unseen

    def _outline(self, first: int, last: int) -> list[tuple[int, int]]:
        """Return the corners of the convex hull of some columns, counter-clockwise."""
        lower = _left_turns([(self.columns[index], self.lowest[index]) for index in range(first, last)])
        upper = _left_turns([(self.columns[index], self.highest[index]) for index in range(last - 1, first - 1, -1)])
        return lower + upper


class _Columns:
    """The cells of a window, column by column, so that the part of a column within a band is one run of bytes."""

    def __init__(self, cells: bytes, height: int, west: int, south: int) -> None:
        self._cells = cells
        self._height = height
        self._west = west
        self._south = south

    def stretches(self, band: Band, too_many: int) -> _Stretches | None:
        """Read a band that leads more east than north or south. None: it leaves the window, or has `too_many` walls."""
        x, y = band.x / CELL - self._west - 0.5, band.y / CELL - self._south - 0.5
        east, north = (band.u - band.x) / CELL, (band.v - band.y) / CELL
        length = math.sqrt(east * east + north * north)
        east, north = (east / length, north / length) if length > 0.0 else (1.0, 0.0)
        left, right = band.left / CELL, band.right / CELL
        first, last = -band.before / CELL, length + band.beyond / CELL
        west = math.ceil(x + first * east + min(-left * north, right * north))
        found, previous = _Stretches(), -2
        for column in range(west, math.floor(x + last * east + max(-left * north, right * north)) + 1):
            ahead = column - x
            low, high = (ahead * north - right) / east, (ahead * north + left) / east
            if north != 0.0:
                one, other = (first - ahead * east) / north, (last - ahead * east) / north
                low, high = max(low, min(one, other)), min(high, max(one, other))
            bottom, top = math.ceil(y + low), math.floor(y + high) + 1
            offset = column * self._height
            if top <= bottom:
                continue
            if column < 0 or bottom < 0 or top > self._height or offset >= len(self._cells):
                return None
            lowest = self._cells.find(_NOT_FREE, offset + bottom, offset + top)
            if lowest < 0:
                continue
            if too_many <= 1:
                return None
            if column > previous + 1:
                found.starts.append(len(found.columns))
            previous = column
            found.columns.append(column)
            found.lowest.append(lowest - offset)
            found.highest.append(self._cells.rfind(_NOT_FREE, lowest, offset + top) - offset)
        return found


def _left_turns(points: list[tuple[int, int]]) -> list[tuple[int, int]]:
    """Return one side of a convex hull, by Andrew's monotone chain."""
    chain: list[tuple[int, int]] = []
    for x, y in points:
        while len(chain) > 1:
            a, b = chain[-2]
            c, d = chain[-1]
            if (c - a) * (y - b) > (d - b) * (x - a):
                break
            chain.pop()
        chain.append((x, y))
    return chain


def _thinnest(corners: list[tuple[int, int]]) -> tuple[float, float, float]:
    """Return the width of the thinnest strip around a convex polygon, and a unit vector along that strip."""
    best = (math.inf, 1.0, 0.0)
    a, b = corners[-1]
    for c, d in corners:
        if c != a or d != b:
            length = math.sqrt((c - a) * (c - a) + (d - b) * (d - b))
            width = max([(c - a) * (y - b) - (d - b) * (x - a) for x, y in corners]) / length
            if width < best[0]:
                best = (width, (c - a) / length, (d - b) / length)
        a, b = c, d
    return best if best[0] < math.inf else (0.0, 1.0, 0.0)
