r"""Consensus ADMM: the robots minimise the sum of their local terms by proximal steps.

.. math:: \min_x \sum_i f_i(x)

Each link has two edge variables in the unit of x: u_ij at robot i and u_ji at robot j. In each round, robot i with k
neighbours computes

.. math::

    x_i = \mathrm{prox}_{f_i}\Bigl(\tfrac1k \sum_j u_{ij},\; \rho k\Bigr), \qquad
    u_{ij} \leftarrow u_{ij} + \alpha\,(2 x_j - u_{ji} - u_{ij}),

and sends j the *offer* 2 x_i - u_ij. This is relaxed Peaceman-Rachford splitting on the links; with alpha = 1/2 it is
the ADMM of Mateos, Bazerque and Giannakis.

**Why this form.** At a fixed point, u_ij + u_ji = 2 x_i = 2 x_j on each link, and the sum of rho (u_ij - x_i) over j is
a subgradient of f_i at x. The two contributions of each link cancel, so the subgradients sum to 0 and x is optimal.
This holds for any initial state and needs no invariant across robots, so:

- A lost offer leaves u_ij unchanged and only costs time.
- Links, robots and terms may come, go or change. The method converges to the new optimum from a warm start.
- Terms need not be smooth or have the same domain.

**Delay** makes this an asynchronous iteration of a nonexpansive operator. It converges for delays of up to T rounds if
alpha is small enough, of order 1/T in the worst case. In the tests, 1/2 tolerates delays of up to 5 rounds.

It is not Byzantine-resilient: false offers act like an arbitrary extra term. See docs/specification/optimization.md.

References
----------
G. Mateos, J. Bazerque, G. Giannakis, "Distributed sparse linear regression", IEEE Trans. Signal Process. 58, 2010.
N. Bastianello, R. Carli, L. Schenato, M. Todescato, "Asynchronous distributed optimization over lossy networks via
relaxed ADMM", IEEE Trans. Autom. Control 66, 2021. Z. Peng, Y. Xu, M. Yan, W. Yin, "ARock: an algorithmic framework for
asynchronous parallel coordinate updates", SIAM J. Sci. Comput. 38, 2016 (delay). W. Shi, Q. Ling, K. Yuan, G. Wu,
W. Yin, "On the linear convergence of the ADMM in decentralized consensus optimization", IEEE Trans. Signal Process. 62,
2014 (the rate).
"""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.graph import is_connected
from swarm_consensus.optimization.checks import OptimizationError, checked_above, checked_links
from swarm_consensus.utilities.arrays import Array


def checked_relaxation(relaxation: float) -> float:
    """Return alpha, which must be in (0, 1): at 1 the operator is not averaged and the iterates may cycle."""
    if not 0.0 < relaxation < 1.0:
        raise OptimizationError(f"relaxation is {relaxation:g}, must be above 0 and below 1 for convergence")
    return relaxation


def centre(edges: Array, mask: NDArray[np.bool_]) -> Array:
    """Return the centre of the proximal step, (..., d): the mean of the u (..., k, d) in `mask`, or 0 without links."""
    count = np.maximum(mask.sum(axis=-1), 1)
    return np.asarray((edges * mask[..., None]).sum(axis=-2) / count[..., None])


def offer(point: Array, edges: Array) -> Array:
    """Return the offer to each neighbour, 2 x_i - u_ij, shape (..., k, d)."""
    return 2.0 * point[..., None, :] - edges


def renew(edges: Array, offers: Array, mask: NDArray[np.bool_], relaxation: float) -> Array:
    """Return the updated u, shape (..., k, d), unchanged where no offer arrived."""
    return np.where(mask[..., None], edges + relaxation * (offers - edges), edges)


def run(
    adjacency: ArrayLike,
    prox: Callable[[Array, Array], Array],
    start: ArrayLike,
    rounds: int,
    penalty: float,
    relaxation: float = 0.7,
) -> Array:
    """Return the iterates of all nodes, shape (n, d), after `rounds` rounds without loss or delay.

    Parameters
    ----------
    adjacency
        Shape (n, n), symmetric and connected.
    prox
        Batched proximal operator, like `Quadratic.prox`: maps centres (n, d) and weights (n,) to points (n, d).
    start
        Initial value of each node's u, shape (n, d).
    penalty, relaxation
        rho > 0, in cost per unit of x squared, and alpha in (0, 1).

    Raises
    ------
    OptimizationError
        If a parameter is out of range, the shapes do not match, or a link is one-way.

    Examples
    --------
    >>> from swarm_consensus.optimization.terms import Quadratic
    >>> terms = Quadratic(np.ones((2, 1, 1)), [[-1.0], [-3.0]])  # minima at 1 and 3
    >>> run([[0, 1], [1, 0]], terms.prox, np.zeros((2, 1)), 60, 1.0).round(9).tolist()
    [[2.0], [2.0]]
    """
    checked_above("penalty", penalty)
    checked_relaxation(relaxation)
    points = np.asarray(start, dtype=float)
    mask = checked_both_ways(adjacency, len(points)) > 0.0
    weights = penalty * mask.sum(axis=-1)
    edges = np.repeat(points[:, None], len(points), axis=1)
    for _ in range(rounds):
        points = prox(centre(edges, mask), weights)
        edges = renew(edges, np.swapaxes(offer(points, edges), 0, 1), mask, relaxation)
    return points


def checked_both_ways(adjacency: ArrayLike, nodes: int) -> Array:
    """Return the 0/1 adjacency matrix (n, n); raise `OptimizationError` unless it is symmetric and connected."""
    links = checked_links(adjacency, nodes)
    skew = np.argwhere(links != links.T)
    if len(skew):
        i, j = skew[0].tolist()
        raise OptimizationError(f"adjacency[{i}, {j}] is not adjacency[{j}, {i}]: links must be undirected")
    alone = np.flatnonzero(links.sum(axis=1) == 0.0)
    if len(alone) and nodes > 1:
        raise OptimizationError(f"node {alone[0]} has no neighbour, must have at least 1")
    if not is_connected(links):
        raise OptimizationError("adjacency is disconnected, must be connected: each component would converge alone")
    return links
