"""Batches of control periods. The overhead of a NumPy call far exceeds its work for a single period."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array, length

Ends = NDArray[np.intp]  # (2, p) pairs of robot indices, the lower index first


@dataclass(frozen=True, slots=True)
class Stretch:
    """The true paths of n robots over k periods of s physics steps each."""

    start: Array  # (k, n, 3) m, before the first step of each period
    path: Array  # (k, s, n, 3) m, after each step
    moved: Array  # (k,) m, bound on any robot's displacement within each period
    strayed: Array  # (k,) m, bound on any robot's displacement since the start of the first period

    def apart(self, period: NDArray[np.intp], ends: Ends) -> Array:
        """Return the distances of e pairs after each step of the period given for each, (e, s) m."""
        return length(self.path[period, :, ends[0]] - self.path[period, :, ends[1]])

    def apart_before(self, period: NDArray[np.intp], ends: Ends) -> Array:
        """Return the distances of e pairs at the start of the period given for each, (e,) m."""
        places, row = self.start.reshape(-1, 3), period * self.start.shape[1]
        return length(places.take(row + ends[0], axis=0) - places.take(row + ends[1], axis=0))

    def apart_at_start(self, ends: Ends) -> Array:
        """Return the distances of p pairs before the first step of each period, (k, p) m."""
        squares = np.zeros((ends.shape[1], len(self.start)))
        for along in np.ascontiguousarray(self.start.T):  # one coordinate, (n, k), contiguous over the periods
            offset = along.take(ends[0], axis=0)
            offset -= along.take(ends[1], axis=0)
            offset *= offset
            squares += offset
        return np.sqrt(squares).T

    def closest(self, ends: Ends) -> tuple[NDArray[np.intp], Ends]:
        """Return the candidates for the closest pair of each period: their periods, (e,), and pairs, (2, e)."""
        apart = self.apart_at_start(ends)
        least = apart.min(axis=1, initial=np.inf) + 4.0 * self.moved  # two pairs, with two moving ends each
        period, pair = np.nonzero(apart <= least[:, None])
        return period, ends[:, pair]


def stretch(before: Array, paths: Sequence[Array]) -> tuple[Stretch, Array]:
    """Join paths (s, n, 3) that start at `before` (n, 3), m; also return each robot's path length, (n,) m."""
    path = np.array(paths)
    start = np.concatenate((before[None], path[:-1, -1]))
    lengths = length(np.diff(path, axis=1, prepend=start[:, None]))
    moved = lengths.max(axis=2, initial=0.0).sum(axis=1)
    return Stretch(start, path, moved, _strayed(path, before)), lengths.sum(axis=(0, 1))


def moments(position: Array) -> Stretch:
    """Return k instants, (k, n, 3) m, as periods without motion."""
    return Stretch(position, position[:, None], np.zeros(len(position)), _strayed(position[:, None], position[0]))


def _strayed(path: Array, before: Array) -> Array:
    return np.asarray(length(path - before).max(axis=(1, 2), initial=0.0))


def all_pairs(robots: NDArray[np.intp]) -> Ends:
    """Return all pairs of the given robots, in lexicographic order."""
    first, second = np.triu_indices(len(robots), 1)
    return np.stack((robots[first], robots[second]))


def near_pairs(pairs: Ends, moves: Stretch, radius: float) -> Ends:
    """Return the pairs that may come within `radius`, m, or be the closest of all, during a stretch."""
    position, strayed = moves.start[0], float(moves.strayed.max())
    apart = length(position[pairs[0]] - position[pairs[1]])
    return pairs[:, apart <= max(radius, apart.min(initial=np.inf) + 2.0 * strayed) + 2.0 * strayed]
