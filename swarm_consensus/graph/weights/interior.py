"""Interior-point solver for the fastest weights of a sparse graph."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeAlias

import numpy as np
from scipy.linalg import cho_factor, cho_solve, solve_triangular

from swarm_consensus.graph.weights.links import Links
from swarm_consensus.utilities.arrays import Array

_Solver: TypeAlias = Callable[[Array], Array]  # right-hand side to solution, each (m + 1,)

GAP = 1e-6  # duality gap at which the solver stops
_STEPS = 60  # iteration limit; 6 to 12 are typical
_STEP_FRACTION = 0.95  # fraction of the distance to the boundary of the feasible set per step
_MARGIN = 0.01  # initial margin of the bound t above the norm
_SIGN = np.array([1.0, -1.0])
_BLOCK = 64  # links
_RIDGE = 1e-13  # regularisation relative to the diagonal: the matrix is singular if the optimum is not unique


def interior_point(links: Links, weight: Array) -> tuple[Array, Array]:
    """Minimise the norm of W - 11'/n to within 1e-6, starting from the link weights `weight`, shape (m,).

    This is a predictor-corrector method for ``min t, -t I <= W - 11'/n <= t I`` with the Helmberg-Kojima-Monteiro
    direction. The slacks are two dense n x n matrices and the unknowns are the m weights and t, so a step costs about
    n^3 + m^3 operations. A general SDP solver, which works on all n (n + 1) slack entries, is many times slower
    (``swarm bench weights``). Returns the weights and a symmetric dual certificate (n, n) for `Projection.least_norm`.

    References
    ----------
    C. Helmberg, F. Rendl, R. Vanderbei and H. Wolkowicz, "An interior-point method for semidefinite programming",
    SIAM J. Optim. 6, 1996.
    """
    bound = float(np.linalg.norm(links.deviation(weight), 2)) + _MARGIN
    unknowns = np.append(weight, bound)
    # Dual feasible: the trace is 1 and the link terms cancel.
    multiplier = np.stack([np.eye(links.count)] * 2) / (2 * links.count)
    for _ in range(_STEPS):
        slack = _slack(links, unknowns)
        if float(np.vdot(multiplier, slack)) <= GAP:
            break
        unknowns, multiplier = _stepped(links, unknowns, multiplier, slack)
    return unknowns[:-1], multiplier[0] - multiplier[1]


def _slack(links: Links, unknowns: Array) -> Array:
    """Return the slacks S = t I -+ (W - 11'/n), shape (2, n, n); positive definite while t exceeds the norm."""
    deviation = links.deviation(unknowns[:-1])
    return np.asarray(unknowns[-1] * np.eye(links.count) + np.stack([-deviation, deviation]))


def _stepped(links: Links, unknowns: Array, multiplier: Array, slack: Array) -> tuple[Array, Array]:
    """Return the unknowns (m + 1,) and multipliers X (2, n, n) after one predictor-corrector step.

    The predictor targets X S = 0. Its progress sets the corrector's target, a multiple of the identity. The corrector
    also compensates for the predictor's second-order term dX dS.
    """
    root, dual_root = _inverse_roots(slack), _inverse_roots(multiplier)
    inverse = np.swapaxes(root, 1, 2) @ root
    solve = _solver(links, multiplier, inverse)
    cost = np.zeros_like(unknowns)
    cost[-1] = 1.0

    change = _constraints(links, solve(-cost))
    dual = -multiplier - _symmetric(multiplier @ change @ inverse)
    length, dual_length = min(1.0, _max_step(root, change)), min(1.0, _max_step(dual_root, dual))
    gap = float(np.vdot(multiplier, slack))
    reached = float(np.vdot(multiplier + dual_length * dual, slack + length * change)) / gap
    aim = min(1.0, reached**2) * gap / (2 * links.count)

    centre = aim * inverse - _symmetric(dual @ change @ inverse)
    step = solve(_adjoint(links, centre) - cost)
    change = _constraints(links, step)
    dual = centre - multiplier - _symmetric(multiplier @ change @ inverse)
    length, dual_length = (
        min(1.0, _STEP_FRACTION * _max_step(root, change)),
        min(1.0, _STEP_FRACTION * _max_step(dual_root, dual)),
    )
    return unknowns + length * step, multiplier + dual_length * dual


def _constraints(links: Links, step: Array) -> Array:
    """Return the change of the slacks, dt I +- L(dw), shape (2, n, n), for a step (m + 1,) in weights and bound."""
    change = _SIGN[:, None, None] * links.laplacian(step[:-1])
    return np.asarray(change + step[-1] * np.eye(links.count))


def _adjoint(links: Links, matrices: Array) -> Array:
    """Apply the adjoint of `_constraints` to the symmetric part of matrices (2, n, n); shape (m + 1,)."""
    return np.append(links.stretch(matrices[0] - matrices[1]), np.trace(matrices, axis1=1, axis2=2).sum())


def _symmetric(matrices: Array) -> Array:
    return np.asarray(0.5 * (matrices + np.swapaxes(matrices, -1, -2)))


def _inverse_roots(matrices: Array) -> Array:
    """Return lower triangular R such that R' R is the inverse of each positive definite matrix (2, n, n)."""
    identity = np.eye(matrices.shape[-1])
    return np.stack([solve_triangular(root, identity, lower=True) for root in np.linalg.cholesky(matrices)])


def _max_step(root: Array, change: Array) -> float:
    """Return the longest step along `change` (2, n, n) that keeps the matrices with these roots positive definite."""
    lowest = float(np.linalg.eigvalsh(_symmetric(root @ change @ np.swapaxes(root, 1, 2)))[:, 0].min())
    return -1.0 / lowest if lowest < 0.0 else np.inf


def _solver(links: Links, multiplier: Array, inverse: Array) -> _Solver:
    """Return a solver for the Newton system H y = r, where ``H y = adjoint(X constraints(y) S^-1)``.

    `multiplier` is X and `inverse` is S^-1, both of shape (2, n, n), symmetric and positive definite. H is built from
    (b_e' X b_f)(b_e' S^-1 b_f) and factored in about m^3 / 3 operations.
    """
    size = len(links.first)
    matrix = np.zeros((size + 1, size + 1))  # only the lower triangle is read
    rows = [links.rows(each) for each in (*multiplier, *inverse)]
    for start in range(0, size, _BLOCK):  # blocks fit in the cache
        stop = min(start + _BLOCK, size)
        first, second = links.first[start:stop], links.second[start:stop]
        plus, minus, inverse_plus, inverse_minus = (row[first, :stop] - row[second, :stop] for row in rows)
        np.multiply(plus, inverse_plus, out=plus)
        np.multiply(minus, inverse_minus, out=minus)
        np.add(plus, minus, out=matrix[start:stop, :stop])
    matrix[size] = _adjoint(links, multiplier @ inverse)
    factor = _factored(matrix)
    return lambda right: np.asarray(cho_solve(factor, right, check_finite=False))


def _factored(matrix: Array) -> tuple[Array, bool]:
    """Return the Cholesky factor, adding just enough regularisation if rounding has made the matrix indefinite."""
    diagonal = np.diag_indices(len(matrix))
    ridge = _RIDGE * float(matrix[diagonal].max())
    while True:
        matrix[diagonal] += ridge
        try:
            return cho_factor(matrix, lower=True, check_finite=False)[0], True
        except np.linalg.LinAlgError:
            ridge *= 100.0
