"""Standard graphs with known spectrum and robustness, for tests and benchmarks.

Every function returns a symmetric 0/1 adjacency matrix of shape (n, n) with a zero diagonal. Sizes count nodes.
"""

from __future__ import annotations

import numpy as np

from swarm_consensus.graph.topology import GraphError, is_connected, proximity
from swarm_consensus.utilities.arrays import Array

_DRAWS = 200  # attempts to draw a connected random graph


def path(count: int) -> Array:
    """Return the path graph."""
    _at_least(0, count=count)
    return np.eye(count, k=1) + np.eye(count, k=-1)


def cycle(count: int) -> Array:
    """Return the cycle graph; for one or two nodes, the path graph."""
    links = path(count)
    if count > 2:
        links[0, -1] = links[-1, 0] = 1.0
    return links


def star(count: int) -> Array:
    """Return the star graph with node 0 at the centre."""
    _at_least(0, count=count)
    links = np.zeros((count, count))
    links[:1, 1:] = links[1:, :1] = 1.0
    return links


def complete(count: int) -> Array:
    """Return the complete graph."""
    _at_least(0, count=count)
    return np.ones((count, count)) - np.eye(count)


def grid(rows: int, columns: int) -> Array:
    """Return the four-connected grid graph, with node index ``row * columns + column``."""
    _at_least(0, rows=rows, columns=columns)
    return np.kron(np.eye(rows), path(columns)) + np.kron(path(rows), np.eye(columns))


def petersen() -> Array:
    """Return the Petersen graph: ten nodes of degree three, with Laplacian eigenvalues 0, 2 and 5."""
    ring = cycle(5)
    return np.block([[ring, np.eye(5)], [np.eye(5), complete(5) - ring]])


def twin_cliques(size: int) -> Array:
    """Return two complete graphs joined by a perfect matching: highly connected, but only 1-robust.

    With ``size`` 4 this is the standard counterexample of resilient consensus. Its vertex connectivity is 4, but a
    filter that discards the largest and smallest value splits it, because each node has only one neighbour in the other
    clique.
    """
    whole = complete(size)
    return np.block([[whole, np.eye(size)], [np.eye(size), whole]])


def random_geometric(count: int, radius: float, rng: np.random.Generator) -> Array:
    """Return a connected random geometric graph: uniform points in the unit square, linked within `radius`.

    Raises `GraphError` if the size or the radius is negative, or if repeated draws give no connected graph.
    """
    _at_least(0, count=count)
    for _ in range(_DRAWS):
        links = proximity(rng.random((count, 2)), radius)
        if is_connected(links):
            return links
    raise GraphError(f"none of {_DRAWS} random graphs with {count} nodes and radius {radius:g} is connected")


def _at_least(least: int, **sizes: int) -> None:
    for name, size in sizes.items():
        if size < least:
            raise GraphError(f"{name} is {size}, must be at least {least}")
