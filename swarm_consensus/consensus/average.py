"""Linear average consensus, x+ = W x, and the mixing step W x on which the other linear protocols build.

A robot computes its row of W x from received values with `mix`; a study computes all rows as ``weights @ values``.
The protocols accept either.
"""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.consensus.checks import (
    Matrix,
    checked_count,
    checked_rho,
    checked_tolerance,
    checked_values,
    checked_weights,
    product,
)
from swarm_consensus.consensus.neighbourhood import usable_neighbours
from swarm_consensus.utilities.arrays import Array


def pull(own: Array, neighbours: Array, weights: Array, mask: NDArray[np.bool_]) -> Array:
    r"""Return a robot's consensus term, :math:`\sum_j w_{ij} (x_j - x_i)`.

    It is row i of (W - I) x and of -L x. Missing and non-finite values contribute nothing.

    Parameters
    ----------
    own
        x_i, shape (..., d).
    neighbours
        x_j, shape (..., k, d).
    weights
        w_ij, shape (..., k).
    mask
        Which neighbours' values were received, shape (..., k).

    Returns
    -------
    Array
        Shape (..., d), in the unit of the values.

    Raises
    ------
    ConsensusError
        If the shapes do not match.
    """
    usable = usable_neighbours(own, neighbours, mask)
    offset = np.where(usable[..., None], neighbours - own[..., None, :], 0.0)
    return np.asarray((weights[..., None, :] @ offset)[..., 0, :])


def mix(own: Array, neighbours: Array, weights: Array, mask: NDArray[np.bool_]) -> Array:
    r"""Return one robot's row of W x, :math:`x_i + \sum_j w_{ij} (x_j - x_i)`: one round of plain averaging.

    The row sums to 1 even if neighbours are missing. The *sum over all robots* is preserved only if i and j receive
    each
    other's values in the same rounds and use the same weight. One lost message shifts the average permanently; see
    `running_sums`. Parameters, result and errors are as for `pull`.
    """
    return own + pull(own, neighbours, weights, mask)


def run(weights: ArrayLike | Matrix, values: ArrayLike, rounds: int) -> Array:
    r"""Return the values of all nodes after `rounds` rounds of plain averaging.

    In each round the distance to the average shrinks by rho, the spectral radius of W - 11'/n:
    :math:`|x(k) - \bar x| \le \rho^k |x(0) - \bar x|` (2-norm over the nodes). Choose weights with rho < 1.

    Parameters
    ----------
    weights
        W, shape (n, n), symmetric, rows summing to 1, of a connected network; dense (batch axes may lead) or sparse.
    values
        x(0), shape (n,) or (..., n, d).
    rounds
        Number of rounds, at least 0.

    Raises
    ------
    ConsensusError
        If the weights are invalid, the shapes do not match, or a number is not finite.

    References
    ----------
    L. Xiao, S. Boyd, "Fast linear iterations for distributed averaging", Syst. Control Lett. 53, 2004.

    Examples
    --------
    >>> run([[0.5, 0.5], [0.5, 0.5]], [1.0, 4.0], 1)
    array([2.5, 2.5])
    """
    matrix = checked_weights(weights)
    current = checked_values(values, matrix.shape[-1])
    for _ in range(checked_count("rounds", rounds)):
        current = product(matrix, current)
    return current


def rounds_needed(rho: float, tolerance: float) -> int:
    """Return the number of rounds k after which rho^k is at most the tolerance.

    Raises
    ------
    ConsensusError
        If the tolerance is not in (0, 1] or rho is not in [0, 1).

    Examples
    --------
    >>> rounds_needed(0.5, 1e-3)
    10
    """
    wanted = checked_tolerance(tolerance)
    return math.ceil(math.log(wanted) / math.log(rho)) if checked_rho(rho) else 1
