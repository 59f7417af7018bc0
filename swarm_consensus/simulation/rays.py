"""Planar ray casting against polygons and discs, shared by all physics backends.

Each shape is tested only against the beams in the angle that it subtends, so the cost grows with the number of nearby
edges plus the number of crossings, not with their product.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import lru_cache
from typing import Final, TypeAlias

import numpy as np
import shapely
from librt.vecs import vec
from mypy_extensions import i64
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.utilities.arrays import Array

_CELL: Final = 2.0  # m, side of the squares for which the edges in range are cached
_MARGIN: Final = 0.5  # m, in multiples of which a square is widened for a moving scanner
_ALONG: Final = 1e-6  # m, extent of an edge across a beam below which they count as parallel
_GRAZE: Final = 1e-9  # rad by which a shape is widened, so that no beam slips through a corner

Points: TypeAlias = NDArray[np.complex128]
Indices: TypeAlias = NDArray[np.intp]


class _Piece:
    """The `count` beams from the index `offset` on, which start at (x, y), m. `first` and `step` are in rad."""

    def __init__(self, x: float, y: float, first: float, step: float, offset: i64, count: i64) -> None:
        self.x = x
        self.y = y
        self.step = step
        self.offset = offset
        self.count = count
        self._cos = math.cos(first)
        self._sin = math.sin(first)
        span = step * float(count - 1)
        self._is_convex = span < math.pi
        self._last_cos = math.cos(span)
        self._last_sin = math.sin(span)

    def local(self, x: float, y: float) -> tuple[float, float]:
        """Return a point in the frame whose x axis is the first beam, m."""
        east, north = x - self.x, y - self.y
        return east * self._cos + north * self._sin, north * self._cos - east * self._sin

    def misses(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether an edge between two `local` points lies wholly to one side of all beams."""
        if not self._is_convex:
            return False
        cos, sin = self._last_cos, self._last_sin
        return max(y, v) < -_ALONG or min(y * cos - x * sin, v * cos - u * sin) > _ALONG

    def beams(self, low: float, high: float) -> tuple[i64, i64]:
        """Return the indices from the first beam between two angles to behind the last one; rad from the x axis."""
        first: i64 = math.ceil(max(low, 0.0) / self.step)
        end: i64 = math.floor(high / self.step) + 1
        return self.offset + first, self.offset + min(end, self.count)


class Fan:
    """The beams of one sweep: `count` of them, counter-clockwise from `first` in steps of `step`, rad.

    The sweep of a moving scanner consists of pieces: each argument is then an array with one entry per piece.
    Points are complex numbers, m.
    """

    def __init__(self, origin: ArrayLike, first: ArrayLike, step: ArrayLike, count: ArrayLike) -> None:
        self.origins: Points = np.array(origin, complex, ndmin=1)
        places: list[complex] = self.origins.tolist()
        firsts: list[float] = np.array(first, float, ndmin=1).tolist()
        steps: list[float] = np.array(step, float, ndmin=1).tolist()
        counts: list[int] = np.array(count, ndmin=1).tolist()
        self.origin = places[0]
        self.spread: float = max([abs(place - self.origin) for place in places])  # m, of the other pieces' origins
        self._pieces: list[_Piece] = []
        self._ranges = vec[float]([math.inf] * sum(counts))
        self._cos = vec[float](self._ranges)  # of each beam in the frame of its piece
        self._sin = vec[float](self._ranges)
        offset: i64 = 0
        for index, place in enumerate(places):
            self._add_piece(_Piece(place.real, place.imag, firsts[index], steps[index], offset, counts[index]))
            offset += counts[index]

    def _add_piece(self, piece: _Piece) -> None:
        self._pieces.append(piece)
        x, y, cos, sin = 1.0, 0.0, math.cos(piece.step), math.sin(piece.step)
        for beam in range(piece.offset, piece.offset + piece.count):
            self._cos[beam] = x
            self._sin[beam] = y
            x, y = x * cos - y * sin, y * cos + x * sin

    @property
    def ranges(self) -> Array:
        """A new array with each beam's distance to the nearest shape added so far, m."""
        return np.array(self._ranges)

    def blind(self, pieces: Sequence[bool]) -> None:
        """Make every range 0 in the pieces of a mask, because their origins are inside a shape."""
        for index, piece in enumerate(self._pieces):
            if pieces[index]:
                self._blind(piece)

    def _blind(self, piece: _Piece) -> None:
        for beam in range(piece.offset, piece.offset + piece.count):
            self._ranges[beam] = 0.0

    def add_edges(self, starts: Points, ends: Points) -> None:
        """Add the edges of counter-clockwise polygons that do not contain the origin."""
        first, second = _numbers(starts), _numbers(ends)
        for piece in self._pieces:
            for index in range(0, i64(len(first)), 2):
                x, y = piece.local(first[index], first[index + 1])
                u, v = piece.local(second[index], second[index + 1])
                if x * v - y * u < 0.0 and not piece.misses(x, y, u, v):  # it faces the origin
                    self._add_edge(piece, x, y, u, v)

    def _add_edge(self, piece: _Piece, x: float, y: float, u: float, v: float) -> None:
        cross, ranges = x * v - y * u, self._ranges
        low, high = _sector(math.atan2(v, u), math.atan2(-cross, x * u + y * v))
        for turn in (0.0, math.tau):
            first, end = piece.beams(low - turn, high - turn)
            for beam in range(first, end):
                across = (v - y) * self._cos[beam] - (u - x) * self._sin[beam]
                # the quotient is ill-conditioned for a beam along an edge, which cannot meet it before its nearer end
                distance = cross / across if across <= -_ALONG else math.sqrt(min(x * x + y * y, u * u + v * v))
                ranges[beam] = min(ranges[beam], distance)

    def add_discs(self, centres: Points, radii: Array) -> None:
        """Add discs. One that contains the origin makes every range 0."""
        numbers = _numbers(centres)
        for index in range(i64(len(radii))):
            self.add_disc(numbers[2 * index], numbers[2 * index + 1], float(radii[index]))

    def add_disc(self, x: float, y: float, radius: float) -> None:
        for piece in self._pieces:
            u, v = piece.local(x, y)
            if u * u + v * v > radius * radius:
                self._add_disc(piece, u, v, radius)
            else:
                self._blind(piece)

    def _add_disc(self, piece: _Piece, x: float, y: float, radius: float) -> None:
        half, ranges = math.asin(min(radius / math.sqrt(x * x + y * y), 1.0)), self._ranges
        low, high = _sector(math.atan2(y, x) - half, 2.0 * half)
        for turn in (0.0, math.tau):
            first, end = piece.beams(low - turn, high - turn)
            for beam in range(first, end):
                cos, sin = self._cos[beam], self._sin[beam]
                along, across = x * cos + y * sin, y * cos - x * sin
                ranges[beam] = min(ranges[beam], along - math.sqrt(max(radius * radius - across * across, 0.0)))


