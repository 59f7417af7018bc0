"""The graph on which a motion law runs: who listens to whom at each tick."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import reduce
from itertools import pairwise, permutations
from operator import or_
from typing import Literal

import numpy as np

from swarm_consensus.utilities.arrays import Array

Family = Literal["ring", "line", "star", "complete"]
Edge = tuple[int, int]
Matrix = tuple[tuple[float, ...], ...]  # row i has the weights with which node i listens to the others


def family_edges(family: Family, count: int) -> list[Edge]:
    """Return the edges of a standard graph on `count` nodes. Each leads from node 0 onwards, which is a star's centre.

    Examples
    --------
    >>> family_edges("ring", 3)
    [(0, 1), (1, 2), (2, 0)]
    """
    nodes = range(count)
    if family == "complete":
        return list(permutations(nodes, 2))
    if family == "star":
        return [(0, leaf) for leaf in nodes[1:]]
    closing = [(count - 1, 0)] if family == "ring" and count > 1 else []
    return [*pairwise(nodes), *closing]


def sources_of(edges: Iterable[Edge], count: int, directed: bool) -> tuple[int, ...]:
    """Return for each node the bitmap of those that it listens to. A directed edge (a, b) carries a's state to b."""
    sources = [0] * count
    for sender, listener in edges:
        sources[listener] |= 1 << sender
        if not directed:
            sources[sender] |= 1 << listener
    return tuple(sources)


def adjacency_of(sources: Sequence[int]) -> Array:
    """Return the matrix A, shape (n, n), of bitmaps as `sources_of` returns them: a_ij is 1 if i listens to j."""
    count = len(sources)
    size = (count + 7) // 8
    packed = np.frombuffer(b"".join([bitmap.to_bytes(size, "little") for bitmap in sources]), dtype=np.uint8)
    return np.unpackbits(packed.reshape(count, size), axis=1, count=count, bitorder="little").astype(float)


@dataclass(frozen=True, slots=True)
class GraphSchedule:
    """Graphs on the same nodes that take turns by the swarm's clock. A fixed graph is a schedule of one."""

    graphs: tuple[tuple[int, ...], ...]  # each as `sources_of` returns it
    dwell: int = 1  # ticks for which each is in force
    weights: tuple[Matrix, ...] = ()  # of each graph; an empty one, or none at all, if its edges have the weight 1

    @property
    def count(self) -> int:
        """The number of nodes."""
        return len(self.graphs[0])

    def sources(self, node: int, tick: int) -> int:
        """Return the bitmap of the nodes that a node listens to at a tick."""
        return self.graphs[tick // self.dwell % len(self.graphs)][node]

    def all_sources(self, node: int) -> int:
        """Return the bitmap of the nodes that a node listens to in any of the graphs."""
        return reduce(or_, [graph[node] for graph in self.graphs])

    def weights_of(self, node: int, tick: int) -> tuple[float, ...]:
        """Return a node's row of the matrix that is in force at a tick; empty if that graph has no weights."""
        matrix = self.weights[tick // self.dwell % len(self.graphs)] if self.weights else ()
        return matrix[node] if node < len(matrix) else ()

    def adjacencies(self) -> Array:
        """Return the weighted adjacency matrix of each graph, shape (g, n, n)."""
        weights = self.weights or [()] * len(self.graphs)
        return np.array([given or adjacency_of(graph) for graph, given in zip(self.graphs, weights, strict=True)])
