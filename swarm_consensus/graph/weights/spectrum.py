"""Spectral analysis of a graph: the convergence rate of averaging for each weight rule, and the best link to add."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.graph.laplacian import algebraic_connectivity, laplacian
from swarm_consensus.graph.topology import GraphError
from swarm_consensus.graph.weights.fastest import fastest
from swarm_consensus.graph.weights.links import connected_links
from swarm_consensus.graph.weights.rules import best_constant, local_degree, max_degree, metropolis
from swarm_consensus.utilities.arrays import Array

RULES: dict[str, Callable[[ArrayLike], Array]] = {
    "max degree": max_degree,
    "best constant": best_constant,
    "local degree": local_degree,
    "Metropolis": metropolis,
    "fastest": fastest,
}

_NEVER = 1e-12  # a convergence factor this close to 1 counts as 1
_NO_GAIN = 1e-9  # relative to lambda_n; a smaller gain is rounding error
_CHUNK = 2000  # candidate links per batch
_HALVINGS = 60


@dataclass(frozen=True, slots=True)
class Convergence:
    """Rounds that averaging with weights W needs to reach a tolerance; None if it does not converge."""

    rule: str
    rho: float  # |W - 11'/n|, the convergence factor per round
    plain: int | None  # rounds of x(k+1) = W x(k)
    two_register: (
        int | None
    )  # rounds until q^k (1 + k sqrt(1 - rho^2)) is small enough, q = rho / (1 + sqrt(1 - rho^2))
    chebyshev: int | None  # rounds until 1 / T_k(1/rho) is small enough


@dataclass(frozen=True, slots=True)
class AddedLink:
    """A link that could be added, and the resulting algebraic connectivity."""

    first: int
    second: int
    connectivity: float  # lambda_2 after adding the link with weight 1, in the unit of the weights


@dataclass(frozen=True, slots=True)
class Spectrum:
    """Spectral report of a connected graph."""

    eigenvalues: Array  # (n,) of the Laplacian, ascending, in the unit of the link weights
    links: int
    tolerance: float  # target error, as a fraction of the initial error
    convergence: tuple[Convergence, ...]  # for each weight rule
    best_link: AddedLink | None  # None: no single link would raise lambda_2

    @property
    def nodes(self) -> int:
        """Number of nodes n."""
        return len(self.eigenvalues)

    @property
    def connectivity(self) -> float:
        """Algebraic connectivity lambda_2; 0 for fewer than two nodes."""
        return float(self.eigenvalues[1]) if self.nodes > 1 else 0.0

    @property
    def condition(self) -> float:
        """Condition number lambda_n / lambda_2; averaging is fastest near 1. It is 1 for fewer than two nodes."""
        return float(self.eigenvalues[-1]) / self.connectivity if self.nodes > 1 else 1.0


def spectrum(adjacency: ArrayLike, tolerance: float = 1e-3) -> Spectrum:
    """Return the eigenvalues of a graph, the convergence rate of each weight rule and the best link to add.

    Parameters
    ----------
    adjacency
        Link weights, shape (n, n), symmetric, non-negative, zero diagonal, connected. The eigenvalues are those of
        the weighted graph; the averaging rules ignore the weights.
    tolerance
        Target error as a fraction of the initial error, in (0, 1).

    Raises
    ------
    GraphError
        If the adjacency matrix is invalid, the graph is disconnected, or the tolerance is not in (0, 1).
    """
    if not 0.0 < tolerance < 1.0:
        raise GraphError(f"tolerance is {tolerance:g}, must be between 0 and 1")
    links = connected_links(adjacency)
    reports = tuple(convergence(name, rule(adjacency), tolerance) for name, rule in RULES.items())
    eigenvalues = np.asarray(np.linalg.eigvalsh(laplacian(adjacency)), dtype=float)
    eigenvalues[:1] = 0.0  # remove rounding error
    eigenvalues[1:2] = algebraic_connectivity(adjacency)  # positive even if a link is very weak
    return Spectrum(eigenvalues, len(links.first), tolerance, reports, best_added_link(adjacency))


def convergence(rule: str, weights: Array, tolerance: float) -> Convergence:
    """Return the rounds of averaging needed to reduce the error (2-norm distance from the mean) by a factor.

    Parameters
    ----------
    rule
        Name of the weight rule, for the report.
    weights
        W, shape (n, n), symmetric, rows summing to 1.
    tolerance
        Target error as a fraction of the initial error, in (0, 1).

    References
    ----------
    G. Golub and R. Varga, "Chebyshev semi-iterative methods, successive overrelaxation iterative methods, and second
    order Richardson iterative methods", Numer. Math. 3, 1961: both accelerated bounds, which hold in every round.
    """
    rho = float(np.abs(np.linalg.eigvalsh(weights - 1.0 / len(weights))).max()) if len(weights) else 0.0
    if rho >= 1.0 - _NEVER:
        return Convergence(rule, rho, None, None, None)
    if rho <= _NEVER:
        return Convergence(rule, rho, 1, 1, 1)
    rounds = (
        math.log(tolerance) / math.log(rho),
        _two_register(rho, tolerance),
        math.acosh(1.0 / tolerance) / math.acosh(1.0 / rho),
    )
    plain, two_register, chebyshev = (max(math.ceil(each - _NEVER * each), 1) for each in rounds)
    return Convergence(rule, rho, plain, two_register, chebyshev)


def _two_register(rho: float, tolerance: float) -> float:
    """Solve q^k (1 + k c) = tolerance for k by fixed point iteration; c = sqrt(1 - rho^2), q = rho / (1 + c)."""
    slowness = math.sqrt(1.0 - rho * rho)
    rate = math.log(rho / (1.0 + slowness))
    rounds = math.log(tolerance) / rate
    for _ in range(_HALVINGS):
        rounds = (math.log(tolerance) - math.log1p(rounds * slowness)) / rate
    return rounds


def best_added_link(adjacency: ArrayLike) -> AddedLink | None:
    """Return the link that would increase lambda_2 most (the first, in a tie), or None if no link would.

    With v the Fiedler vector, a link (i, j) of weight 1 increases lambda_2 by at most ``(v_i - v_j)^2``, its
    contribution to the Rayleigh quotient of v. Candidates are tested in order of this bound until it falls below the
    best gain, so the result is exact. The new lambda_2 is the root between lambda_2 and lambda_3 of the secular
    equation ``1 + sum_k c_k^2 / (lambda_k - x)``, where c_k is the difference of eigenvector k across the link. No
    single link increases a repeated lambda_2. `adjacency` is as for `spectrum`.

    References
    ----------
    A. Ghosh and S. Boyd, "Growing well-connected graphs", CDC 2006 (the bound); G. Golub, SIAM Review 15, 1973 (the
    equation).
    """
    matrix = laplacian(adjacency)
    if len(matrix) < 3:
        return None
    eigenvalues, vectors = np.linalg.eigh(matrix)
    first, second = np.nonzero(np.triu(matrix == 0.0, 1))
    bound = (vectors[first, 1] - vectors[second, 1]) ** 2
    order = np.lexsort((second, first, -np.round(bound, 9)))
    least = _NO_GAIN * float(eigenvalues[-1])
    best: AddedLink | None = None
    gain = least
    for start in range(0, len(order), _CHUNK):
        chunk = order[start : start + _CHUNK]
        chunk = chunk[bound[chunk] > gain]
        if not len(chunk):
            break
        raised = _raised(eigenvalues, vectors[first[chunk]] - vectors[second[chunk]])
        top = int(np.argmax(raised >= raised.max() - least))
        if raised[top] > gain + least * (best is not None):
            gain = float(raised[top])
            best = AddedLink(int(first[chunk[top]]), int(second[chunk[top]]), float(eigenvalues[1]) + gain)
    return best


def _raised(eigenvalues: Array, across: Array) -> NDArray[np.float64]:
    """Return each link's gain in lambda_2, shape (c,), from the eigenvector differences across the links, (c, n)."""
    square = across[:, 1:] ** 2
    poles = eigenvalues[1:] - eigenvalues[1]
    low, high = np.zeros(len(across)), np.full(len(across), poles[1])
    for _ in range(_HALVINGS):
        middle = 0.5 * (low + high)
        with np.errstate(divide="ignore", invalid="ignore"):
            above = 1.0 + (square / (poles - middle[:, None])).sum(axis=1) > 0.0
        high, low = np.where(above, middle, high), np.where(above, low, middle)
    return np.asarray(np.minimum(low, square[:, 0]))
