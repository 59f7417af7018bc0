"""Closed-form averaging weights: two rules that need global knowledge of the graph, and two local ones.

Plain averaging is x(k+1) = W x(k). If W is symmetric with rows summing to 1, the sum of x is invariant, and x converges
to its mean if and only if ``|W - 11'/n| < 1``. That norm is the convergence factor per round.

References
----------
L. Xiao and S. Boyd, "Fast linear iterations for distributed averaging", Systems & Control Letters 53, 2004.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.graph.weights.links import connected_links
from swarm_consensus.utilities.arrays import Array


def max_degree(adjacency: ArrayLike) -> Array:
    """Return the weight 1/d_max on every link, where d_max is the maximum degree.

    Every node must know d_max. Averaging converges on every connected graph except regular bipartite ones, such as an
    even cycle, where the values oscillate.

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

    Examples
    --------
    >>> max_degree([[0, 1, 0], [1, 0, 1], [0, 1, 0]])
    array([[0.5, 0.5, 0. ],
           [0.5, 0. , 0.5],
           [0. , 0.5, 0.5]])
    """
    links = connected_links(adjacency)
    return links.averaging(np.full(len(links.first), 1.0 / links.degrees().max(initial=1)))


def best_constant(adjacency: ArrayLike) -> Array:
    """Return the optimal uniform link weight, 2 / (lambda_2 + lambda_n) of the unweighted Laplacian.

    It gives ``|W - 11'/n| = (c - 1) / (c + 1)`` with c = lambda_n / lambda_2, the condition number of the graph.
    Every node must know this weight. Averaging converges on every connected graph.

    Parameters, returns and errors are those of `max_degree`.

    Examples
    --------
    >>> best_constant([[0, 1, 0], [1, 0, 1], [0, 1, 0]])
    array([[0.5, 0.5, 0. ],
           [0.5, 0. , 0.5],
           [0. , 0.5, 0.5]])
    """
    links = connected_links(adjacency)
    if links.count < 2:
        return np.eye(links.count)
    eigenvalues = np.linalg.eigvalsh(links.laplacian(np.ones(len(links.first))))
    return links.averaging(np.full(len(links.first), 2.0 / (eigenvalues[1] + eigenvalues[-1])))


def local_degree(adjacency: ArrayLike) -> Array:
    """Return the weight 1 / max(d_i, d_j) on each link (i, j).

    Neighbours need to exchange only their degrees. It fails on the same graphs as `max_degree`. Some authors also call
    these Metropolis weights: they form the Metropolis-Hastings chain that proposes only neighbours.

    Parameters, returns and errors are those of `max_degree`.
    """
    links = connected_links(adjacency)
    degree = links.degrees()
    return links.averaging(1.0 / np.maximum(degree[links.first], degree[links.second]))


def metropolis(adjacency: ArrayLike) -> Array:
    """Return the Metropolis weight 1 / (1 + max(d_i, d_j)) on each link (i, j).

    This rule is as local as `local_degree` and slightly slower. Every node keeps a positive self-weight, so averaging
    converges on every connected graph and on every jointly connected sequence of graphs.

    Parameters, returns and errors are those of `max_degree`.

    References
    ----------
    L. Xiao, S. Boyd and S. Lall, "A scheme for robust distributed sensor fusion based on average consensus", IPSN 2005.
    """
    links = connected_links(adjacency)
    degree = links.degrees()
    return links.averaging(1.0 / (1.0 + np.maximum(degree[links.first], degree[links.second])))
