"""Optimal symmetric averaging weights (fastest distributed linear averaging), with two dedicated solvers."""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.graph.weights.interior import interior_point
from swarm_consensus.graph.weights.links import Links, connected_links
from swarm_consensus.graph.weights.splitting import split
from swarm_consensus.utilities.arrays import Array

_DENSE = 14  # links per node above which splitting is faster
_MAX_LINKS = 6000  # links; a Cholesky factor of this size takes 0.3 GB and about ten seconds


def fastest(adjacency: ArrayLike) -> Array:
    r"""Return the symmetric averaging weights that minimise the convergence factor ``rho = |W - 11'/n|``.

    Weights may be negative. They depend on the whole graph, so they suit a fixed, known network.

    With up to 14 links per node and 6,000 in total, an interior-point method gets within 1e-6 of the optimum. Otherwise
    Douglas-Rachford splitting is faster, and stops within 5e-5 of a proven lower bound. It needs up to 500 iterations
    on dense graphs; on large sparse graphs it may stop at its limit of 2,000.

    Parameters
    ----------
    adjacency
        Shape (n, n), symmetric, non-negative, zero diagonal, connected. Any positive entry is a link.

    Returns
    -------
    Array
        W, shape (n, n), symmetric; its rows sum to one and it is zero where there is no link.

    Raises
    ------
    GraphError
        If the adjacency matrix is invalid or the graph is disconnected.

    References
    ----------
    L. Xiao and S. Boyd, "Fast linear iterations for distributed averaging", Systems & Control Letters 53, 2004.

    Examples
    --------
    >>> weights = fastest([[0, 1, 0], [1, 0, 1], [0, 1, 0]])
    >>> bool(np.allclose(weights, [[0.5, 0.5, 0.0], [0.5, 0.0, 0.5], [0.0, 0.5, 0.5]], atol=1e-3))
    True
    """
    links = connected_links(adjacency)
    if links.count < 2:
        return np.eye(links.count)
    return links.averaging(solved(links)[0])


def solved(links: Links) -> tuple[Array, Array]:
    """Return the link weights (m,) and a dual certificate (n, n) for `Projection.least_norm`."""
    degree = links.degrees()
    weight = 1.0 / (1.0 + np.maximum(degree[links.first], degree[links.second]))
    size = len(links.first)
    method = interior_point if size <= min(_DENSE * links.count, _MAX_LINKS) else split
    return method(links, weight)
