"""Neighbour search with a k-d tree, and a padded array layout for the result.

The number of neighbours is not capped, since an omitted neighbour could cause an undetected collision.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property

import numpy as np
from numpy.typing import NDArray
from scipy.spatial import cKDTree

from swarm_consensus.arrays import Array

_RADIX = np.iinfo(np.uint16).max  # numpy sorts 16-bit integers by radix, ten times faster than wider ones


@dataclass(frozen=True)
class Near:
    """The neighbours of n robots, padded to the largest neighbour count k (at least 1)."""

    index: NDArray[np.intp]  # (n, k) robot indices, left-aligned and padded with the robot's own index
    count: NDArray[np.intp]  # (n,) number of neighbours

    @property
    def mask(self) -> NDArray[np.bool_]:
        """Which entries of `index` are neighbours, shape (n, k)."""
        return np.asarray(np.arange(self.index.shape[1]) < self.count[:, None])

    @cached_property
    def ends(self) -> NDArray[np.intp]:
        """Both robots of each pair, each pair once, shape (2, p)."""
        robots, others = np.repeat(np.arange(len(self.index)), self.count), self.index[self.mask]
        return np.unique(np.sort(np.stack((robots, others)), axis=0), axis=1)


def pairs_within(position: Array, radius: float) -> NDArray[np.intp]:
    """Return all pairs i < j at most `radius`, m, apart, shape (p, 2).

    `position` has shape (n, d), m. Raises ValueError if a position is not finite.
    """
    # midpoint splits halve the build time, and queries stay fast because swarms are evenly spread
    tree = cKDTree(position, balanced_tree=False, compact_nodes=False)
    return np.asarray(tree.query_pairs(radius, output_type="ndarray"))


def padded(pairs: NDArray[np.intp], robots: int) -> Near:
    """Convert unique pairs, shape (p, 2), to neighbour rows for `robots` robots.

    Each row lists the pairs in which the robot is first, then those in which it is second, in input order.
    """
    source, other = np.concatenate((pairs[:, 0], pairs[:, 1])), np.concatenate((pairs[:, 1], pairs[:, 0]))
    order = np.argsort(source.astype(np.uint16) if robots <= _RADIX else source, kind="stable")
    source, other = source[order], other[order]
    count = np.bincount(source, minlength=robots)
    index = np.repeat(np.arange(robots)[:, None], max(1, count.max(initial=0)), axis=1)
    index[source, rank_in_group(count)] = other
    return Near(index, count)


def rank_in_group(count: NDArray[np.intp]) -> NDArray[np.intp]:
    """Return 0, 1, ... within each of consecutive groups of sizes `count`, shape (sum,)."""
    start = np.cumsum(count) - count
    return np.asarray(np.arange(count.sum()) - np.repeat(start, count))
