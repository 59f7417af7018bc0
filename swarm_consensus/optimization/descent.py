r"""Decentralised gradient descent (DGD): average with the neighbours, then take a local gradient step.

.. math:: x(k+1) = W x(k) - \gamma \nabla f(x(k))

This is gradient descent with step size gamma on :math:`\sum_i f_i(x_i) + \tfrac1{2\gamma}\, x'(I - W)x`, which only
penalises disagreement. The result therefore has a bias of order gamma, which `limit` gives exactly for quadratic
terms; `extra` and `tracking` are unbiased. With M the largest curvature of any term and lambda_n the smallest
eigenvalue of W, it converges if

.. math:: \gamma < (1 + \lambda_n(W)) / M.

The bound is tight: with a larger step, it diverges for some such terms.

References
----------
K. Yuan, Q. Ling, W. Yin, "On the convergence of decentralized gradient descent", SIAM J. Optim. 26, 2016.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.checks import OptimizationError, checked_above
from swarm_consensus.optimization.terms import Quadratic
from swarm_consensus.utilities.arrays import Array


def step(mixed: Array, slopes: Array, size: float) -> Array:
    """Run one round with step size `size` (see `largest_step`), for one robot or a whole network.

    `mixed` is W x(k), from `consensus.average.mix` or ``weights @ x``, and `slopes` the gradient at x(k), both (...,
    d).
    """
    return mixed - size * slopes


def largest_step(weights: ArrayLike, curvature: float) -> float:
    """Return the strict step size bound (1 + lambda_n(W)) / M; raise `OptimizationError` if W or M is invalid."""
    return (1.0 + least_eigenvalue(weights)) / checked_above("curvature", curvature)


def least_eigenvalue(weights: ArrayLike) -> float:
    """Return the smallest eigenvalue of the weights (n, n).

    Raises `OptimizationError` unless they are symmetric, their rows sum to 1 and that eigenvalue exceeds -1.
    """
    matrix = np.asarray(weights, dtype=float)
    if matrix.ndim != 2 or matrix.shape[0] != matrix.shape[1]:
        raise OptimizationError(f"weights have shape {matrix.shape}, must be square")
    if not np.allclose(matrix, matrix.T, atol=1e-9) or not np.allclose(matrix.sum(axis=1), 1.0, atol=1e-9):
        raise OptimizationError("weights must be symmetric, with rows that sum to 1")
    least = float(np.linalg.eigvalsh(matrix)[0])
    if not least > -1.0 + 1e-12:
        raise OptimizationError(f"weights have the eigenvalue {least:g}, must be above -1")
    return least


def checked_step(size: float, bound: float, inequality: str) -> float:
    """Return a step size in (0, bound), or raise `OptimizationError` with the formula of the bound."""
    if not 0.0 < size < bound:
        raise OptimizationError(f"step is {size:g}, must be above 0 and below {bound:.6g} = {inequality}")
    return size


def run(weights: ArrayLike, terms: Quadratic, start: ArrayLike, rounds: int, size: float) -> Array:
    """Return the iterates of all nodes after `rounds` rounds from `start`, shape (n, d), with step size `size`.

    `terms` is a batch of n terms with ``gradient`` and ``curvature``. Raises `OptimizationError` if the step is too
    large, or if `weights` (n, n) is not symmetric with rows summing to 1.
    """
    checked_step(size, largest_step(weights, terms.curvature()[1]), "(1 + least eigenvalue of W) / largest curvature")
    matrix, points = np.asarray(weights, dtype=float), np.asarray(start, dtype=float)
    for _ in range(rounds):
        points = step(matrix @ points, terms.gradient(points), size)
    return points


def limit(weights: ArrayLike, terms: Quadratic, size: float) -> Array:
    """Return the biased fixed point for quadratic terms, shape (n, d): the solution of (I - W) x + gamma (P x + q) = 0.

    Parameters are as for `run`. Raises `OptimizationError` if the sum of the terms is not strictly convex.
    """
    matrix, (count, dims) = np.asarray(weights, dtype=float), terms.linear.shape
    system = np.kron(np.eye(count) - matrix, np.eye(dims))
    for node in range(count):
        own = slice(node * dims, (node + 1) * dims)
        system[own, own] += size * terms.hessian[node]
    if np.linalg.cond(system) > 1e14:
        raise OptimizationError("the sum of the terms is flat in some direction, must be strictly convex")
    return np.asarray(np.linalg.solve(system, -size * terms.linear.ravel()).reshape(count, dims))
