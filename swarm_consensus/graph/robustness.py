"""(r, s)-robustness: how many Byzantine nodes a graph tolerates. Exact for small graphs, bounded for large ones.

Resilient consensus (W-MSR) needs more than connectivity. Of any two disjoint node sets, one must have nodes with enough
neighbours *outside* the set, because only those can influence the set after extreme values are discarded.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.graph.laplacian import laplacian
from swarm_consensus.graph.topology import GraphError, checked, components
from swarm_consensus.utilities.arrays import Array

EXACT_UP_TO = 20  # nodes; 2^20 subsets take about 0.5 s, and each further node doubles that

_ROUNDING = 1e-9
_STARTS = 100  # minimum number of start nodes in the search for weak groups
_VECTORS = 6  # eigenvectors used in that search
Bytes: TypeAlias = NDArray[np.uint8]
Groups: TypeAlias = tuple[tuple[int, ...], tuple[int, ...]]

_NONE = 255  # sentinel above every count: ignore this subset


@dataclass(frozen=True, slots=True)
class Robustness:
    """The proven robustness of a graph.

    W-MSR with parameter F keeps the honest values within their initial interval on any graph. They also converge if the
    graph is (F + 1, F + 1)-robust and at most F nodes are Byzantine, or if it is (2 F + 1)-robust and at most F
    neighbours of each node are.
    """

    r: int  # the graph is r-robust; this is the largest such r if it equals `r_at_most`
    r_at_most: int  # it is not (r_at_most + 1)-robust
    s: tuple[int, ...]  # it is (k, s[k - 1])-robust for k from 1 to r; the largest such s if `exact`
    exact: bool  # all numbers are exact values, not bounds
    weakest: Groups | None  # witness for `r_at_most`: two groups whose nodes have at most that many outside neighbours

    @property
    def liars(self) -> int:
        """The largest total number F of Byzantine nodes that is provably tolerated: (F + 1, F + 1)-robust."""
        return max((k - 1 for k, s in enumerate(self.s, start=1) if s >= k), default=0)

    @property
    def liars_per_neighbourhood(self) -> int:
        """The largest number F of Byzantine neighbours per node that is provably tolerated: (2 F + 1)-robust."""
        return max((self.r - 1) // 2, 0)


def robustness(adjacency: ArrayLike) -> Robustness:
    r"""Return the (r, s)-robustness of a graph, which bounds the Byzantine nodes that it tolerates.

    A node set S is *r-reachable* if one of its nodes has at least r neighbours outside S. A graph is r-robust if of
    any two disjoint non-empty sets one is r-reachable. It is (r, s)-robust if for any two such sets S and T, with
    X(S) those nodes of S that have at least r neighbours outside S, one of these holds: X(S) = S, X(T) = T, or
    ``|X(S)| + |X(T)| >= s``. So r-robust is (r, 1)-robust.

    Up to 20 nodes, all 2^n subsets are enumerated and the result is exact. For larger graphs r is a lower bound: by the
    cut inequality and by counting, a set of k <= n/2 nodes has a node with at least
    ``max(lambda_2 (n - k) / n, d_min - k + 1)`` outside neighbours. s follows because (r + s - 1)-robust implies
    (r, s)-robust, and `r_at_most` comes from a heuristic search for two weakly linked groups.

    Parameters
    ----------
    adjacency
        Shape (n, n), symmetric, non-negative, zero diagonal. Any positive entry is a link; weights are ignored.

    Returns
    -------
    Robustness
        A disconnected graph is 0-robust. A single node is (1, 1)-robust by convention.

    Raises
    ------
    GraphError
        If the adjacency matrix is invalid or has batch axes.

    References
    ----------
    H. LeBlanc, H. Zhang, X. Koutsoukos and S. Sundaram, "Resilient asymptotic consensus in robust networks", IEEE
    JSAC 31, 2013.

    Examples
    --------
    >>> robustness(1 - np.eye(5)).s  # the complete graph is (3, 5)-robust: it tolerates two Byzantine nodes
    (5, 5, 5)
    >>> clique, matching = 1 - np.eye(4), np.eye(4)
    >>> twin_cliques = np.block([[clique, matching], [matching, clique]])
    >>> robustness(twin_cliques).r  # although its vertex connectivity is 4
    1
    """
    matrix = checked(adjacency)
    if matrix.ndim != 2:
        raise GraphError(f"adjacency has shape {matrix.shape}, must be (n, n)")
    linked = matrix > 0.0
    count = len(linked)
    if count < 2:
        return Robustness(count, count, (1,) * count, True, None)
    if components(linked).any():
        part = components(linked) == 0
        return Robustness(0, 0, (), True, (_nodes(part), _nodes(~part)))
    return _counted(linked) if count <= EXACT_UP_TO else _bounded(linked)


def _counted(linked: NDArray[np.bool_]) -> Robustness:
    counts = SubsetCounts(linked)
    r, weakest = counts.reachability()
    return Robustness(r, r, tuple(counts.most_s(k) for k in range(1, r + 1)), True, weakest)


def _bounded(linked: NDArray[np.bool_]) -> Robustness:
    count, degree = len(linked), int(linked.sum(axis=1).min())
    half = count // 2
    eigenvalues, vectors = np.linalg.eigh(laplacian(linked))
    size = np.arange(1, half + 1)
    by_cut = np.ceil(float(eigenvalues[1]) * (count - size) / count - _ROUNDING)
    low = max(int(np.maximum(by_cut, degree - size + 1).min()), 1)
    high, weakest = _weak_groups(linked, vectors[:, 1 : 1 + _VECTORS])
    whole = degree - half + 1  # for k up to this, X(S) = S for the smaller set
    s = tuple(count if k <= whole else low - k + 1 for k in range(1, low + 1))
    return Robustness(low, high, s, False, weakest)


def _weak_groups(linked: NDArray[np.bool_], vectors: Array) -> tuple[int, Groups]:
    """Search for two groups whose nodes have few outside neighbours; return the maximum of that number, and the groups.

    Nodes are sorted along each eigenvector and by hop distance from each start node. Each order is cut at every
    position, and each half is reduced to its largest subset whose nodes have few enough outside neighbours.
    """
    count, links = len(linked), linked.astype(np.float32)
    sparsest = int(linked.sum(axis=1).argmin())
    most = int(linked[sparsest].sum())
    found: Groups = ((sparsest,), tuple(node for node in range(count) if node != sparsest))
    for order in [
        *np.argsort(vectors, axis=0, kind="stable").T,
        *np.argsort(_distances(linked)[:: max(1, count // _STARTS)], axis=1, kind="stable"),
    ]:
        rank = np.empty(count, dtype=int)
        rank[order] = np.arange(count)
        halves = rank < np.arange(1, count)[:, None]  # (n - 1, n), one row per cut
        while most > 1:
            first, second = _peeled(links, halves, most - 1), _peeled(links, ~halves, most - 1)
            both = first.any(axis=1) & second.any(axis=1)
            if not both.any():
                break
            cut, most = int(both.argmax()), most - 1
            found = (_nodes(first[cut]), _nodes(second[cut]))
    return most, found


def _peeled(links: NDArray[np.float32], groups: NDArray[np.bool_], most: int) -> NDArray[np.bool_]:
    """Return the largest subset of each group (..., n) whose nodes have at most `most` neighbours outside it."""
    while True:
        kept = groups & ((~groups).astype(np.float32) @ links <= most)
        if np.array_equal(kept, groups):
            return np.asarray(kept)
        groups = kept


def _distances(linked: NDArray[np.bool_]) -> NDArray[np.int_]:
    """Return the hop distances of a connected graph, shape (n, n)."""
    links = linked.astype(np.float32)
    reached = np.eye(len(linked), dtype=bool)
    distance = np.zeros(linked.shape, dtype=int)
    while not reached.all():
        distance += ~reached
        reached |= reached.astype(np.float32) @ links > 0.0
    return distance


def _nodes(group: NDArray[np.bool_]) -> tuple[int, ...]:
    return tuple(map(int, np.flatnonzero(group)))


class SubsetCounts:
    """Counts outside neighbours for all subsets of a Boolean adjacency matrix, shape (n, n), 2 <= n < 128.

    A subset is a bit mask with bit i for node i, and a count per subset is a byte array of shape (2^n,). One pass
    counts a node's neighbours outside every subset by doubling; another takes the minimum over all subsets of each
    subset in n steps. Both measures therefore take time n 2^n, instead of 3^n for all pairs of disjoint sets.
    """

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
