"""Douglas-Rachford splitting for the fastest weights of a dense graph."""

from __future__ import annotations

import numpy as np
from scipy.linalg import cho_factor, cho_solve, eigh

from swarm_consensus.graph.weights.links import Links
from swarm_consensus.utilities.arrays import Array

GAP = 5e-5  # gap to the proven lower bound at which the solver stops
_ROUNDS = 2000  # iteration limit; 40 to 500 are typical
_EVERY = 20  # iterations between checks of the gap
_SCALED = (20, 40, 80, 160)  # iterations at which the radius is adapted
_RADIUS, _CHANGE = 1.0 / 0.3, 1.3  # scale of the primal-dual size ratio; smallest factor of change that is applied
_RELAXED = 1.7  # over-relaxation; 1 is the plain method and 2 is unstable
_MEMORY, _ENTRIES = 15, 4_000_000  # Anderson history: maximum steps, and maximum entries in total
_RIDGE = 1e-10  # regularisation relative to the trace: steps may be nearly parallel
_WORSE = 2.0  # restart when a step is this many times longer than the shortest so far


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


class Anderson:
    """Type-II Anderson acceleration of the iteration ``x <- x + f(x)``, where x has `size` entries.

    It combines the last `memory` differences of points and steps so as to minimise f in the least-squares sense. If the
    steps grow, it restarts with a plain step.

    References
    ----------
    H. Walker and P. Ni, "Anderson acceleration for fixed-point iterations", SIAM J. Numer. Anal. 49, 2011.
    """

    def __init__(self, memory: int, size: int) -> None:
        self._moves, self._changes = np.empty((memory, size)), np.empty((memory, size))  # of x + f(x), and of f
        self._products = np.empty((memory, memory))  # Gram matrix of `_changes`
        self.forget()

    def forget(self) -> None:
        """Discard the history, for example because the iteration has changed."""
        self._count = 0  # differences recorded
        self._shortest = np.inf
        self._last: tuple[Array, Array] | None = None

    def next(self, point: Array, step: Array) -> Array:
        """Return the next iterate, shape (size,), from the current one and its step f(x)."""
        length = float(np.linalg.norm(step))
        if length > _WORSE * self._shortest:
            self.forget()
        self._shortest = min(self._shortest, length)
        if self._last is not None:
            self._record(point - self._last[0], step - self._last[1])
        self._last = point, step
        known = min(self._count, len(self._moves))
        if not known:
            return np.asarray(point + step)
        products, changes = self._products[:known, :known], self._changes[:known]
        ridge = _RIDGE * float(np.trace(products)) * np.eye(known)
        return np.asarray(point + step - np.linalg.solve(products + ridge, changes @ step) @ self._moves[:known])

    def _record(self, move: Array, change: Array) -> None:
        row = self._count % len(self._moves)
        self._count += 1
        known = min(self._count, len(self._moves))
        self._changes[row], self._moves[row] = change, move + change
        self._products[row, :known] = self._products[:known, row] = self._changes[:known] @ change