def _sector(start: float, width: float) -> tuple[float, float]:
    """Return the ends of a sector, widened by `_GRAZE`, of which the first is within one turn from 0; rad."""
    low = (start - _GRAZE) % math.tau
    return low, low + width + 2.0 * _GRAZE


def _numbers(points: Points) -> vec[float]:
    """Return x and y of each point in turn."""
    return vec[float](np.ascontiguousarray(points, dtype=complex).view(float))


class Outlines:
    """Simple polygons, each given by its corners in m, indexed for ray casting."""

    def __init__(self, polygons: Sequence[Sequence[Sequence[float]]]) -> None:
        self._shapes = np.array([shapely.Polygon(corners) for corners in polygons], dtype=object)
        shapely.prepare(self._shapes)
        self._tree = shapely.STRtree(self._shapes)
        rings = shapely.get_exterior_ring(self._shapes)
        points, owner = shapely.get_coordinates(
            np.where(shapely.is_ccw(rings), rings, shapely.reverse(rings)), return_index=True
        )
        corners, joined = points[:, 0] + 1j * points[:, 1], owner[:-1] == owner[1:]
        self._starts, self._ends, self._owner = corners[:-1][joined], corners[1:][joined], owner[1:][joined]
        self._near = lru_cache(maxsize=512)(self._search)

    def add_to(self, fan: Fan, beam_range: float, solid: NDArray[np.bool_] | None = None) -> None:
        """Add the edges within `beam_range` m to a fan, and blind it if it begins inside a polygon.

        Only the polygons in the mask `solid` count; None stands for all.
        """
        x, y, spread = fan.origin.real, fan.origin.imag, fan.spread
        margin = _MARGIN * math.ceil(spread / _MARGIN)
        starts, ends, owner, boxes = self._near(round(x / _CELL), round(y / _CELL), beam_range, margin)
        for polygon, west, south, east, north in boxes:
            is_near = west - spread <= x <= east + spread and south - spread <= y <= north + spread
            if is_near and (solid is None or solid[polygon]):
                fan.blind(shapely.intersects_xy(self._shapes[polygon], fan.origins.real, fan.origins.imag).tolist())
        if solid is None or solid.all():
            fan.add_edges(starts, ends)
        else:
            fan.add_edges(starts[solid[owner]], ends[solid[owner]])

    def _search(
        self, column: int, row: int, beam_range: float, margin: float
    ) -> tuple[Points, Points, Indices, list[tuple[int, float, float, float, float]]]:
        """Return the ends and the polygon of each edge in range of a cell, and the polygons that overlap the cell.

        The cell is wider by a `margin`, m. Each overlapping polygon comes with its bounds.
        """
        x, y, half = _CELL * column, _CELL * row, 0.5 * _CELL + margin
        off = np.abs(0.5 * (self._starts + self._ends) - complex(x, y)) - 0.5 * np.abs(self._ends - self._starts)
        near = off <= beam_range + math.sqrt(2.0) * half
        local = self._tree.query(shapely.box(x - half, y - half, x + half, y + half)).tolist()
        boxes = [(polygon, *self._shapes[polygon].bounds) for polygon in local]
        return self._starts[near], self._ends[near], self._owner[near], boxes
