"""Projection onto the weight matrices of a graph, and the lower bound on the convergence factor that it gives."""

from __future__ import annotations

import numpy as np
from scipy.linalg import cho_factor, cho_solve

from swarm_consensus.arrays import Array
from swarm_consensus.graph.weights.links import Links


class Projection:
    """Orthogonal projection, in the Frobenius norm, onto the weighted Laplacians of a graph.

    The weights of the L(w) nearest to M solve ``2 w_e + d_i + d_j = b_e' M b_e`` for each link e = ij, where d holds
    the
    weighted degrees. Summing over the links of each node gives n equations for d: ``(2 I + D + A) d = s``.
    """

    def __init__(self, links: Links) -> None:
        self._linked = np.zeros((links.count, links.count))
        self._linked[links.first, links.second] = self._linked[links.second, links.first] = 1.0
        self._degree = self._linked.sum(axis=1)
        self._factor = cho_factor(np.diag(2.0 + self._degree) + self._linked)
        self._mean_free = np.eye(links.count) - 1.0 / links.count

    def laplacian(self, matrix: Array) -> Array:
        """Return the L(w) nearest to a symmetric matrix, both (n, n)."""
        diagonal = np.diagonal(matrix)
        stretches = self._degree * diagonal + self._linked @ diagonal - 2.0 * (self._linked * matrix).sum(axis=1)
        sums = cho_solve(self._factor, stretches, check_finite=False)
        half = 0.5 * (sums - diagonal)
        nearest = np.asarray(self._linked * (matrix + half[:, None] + half))
        np.fill_diagonal(nearest, sums)
        return nearest

    def deviation(self, matrix: Array) -> Array:
        """Return the W - 11'/n nearest to a symmetric matrix, both (n, n)."""
        return np.asarray(self._mean_free - self.laplacian(self._mean_free - matrix))

    def least_norm(self, multiplier: Array) -> float:
        """Return a lower bound on ``|W - 11'/n|`` over all weights of the graph, from any symmetric matrix (n, n).

        The residual D of its projection satisfies ``<D, L(w)> = 0`` for all w. With ``|D|_*`` the nuclear norm, all
        weights
        therefore satisfy ``|W - 11'/n| |D|_* >= <D, W - 11'/n> = <D, I - 11'/n>``.
        """
        rest = multiplier - self.laplacian(multiplier)
        size = float(np.abs(np.linalg.eigvalsh(rest)).sum())
        return float(np.vdot(rest, self._mean_free)) / size if size > 0.0 else 0.0
