"""The visibility graph of the corners of a free space.

For maps of up to a few hundred walls the whole graph is built at once. In larger maps a corner is expanded (its edges
are computed) only when a path may use it. Closing a region removes the edges through it and adds its corners.
"""

from __future__ import annotations

from copy import copy
from typing import NamedTuple

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.motion.planning.visibility import Corners, Places, VisibilityMesh, corners_of
from swarm_consensus.utilities.arrays import Array, length
from swarm_consensus.utilities.work import Work, at_once

WHOLE = 4096  # largest number of corners for which the whole graph is built at once
_BATCH = 200  # vertices whose edges are tested in one step
_LEAST = 1e-12  # m, minimum edge length: a corner of a closed region may coincide with one of the free space


class VisibilityEdges(NamedTuple):
    """Edges: pairs of mutually visible corners, each once."""

    first: Places  # (k,) the lower index
    second: Places  # (k,)
    length: Array  # (k,) m

    def some(self, which: NDArray[np.bool_] | Places) -> VisibilityEdges:
        """Return the selected edges."""
        return VisibilityEdges(self.first[which], self.second[which], self.length[which])

    def joined(self, other: VisibilityEdges) -> VisibilityEdges:
        """Return both sets of edges, concatenated."""
        return VisibilityEdges(
            np.concatenate((self.first, other.first)),
            np.concatenate((self.second, other.second)),
            np.concatenate((self.length, other.length)),
        )


class VisibilityGraph:
    """The corners of `free`, a set of disjoint polygons, and the edges computed so far. Call `connecting` first."""

    def __init__(self, free: shapely.Geometry) -> None:
        self.corners: Corners = corners_of(free)
        count = len(self.corners.at)
        self.links = VisibilityEdges(np.zeros(0, dtype=np.intp), np.zeros(0, dtype=np.intp), np.zeros(0))
        self.looked: NDArray[np.bool_] = np.zeros(count, dtype=bool)  # which corners are expanded
        self.whole = not count
        self._free, self._own = free, count
        self._closed: tuple[shapely.Geometry, ...] = ()  # regions removed from the free space
        self.lookout = VisibilityMesh(free, self.corners)

    def connecting(self) -> Work[VisibilityGraph]:
        """Compute all edges, unless the map is large, and return the graph."""
        count = len(self.corners.at)
        yield 500 + 20 * count  # for the constructor
        if 0 < count <= WHOLE:
            yield from self._expanding(np.arange(count))
        return self

    def expand_corners(self, indices: Places) -> None:
        """Expand the given corners, (k,), which must not be expanded yet."""
        at_once(self._expanding(indices))

    def _expanding(self, indices: Places) -> Work[None]:
        first, second = yield from self.lookout.seen_from(indices)
        new = ~(self.looked[first] | self.looked[second])
        self._add_edges(first[new], second[new])
        self.looked[indices] = True
        self.whole = bool(self.looked.all())

    def without(self, closed: shapely.Geometry, core: shapely.Geometry) -> Work[VisibilityGraph]:
        """Return a copy of the graph with the region `closed` removed. Only that region's corners are expanded.

        `core` is the region shrunk slightly, so that paths along its boundary stay valid.
        """
        other = copy(self)
        other.looked = self.looked.copy()
        around = shapely.box(*closed.buffer(1.0).bounds)
        new = corners_of(around.difference(closed))
        shapely.prepare(core)
        other._closed = (*self._closed, core)
        yield 700
        links = other.links
        other.links = links.some(~(yield from other.are_cut(self.corners.at, links.first, links.second)))
        if len(new.at):
            yield from other._add(new)
        return other

    def are_cut(self, points: Array, first: Places, second: Places) -> Work[NDArray[np.bool_]]:
        """Return which segments between `points`, (n, 2) m, cross the region that `without` has closed last."""
        found = []
        # The steps do not depend on the edges, of which other robots of the process may have computed some.
        for some in np.array_split(np.arange(len(first)), 1 + len(points) // _BATCH):
            found.append(_crossing(self._closed[-1], points[first[some]], points[second[some]]))
            yield 200 + 5 * min(len(points), _BATCH)
        return np.concatenate(found)

    def _add(self, new: Corners) -> Work[None]:
        """Add the corners of a closed region, and their edges."""
        before, count = len(self.corners.at), len(new.at)
        self.corners = Corners(*map(np.concatenate, zip(self.corners, new, strict=True)))
        self.looked = np.concatenate((self.looked, np.ones(count, dtype=bool)))
        which, own = yield from self.lookout.seen_by(new)
        self._add_edges(own, which + before)
        yield 300 + 3 * len(own)
        # edges among the new corners, and to those added earlier
        first, second = np.triu_indices(before + count - self._own, 1)
        recent = second + self._own >= before
        first, second = first[recent] + self._own, second[recent] + self._own
        at, bend = self.corners.at, self.corners.bend
        taut = bend(first, at[second] - at[first]) & bend(second, at[first] - at[second])
        first, second = first[taut], second[taut]
        shapely.prepare(self._free)
        seen = shapely.covers(self._free, shapely.linestrings(np.stack((at[first], at[second]), axis=1)))
        self._add_edges(first[seen], second[seen])
        yield 500 + 5 * len(first)

    def _add_edges(self, first: Places, second: Places) -> None:
        """Store edges, except those that cross a closed region."""
        at = self.corners.at
        found = VisibilityEdges(first, second, np.maximum(length(at[first] - at[second]), _LEAST))
        for core in self._closed:
            found = found.some(~_crossing(core, at[found.first], at[found.second]))
        self.links = self.links.joined(found)


def _crossing(closed: shapely.Geometry, starts: Array, ends: Array) -> NDArray[np.bool_]:
    """Return which segments, ends (k, 2) m, intersect `closed`. A bounding circle prunes the exact test."""
    west, south, east, north = shapely.bounds(closed).tolist()
    middle, radius = np.array([west + east, south + north]) / 2.0, float(np.hypot(east - west, north - south)) / 2.0
    direction, off = ends - starts, middle - starts
    share = np.clip(
        np.einsum("kd,kd->k", off, direction) / np.maximum(np.einsum("kd,kd->k", direction, direction), _LEAST),
        0.0,
        1.0,
    )
    near = np.flatnonzero(length(off - share[:, None] * direction) <= radius * (1.0 + 1e-9))
    crossing = np.zeros(len(starts), dtype=bool)
    crossing[near] = shapely.intersects(closed, shapely.linestrings(np.stack((starts[near], ends[near]), axis=1)))
    return crossing
