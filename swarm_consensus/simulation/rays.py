"""Planar ray casting against polygons and discs, shared by all physics backends.

Each shape is tested only against the beams in the angle that it subtends, so the cost grows with the number of nearby
edges plus the number of crossings, not with their product.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import lru_cache

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array

_CELL = 2.0  # m, side of the squares for which the edges in range are cached
_ALONG = 1e-6  # m, extent of an edge across a beam below which they count as parallel
_GRAZE = 1e-9  # rad by which a shape is widened, so that no beam slips through a corner


class Fan:
    """The beams of one sweep: `count` of them, counter-clockwise from `first` in steps of `step`, rad.

    Points are complex numbers, m. `ranges`, (count,) m, holds the distance to the nearest shape added so far.
    """

    def __init__(self, origin: complex, first: float, step: float, count: int) -> None:
        self.origin = origin
        self.ranges: Array = np.full(count, np.inf)
        self._turn, self._step = complex(math.cos(first), -math.sin(first)), step
        self._back = _rotations(step, count)

    def add_edges(self, starts: NDArray[np.complex128], ends: NDArray[np.complex128]) -> None:
        """Add the edges of counter-clockwise polygons that do not contain the origin."""
        start, end = starts - self.origin, ends - self.origin
        cross = start.real * end.imag - start.imag * end.real
        facing = np.flatnonzero(cross < 0.0)
        start, end, cross = start[facing] * self._turn, end[facing] * self._turn, cross[facing]
        low = np.angle(end)
        edge, beam = self._covered(low, (np.angle(start) - low) % math.tau)
        across = ((end - start)[edge] * self._back[beam]).imag
        # the quotient is ill-conditioned for a beam along an edge, which cannot meet it before its nearer end
        ranges = cross[edge] / np.minimum(across, -1e-100)
        along = np.flatnonzero(across > -_ALONG)
        if len(along):
            ranges[along] = np.minimum(np.abs(start[edge[along]]), np.abs(end[edge[along]]))
        np.minimum.at(self.ranges, beam, ranges)

    def add_discs(self, centres: NDArray[np.complex128], radii: Array) -> None:
        """Add discs. One that contains the origin makes every range 0."""
        centre = (centres - self.origin) * self._turn
        distance = np.abs(centre)
        if (distance <= radii).any():
            self.ranges[:] = 0.0
            return
        half = np.arcsin(radii / distance)
        disc, beam = self._covered(np.angle(centre) - half, 2.0 * half)
        seen = centre[disc] * self._back[beam]
        np.minimum.at(self.ranges, beam, seen.real - np.sqrt(np.maximum(radii[disc] ** 2 - seen.imag**2, 0.0)))

    def _covered(self, low: Array, width: Array) -> tuple[NDArray[np.intp], NDArray[np.intp]]:
        """Return all pairs of a sector and a beam in it. Sectors begin at `low` from the first beam, rad."""
        low = (low - _GRAZE) % math.tau
        high = low + (width + 2.0 * _GRAZE)
        wraps = np.flatnonzero(high >= math.tau)
        first = np.concatenate((np.ceil(low / self._step), np.zeros(len(wraps)))).astype(np.intp)
        last = (np.concatenate((high, high[wraps] - math.tau)) / self._step).astype(np.intp)
        counts = np.maximum(np.minimum(last + 1, len(self.ranges)) - first, 0)
        sector = np.concatenate((np.arange(len(low)), wraps)).repeat(counts)
        return sector, np.arange(len(sector)) + (first + counts - counts.cumsum()).repeat(counts)


@lru_cache(maxsize=64)
def _rotations(step: float, count: int) -> NDArray[np.complex128]:
    """Return the factors that turn each beam onto the real axis."""
    return np.asarray(np.exp(-1j * step * np.arange(count)))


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

    def add_to(self, fan: Fan, beam_range: float, solid: NDArray[np.bool_]) -> None:
        """Add the polygons in the mask `solid` to a fan, as far as they are within `beam_range` m of its origin."""
        x, y = fan.origin.real, fan.origin.imag
        starts, ends, owner, local = self._near(round(x / _CELL), round(y / _CELL), beam_range)
        if not solid.all():
            kept = solid[owner]
            starts, ends, local = starts[kept], ends[kept], local[solid[local]]
        if len(local) and shapely.intersects_xy(self._shapes[local], x, y).any():
            fan.ranges[:] = 0.0
        elif len(starts):
            fan.add_edges(starts, ends)

    def _search(
        self, column: int, row: int, beam_range: float
    ) -> tuple[NDArray[np.complex128], NDArray[np.complex128], NDArray[np.intp], NDArray[np.intp]]:
        """Return the ends and the polygon of each edge in range of a cell, and the polygons that overlap the cell."""
        x, y, half = _CELL * column, _CELL * row, 0.5 * _CELL
        off = np.abs(0.5 * (self._starts + self._ends) - complex(x, y)) - 0.5 * np.abs(self._ends - self._starts)
        near = off <= beam_range + math.sqrt(2.0) * half
        local = self._tree.query(shapely.box(x - half, y - half, x + half, y + half))
        return self._starts[near], self._ends[near], self._owner[near], local
