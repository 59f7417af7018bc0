"""Douglas-Rachford splitting for the fastest weights of a dense graph."""

from __future__ import annotations

import numpy as np
from scipy.linalg import eigh

from swarm_consensus.arrays import Array
from swarm_consensus.graph.weights.anderson import Anderson
from swarm_consensus.graph.weights.links import Links
from swarm_consensus.graph.weights.projection import Projection

GAP = 5e-5  # gap to the proven lower bound at which the solver stops
_ROUNDS = 2000  # iteration limit; 40 to 500 are typical
_EVERY = 20  # iterations between checks of the gap
_SCALED = (20, 40, 80, 160)  # iterations at which the radius is adapted
_RADIUS, _CHANGE = 1.0 / 0.3, 1.3  # scale of the primal-dual size ratio; smallest factor of change that is applied
_RELAXED = 1.7  # over-relaxation; 1 is the plain method and 2 is unstable
_MEMORY, _ENTRIES = 15, 4_000_000  # Anderson history: maximum steps, and maximum entries in total


def split(links: Links, weight: Array) -> tuple[Array, Array]:
    """Minimise the norm of W - 11'/n to within 5e-5 of a proven lower bound, or for 2,000 iterations.

    The method alternates between the proximal step of the norm (an eigendecomposition) and the projection onto the
    graph's matrices (n linear equations), with Anderson acceleration. An iteration costs about 10 n^3 operations for
    any number of links, and denser graphs need fewer iterations. Arguments and results are as for `interior_point`.

    References
    ----------
    J. Eckstein and D. Bertsekas, "On the Douglas-Rachford splitting method and the proximal point algorithm for maximal
    monotone operators", Mathematical Programming 55, 1992.
    """
    projection = Projection(links)
    point = best = links.deviation(weight)
    multiplier = np.zeros_like(point)
    norm, least = _norm(point), 0.0
    radius = 0.5 * links.count * norm
    anderson = Anderson(min(_MEMORY, max(_ENTRIES // point.size, 2)), point.size)
    for number in range(1, _ROUNDS + 1):
        if norm - least <= GAP:
            break
        near = projection.deviation(point)
        small, dual = _shrunk(2.0 * near - point, radius)
        if number % _EVERY == 0:
            if (reached := _norm(near)) < norm:
                norm, best = reached, near
            if (proved := projection.least_norm(dual)) > least:
                least, multiplier = proved, dual
        if number in _SCALED:
            wanted = _RADIUS * radius * float(np.linalg.norm(near) / np.linalg.norm(dual))
            if not radius / _CHANGE < wanted < radius * _CHANGE:
                point = near + (point - near) * wanted / radius
                radius = wanted
                anderson.forget()
                continue
        point = anderson.next(point.ravel(), _RELAXED * (small - near).ravel()).reshape(point.shape)
        point = 0.5 * (point + point.T)  # asymmetric rounding error would otherwise grow unchecked
    return best[links.first, links.second] + 1.0 / links.count, multiplier


def _norm(matrix: Array) -> float:
    return float(np.abs(np.linalg.eigvalsh(matrix)).max())


def _shrunk(matrix: Array, radius: float) -> tuple[Array, Array]:
    """Return the Z that minimises ``radius |Z| + |Z - matrix|_F^2 / 2`` for a symmetric matrix, and the residual.

    By Moreau's decomposition, the residual is the projection onto the nuclear-norm ball of that radius.
    """
    values, vectors = eigh(matrix, driver="evd", check_finite=False)
    left = (vectors * _within(values, radius)) @ vectors.T
    return matrix - left, left


def _within(values: Array, radius: float) -> Array:
    """Project a vector (n,) onto the l1 ball of the given radius."""
    sizes = np.abs(values)
    if sizes.sum() <= radius:
        return values
    largest = np.sort(sizes)[::-1]
    excess = (np.cumsum(largest) - radius) / np.arange(1, len(largest) + 1)  # threshold if k entries stay nonzero
    cut = excess[np.flatnonzero(largest > excess)[-1]]
    return np.asarray(np.sign(values) * np.maximum(sizes - cut, 0.0))
