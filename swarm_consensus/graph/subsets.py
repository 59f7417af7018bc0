"""Exact robustness of a small graph by enumerating all node subsets, for `swarm_consensus.graph.robustness`.

A subset is a bit mask with bit i for node i, and a count per subset is a byte array of shape (2^n,). One pass counts a
node's neighbours outside every subset by doubling; another takes the minimum over all subsets of each subset in n
steps. Both measures therefore take time n 2^n, instead of 3^n for all pairs of disjoint sets.
"""

from __future__ import annotations

from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

Bytes: TypeAlias = NDArray[np.uint8]
Groups: TypeAlias = tuple[tuple[int, ...], tuple[int, ...]]

_NONE = 255  # sentinel above every count: ignore this subset


class SubsetCounts:
    """Counts outside neighbours for all subsets of a Boolean adjacency matrix, shape (n, n), 2 <= n < 128."""

    def __init__(self, linked: NDArray[np.bool_]) -> None:
        self._linked = linked
        self._count = len(linked)

    def reachability(self) -> tuple[int, Groups]:
        """Return the largest r for which the graph is r-robust, and two groups that witness this.

        Let reach(S) be the largest number of neighbours outside S that a node of S has. Take the minimum reach within
        each side of a bipartition, and the larger of the two. r is the minimum of that over all bipartitions.
        """
        reach = np.zeros(1 << self._count, dtype=np.uint8)
        for node in range(self._count):
            with_it = _halves(reach, node)[:, 1]
            np.maximum(with_it, _halves(self._outside(node), node)[:, 1], out=with_it)
        reach[0] = _NONE
        least = _least_within(reach)
        worse = np.maximum(least, least[::-1])  # reversing the array complements the masks
        side = int(worse.argmin())
        first, second = (_first_within(reach, int(least[mask]), mask) for mask in (side, len(reach) - 1 - side))
        return int(worse[side]), (self._nodes(first), self._nodes(second))

    def most_s(self, r: int) -> int:
        """Return the largest s <= n for which the graph is (r, s)-robust, or 0 if it is not r-robust."""
        able = np.zeros(1 << self._count, dtype=np.uint8)  # |X(S)|, nodes of S with at least r neighbours outside
        size = np.zeros(1 << self._count, dtype=np.uint8)
        for node in range(self._count):
            _halves(able, node)[:, 1] += _halves(self._outside(node), node)[:, 1] >= r
            _halves(size, node)[:, 1] += 1
        able[able == size] = _NONE  # X(S) = S, as for the empty set
        least = _least_within(able)
        both = np.minimum(least, 127) + np.minimum(least[::-1], 127)
        return min(int(both.min()), self._count)

    def _outside(self, node: int) -> Bytes:
        """Return the number of a node's neighbours outside each subset."""
        outside = np.empty(1 << self._count, dtype=np.uint8)
        outside[0] = self._linked[node].sum()
        for other in range(self._count):
            half = 1 << other
            np.subtract(outside[:half], self._linked[node, other], out=outside[half : 2 * half])
        return outside

    def _nodes(self, mask: int) -> tuple[int, ...]:
        return tuple(node for node in range(self._count) if mask >> node & 1)


def _halves(counts: Bytes, node: int) -> Bytes:
    """Return a view in which index 0 of axis 1 selects subsets without the node, and index 1 those with it."""
    return counts.reshape(-1, 2, 1 << node)


def _least_within(counts: Bytes) -> Bytes:
    """Return, for every subset, the minimum count over its subsets."""
    least = counts.copy()
    for node in range(len(counts).bit_length() - 1):
        halves = _halves(least, node)
        np.minimum(halves[:, 1], halves[:, 0], out=halves[:, 1])
    return least


def _first_within(counts: Bytes, value: int, mask: int) -> int:
    """Return the first subset of `mask` whose count is `value`."""
    matching = np.flatnonzero(counts == value)
    return int(matching[(matching & ~mask) == 0][0])
