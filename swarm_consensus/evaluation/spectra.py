"""Algebraic connectivity of many unweighted graphs at once."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.stretch import Ends

_MANY = 64  # number of robots from which tracking one eigenvalue takes half the time of computing all
_BELOW = 0.1  # largest decrease between consecutive graphs that can be tracked
_ROUNDS = 4  # inverse iterations; most eigenvalues are then exact to rounding
_EXACT = 1e-10  # tolerance of an eigenvalue


def spectra(
    graphs: int, graph: NDArray[np.intp], ends: Ends, among: NDArray[np.intp]
) -> tuple[Array, NDArray[np.int_]]:
    r"""Return the algebraic connectivity and the number of components of g unweighted graphs, (g,) each.

    A connected unweighted graph with n nodes and diameter d satisfies

    .. math:: \lambda_2 \ge \frac{4}{n \, d} > \frac{1}{n^2}

    so an eigenvalue below 1 / n^2 is zero up to rounding error.

    `graphs` is g, and `among` lists the n robots that are the nodes of every graph. For each of e links, `graph`, (e,),
    is the index of its graph, and `ends`, (2, e), are its robots.

    References
    ----------
    B. Mohar, "Eigenvalues, diameter, and mean distance in graphs", Graphs and Combinatorics 7, 1991.
    """
    nodes = len(among)
    if nodes < 2 or not graphs:
        return np.zeros(graphs), np.full(graphs, nodes)
    place = np.zeros(among[-1] + 1, dtype=np.intp)
    place[among] = np.arange(nodes)
    first, second = place[ends]
    laplacian = np.zeros((graphs, nodes, nodes))
    sides = laplacian.reshape(graphs, -1)
    sides[graph, first * nodes + second] = sides[graph, second * nodes + first] = -1.0
    sides[:, :: nodes + 1] = -laplacian.sum(axis=2)
    lambda2, parts = _second(laplacian) if nodes >= _MANY else np.zeros(graphs), np.ones(graphs, dtype=np.int_)
    left = np.flatnonzero(lambda2 < 1.0 / nodes**2)  # all graphs if there are few robots, else the disconnected ones
    values = np.linalg.eigvalsh(laplacian[left])
    parts[left] = (values < 1.0 / nodes**2).sum(axis=1)
    lambda2[left] = np.where(parts[left] == 1, values[:, 1], 0.0)
    return lambda2, parts


def _second(laplacian: Array) -> Array:
    """Return the second-smallest eigenvalue of each Laplacian, (g,); fast if consecutive ones are similar."""
    from scipy.linalg import eigh  # noqa: PLC0415 - slow to import, and only large swarms need it

    found: list[float] = []
    vector = None
    for each in laplacian:
        matrix = each + 1.0  # moves the eigenvalue of the all-ones vector from 0 to n, the largest
        near = None if vector is None else _smallest_near(matrix, vector)
        if near is None:
            values, vectors = eigh(matrix, subset_by_index=(0, 0), check_finite=False)
            near = float(values[0]), vectors[:, 0]
        value, vector = near
        found.append(value)
    return np.array(found)


def _smallest_near(matrix: Array, vector: Array) -> tuple[float, Array] | None:
    """Return the smallest eigenpair by inverse iteration from a nearby vector; None if that fails.

    The Rayleigh quotient is an upper bound, and a shift that leaves a Cholesky factor is a lower bound.
    """
    from scipy.linalg.lapack import dpotrs  # noqa: PLC0415

    factor, fails = _factor(matrix, float(vector @ matrix @ vector) - _BELOW)
    if fails:
        return None
    for _ in range(_ROUNDS):
        vector = dpotrs(factor, vector)[0]
        vector /= np.sqrt(vector @ vector)
    value = float(vector @ matrix @ vector)
    return None if _factor(matrix, value - _EXACT)[1] else (value, vector)


def _factor(matrix: Array, shift: float) -> tuple[Array, int]:
    """Return the Cholesky factor of ``matrix - shift * I`` and LAPACK's status, which is 0 on success."""
    from scipy.linalg.lapack import dpotrf  # noqa: PLC0415

    shifted = matrix.copy()
    shifted.reshape(-1)[:: len(matrix) + 1] -= shift
    factor, fails = dpotrf(shifted.T, clean=False, overwrite_a=True)
    return factor, fails
