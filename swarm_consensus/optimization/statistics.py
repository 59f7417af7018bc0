r"""Distributed least squares by averaging sufficient statistics and solving locally.

The solution of :math:`\min_x \sum_i \tfrac12 |A_i x - b_i|^2` depends only on the means of A_i'A_i and A_i'b_i, which
are d (d + 3) / 2 numbers. Any protocol in `swarm_consensus.consensus` can average them. On a fixed network, `chebyshev`
with the fastest weights is far quicker than the iterative solvers; `running_sums` is exact over lossy links. No raw
measurement leaves a robot. The drawback is the message size.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.checks import OptimizationError
from swarm_consensus.optimization.terms import Quadratic, least_squares
from swarm_consensus.utilities.arrays import Array

_FLAT = 1e-13  # relative to the largest eigenvalue; smaller ones count as singular


def pack(inputs: ArrayLike, outputs: ArrayLike) -> Array:
    """Return the statistics to average, shape (..., d (d + 3) / 2), for measurements A (..., m, d) and b (..., m).

    Raises
    ------
    OptimizationError
        If the shapes do not match or a number is not finite.

    Examples
    --------
    >>> pack([[1.0], [2.0]], [3.0, 6.0]).tolist()
    [5.0, 15.0]
    """
    return pack_term(least_squares(inputs, outputs))


def pack_term(term: Quadratic) -> Array:
    """Return the statistics of a quadratic term or batch: the lower triangle of P by rows, then -q."""
    rows, columns = np.tril_indices(term.size)
    return np.concatenate((term.hessian[..., rows, columns], -term.linear), axis=-1)


def solve(statistics: ArrayLike) -> Array:
    """Return the least-squares solution (..., d) from averaged statistics.

    Raises
    ------
    OptimizationError
        If the length is not d (d + 3) / 2, or the combined measurements are rank-deficient.

    Examples
    --------
    >>> solve([5.0, 15.0]).tolist()
    [3.0]
    """
    array = np.asarray(statistics, dtype=float)
    size = int((np.sqrt(9 + 8 * array.shape[-1]) - 3) / 2) if array.ndim else 0
    if size < 1 or size * (size + 3) // 2 != array.shape[-1]:
        raise OptimizationError(f"statistics have shape {array.shape}, must be d (d + 3) / 2 numbers for d unknowns")
    rows, columns = np.tril_indices(size)
    matrix = np.zeros((*array.shape[:-1], size, size))
    matrix[..., rows, columns] = array[..., :-size]
    matrix[..., columns, rows] = array[..., :-size]
    values = np.linalg.eigvalsh(matrix)
    if (values[..., 0] <= _FLAT * abs(values[..., -1])).any():
        raise OptimizationError(
            f"the averaged matrix has the eigenvalue {values[..., 0].min():.3g} beside {values[..., -1].max():.3g}, "
            "must be well above 0: the combined measurements are rank-deficient; add a ridge"
        )
    return np.asarray(np.linalg.solve(matrix, array[..., -size:, None])[..., 0])
