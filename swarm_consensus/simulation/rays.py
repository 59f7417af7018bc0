"""Planar ray casting against polygons and discs, shared by all physics backends.

Each shape is tested only against the beams in the angle that it subtends, so the cost grows with the number of nearby
edges plus the number of crossings, not with their product.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import lru_cache
from typing import TypeAlias

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array

_CELL = 2.0  # m, side of the squares for which the edges in range are cached
_MARGIN = 0.5  # m, in multiples of which a square is widened for a moving scanner
_ALONG = 1e-6  # m, extent of an edge across a beam below which they count as parallel
_GRAZE = 1e-9  # rad by which a shape is widened, so that no beam slips through a corner

Points: TypeAlias = NDArray[np.complex128]
Indices: TypeAlias = NDArray[np.intp]


class Fan:
    """The beams of one sweep: `count` of them, counter-clockwise from `first` in steps of `step`, rad.

    The sweep of a moving scanner consists of pieces: each argument is then an array with one entry per piece.
    Points are complex numbers, m. `ranges`, m, holds for each beam the distance to the nearest shape added so far.
    """

    def __init__(
        self, origin: complex | Points, first: float | Array, step: float | Array, count: int | Indices
    ) -> None:
        self.origins: Points = np.array(origin, complex, ndmin=1)
        self._steps, self._counts = np.array(step, float, ndmin=1), np.array(count, np.intp, ndmin=1)
        self._offsets = self._counts.cumsum() - self._counts  # the first beam of each piece
        self._turns = np.array([complex(math.cos(each), -math.sin(each)) for each in np.ravel(first).tolist()])
        places = self.origins.tolist()
        self.origin: complex = places[0]
        self.spread: float = max([abs(place - self.origin) for place in places])  # m, of the other pieces' origins
        self._back = _rotations(tuple(self._steps.tolist()), tuple(self._counts.tolist()))
        self.ranges: Array = np.full(len(self._back), np.inf)

    def blind(self, pieces: NDArray[np.bool_]) -> None:
        """Make every range 0 in the pieces of a mask, because their origins are inside a shape."""
        self.ranges[pieces.repeat(self._counts)] = 0.0

    def add_edges(self, starts: Points, ends: Points) -> None:
        """Add the edges of counter-clockwise polygons that do not contain the origin."""
        start, end = starts - self.origins[:, None], ends - self.origins[:, None]
        cross = start.real * end.imag - start.imag * end.real
        facing = cross < 0.0
        piece = facing.nonzero()[0]
        turn = self._turns[piece]
        start, end, cross = start[facing] * turn, end[facing] * turn, cross[facing]
        low = np.arctan2(end.imag, end.real)
        edge, beam = self._covered(piece, low, (np.arctan2(start.imag, start.real) - low) % math.tau)
        across = ((end - start)[edge] * self._back[beam]).imag
        # the quotient is ill-conditioned for a beam along an edge, which cannot meet it before its nearer end
        ranges = cross[edge] / np.minimum(across, -1e-100)
        along = (across > -_ALONG).nonzero()[0]
        if len(along):
            ranges[along] = np.minimum(np.abs(start[edge[along]]), np.abs(end[edge[along]]))
        np.minimum.at(self.ranges, beam, ranges)

    def add_discs(self, centres: Points, radii: Array) -> None:
        """Add discs. One that contains the origin makes every range 0."""
        centre = (centres - self.origins[:, None]) * self._turns[:, None]
        distance = np.abs(centre)
        outside = distance > radii
        piece, disc = outside.nonzero()
        centre, radii = centre[outside], radii[disc]
        half = np.arcsin(radii / distance[outside])
        disc, beam = self._covered(piece, np.angle(centre) - half, 2.0 * half)
        seen = centre[disc] * self._back[beam]
        np.minimum.at(self.ranges, beam, seen.real - np.sqrt(np.maximum(radii[disc] ** 2 - seen.imag**2, 0.0)))
        if len(piece) < outside.size:
            self.blind(~outside.all(axis=1))

    def _covered(self, piece: Indices, low: Array, width: Array) -> tuple[Indices, Indices]:
        """Return all pairs of a sector and a beam in it. Sectors begin at `low` from their piece's first beam, rad."""
        low = (low - _GRAZE) % math.tau
        high = low + (width + 2.0 * _GRAZE)
        wraps = (high >= math.tau).nonzero()[0]
        sector = np.concatenate((np.arange(len(low)), wraps))
        piece = piece[sector]
        step = self._steps[piece]
        first = np.ceil(np.concatenate((low, np.zeros(len(wraps)))) / step).astype(np.intp)
        last = (np.concatenate((high, high[wraps] - math.tau)) / step).astype(np.intp)
        counts = np.maximum(np.minimum(last + 1, self._counts[piece]) - first, 0)
        sector = sector.repeat(counts)
        return sector, np.arange(len(sector)) + (self._offsets[piece] + first + counts - counts.cumsum()).repeat(counts)


@lru_cache(maxsize=64)
def _rotations(steps: tuple[float, ...], counts: tuple[int, ...]) -> Points:
    """Return the factors that turn each beam onto the real axis."""
    angles = [-1j * step * np.arange(count) for step, count in zip(steps, counts, strict=True)]
    return np.asarray(np.exp(np.concatenate(angles)))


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

    def edges(self, fan: Fan, beam_range: float, solid: NDArray[np.bool_] | None = None) -> tuple[Points, Points]:
        """Return the edges within `beam_range` m for `Fan.add_edges`, and blind a fan that begins inside a polygon.

        Only the polygons in the mask `solid` count; None stands for all.
        """
        x, y, spread = fan.origin.real, fan.origin.imag, fan.spread
        margin = _MARGIN * math.ceil(spread / _MARGIN)
        starts, ends, owner, boxes = self._near(round(x / _CELL), round(y / _CELL), beam_range, margin)
        for polygon, west, south, east, north in boxes:
            is_near = west - spread <= x <= east + spread and south - spread <= y <= north + spread
            if is_near and (solid is None or solid[polygon]):
                fan.blind(shapely.intersects_xy(self._shapes[polygon], fan.origins.real, fan.origins.imag))
        if solid is None or solid.all():
            return starts, ends
        return starts[solid[owner]], ends[solid[owner]]

    def add_to(self, fan: Fan, beam_range: float, solid: NDArray[np.bool_]) -> None:
        """Add the polygons in the mask `solid` to a fan, as far as they are within `beam_range` m of its origin."""
        fan.add_edges(*self.edges(fan, beam_range, solid))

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
