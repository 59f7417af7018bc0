"""The graph on which shortest ways are looked for: corners of a free space, and which of them see each other.

In a site of some hundred walls all corners look around at the start. Where there are more, most never matter: they look
once a way may lead round them. Where a part of the space is closed, links through it go, and those of its corners come.
"""

from __future__ import annotations

from copy import copy
from typing import NamedTuple

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.motion.planning.visibility import Corners, Lookout, Places, corners_of

WHOLE = 4096  # corners that all look around at the start
_LEAST = 1e-12  # m, between corners: what is closed may have one where the free space has one


class Sights(NamedTuple):
    """Pairs of corners that see each other, each once."""

    first: Places  # (k,) the lower number
    second: Places  # (k,)
    length: Array  # (k,) m

    def some(self, which: NDArray[np.bool_] | Places) -> Sights:
        """Return those."""
        return Sights(self.first[which], self.second[which], self.length[which])

    def joined(self, other: Sights) -> Sights:
        """Return these and others."""
        return Sights(
            np.concatenate((self.first, other.first)),
            np.concatenate((self.second, other.second)),
            np.concatenate((self.length, other.length)),
        )


class VisibilityGraph:
    """The corners of a free space and what is known of their links.

    Parameters
    ----------
    free
        Polygons without points in common.
    """

    def __init__(self, free: shapely.Geometry) -> None:
        self.corners: Corners = corners_of(free)
        count = len(self.corners.at)
        self.links = Sights(np.zeros(0, dtype=np.intp), np.zeros(0, dtype=np.intp), np.zeros(0))
        self.looked: NDArray[np.bool_] = np.zeros(count, dtype=bool)  # whose links are all known
        self.whole = not count
        self._free, self._own = free, count
        self._closed: tuple[shapely.Geometry, ...] = ()  # parts of the free space that are none
        self._lookout = Lookout(free, self.corners)
        if 0 < count <= WHOLE:
            self.look_from(np.arange(count))

    def look_from(self, who: Places) -> None:
        """Learn all links of some corners, (k,), that have not looked around so far."""
        first, second = self._lookout.seen_from(who)
        new = ~(self.looked[first] | self.looked[second])
        self._learn(first[new], second[new])
        self.looked[who] = True
        self.whole = bool(self.looked.all())

    def without(self, closed: shapely.Geometry, core: shapely.Geometry) -> VisibilityGraph:
        """Return the graph of the same space with a part closed: only the corners of that part look around.

        Parameters
        ----------
        closed
            That part.
        core
            The same but for a hair at its border, along which ways lead.
        """
        other = copy(self)
        other.looked = self.looked.copy()
        around = shapely.box(*closed.buffer(1.0).bounds)
        new = corners_of(around.difference(closed))
        shapely.prepare(core)
        other._closed = (*self._closed, core)
        other.links = self.links.some(~_crossing(core, *self._ends()))
        if len(new.at):
            other._add(new)
        return other

    def _ends(self) -> tuple[Array, Array]:
        return self.corners.at[self.links.first], self.corners.at[self.links.second]

    def _add(self, new: Corners) -> None:
        """Take in corners that are none of the free space's own, and their links."""
        before, count = len(self.corners.at), len(new.at)
        self.corners = Corners(*map(np.concatenate, zip(self.corners, new, strict=True)))
        self.looked = np.concatenate((self.looked, np.ones(count, dtype=bool)))
        which, own = self._lookout.seen_by(new)
        self._learn(own, which + before)
        # among each other, and to those that were taken in before
        first, second = np.triu_indices(before + count - self._own, 1)
        recent = second + self._own >= before
        first, second = first[recent] + self._own, second[recent] + self._own
        at, bend = self.corners.at, self.corners.bend
        taut = bend(first, at[second] - at[first]) & bend(second, at[first] - at[second])
        first, second = first[taut], second[taut]
        shapely.prepare(self._free)
        seen = shapely.covers(self._free, shapely.linestrings(np.stack((at[first], at[second]), axis=1)))
        self._learn(first[seen], second[seen])

    def _learn(self, first: Places, second: Places) -> None:
        """Note links, unless they lead through what is closed."""
        at = self.corners.at
        found = Sights(first, second, np.maximum(length(at[first] - at[second]), _LEAST))
        for core in self._closed:
            found = found.some(~_crossing(core, at[found.first], at[found.second]))
        self.links = self.links.joined(found)


def _crossing(closed: shapely.Geometry, starts: Array, ends: Array) -> NDArray[np.bool_]:
    """Tell which lines, from and to (k, 2) m, touch what is closed; only those near by are looked at closely."""
    west, south, east, north = shapely.bounds(closed).tolist()
    middle, radius = np.array([west + east, south + north]) / 2.0, float(np.hypot(east - west, north - south)) / 2.0
    way, off = ends - starts, middle - starts
    share = np.clip(np.einsum("kd,kd->k", off, way) / np.maximum(np.einsum("kd,kd->k", way, way), _LEAST), 0.0, 1.0)
    near = np.flatnonzero(length(off - share[:, None] * way) <= radius * (1.0 + 1e-9))
    crossing = np.zeros(len(starts), dtype=bool)
    crossing[near] = shapely.intersects(closed, shapely.linestrings(np.stack((starts[near], ends[near]), axis=1)))
    return crossing
