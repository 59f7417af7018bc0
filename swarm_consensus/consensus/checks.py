"""Input validation shared by the consensus protocols. Every check raises `ConsensusError`."""

from __future__ import annotations

from typing import TypeAlias

import numpy as np
from numpy.typing import ArrayLike
from scipy import sparse

from swarm_consensus.errors import SwarmError
from swarm_consensus.utilities.arrays import Array

Matrix: TypeAlias = "Array | sparse.csr_array[np.float64, tuple[int, int]]"

_ROUNDING = 1e-9  # tolerance of a row sum: far above rounding error, far below a real mistake


class ConsensusError(SwarmError):
    """Weights, gains or values for which a protocol's guarantee does not hold."""


def checked_weights(weights: ArrayLike | Matrix) -> Matrix:
    """Return a weight matrix as floats, dense (optionally with batch axes) or sparse as given.

    It must be square, finite, symmetric and connected, with rows summing to 1. Negative weights are allowed, because
    the
    fastest weights of some graphs include them.
    """
    matrix = _floats(weights)
    if matrix.ndim < 2 or matrix.shape[-1] != matrix.shape[-2]:
        raise ConsensusError(f"weights have shape {matrix.shape}, must be square")
    entries = matrix.data if isinstance(matrix, sparse.csr_array) else matrix
    if not np.isfinite(entries).all():
        raise ConsensusError("weights have an entry that is not finite")
    if isinstance(matrix, sparse.csr_array):
        apart = sparse.csr_array(matrix - matrix.T).data
    else:
        apart = matrix - np.swapaxes(matrix, -1, -2)
    skew = float(np.abs(apart).max(initial=0.0))
    if skew > _ROUNDING:
        raise ConsensusError(f"weights differ by {skew:.3g} from their transpose: must be symmetric")
    sums = np.asarray(matrix.sum(axis=-1)).reshape(-1)
    worst = int(abs(sums - 1).argmax())
    if abs(sums[worst] - 1) > _ROUNDING:
        raise ConsensusError(f"row {worst % matrix.shape[-1]} of the weights sums to {sums[worst]:.9g}, must sum to 1")
    _check_connected(matrix)
    return matrix


def _floats(weights: ArrayLike | Matrix) -> Matrix:
    if isinstance(weights, sparse.sparray | sparse.spmatrix):
        return sparse.csr_array(weights).astype(np.float64)
    return np.asarray(weights, dtype=float)


def _check_connected(matrix: Matrix) -> None:
    if isinstance(matrix, sparse.csr_array):
        every = [matrix]
    else:
        every = [sparse.csr_array(each) for each in matrix.reshape(-1, *matrix.shape[-2:])]
    for each in every:
        parts, label = sparse.csgraph.connected_components(abs(each), directed=False)
        if parts > 1:
            other = int((label != label[0]).argmax())
            raise ConsensusError(f"the network is split into {parts} parts: no path from node 0 to node {other}")


def product(matrix: Matrix, values: Array) -> Array:
    """Return W x for a dense or sparse W and values (n,) or (..., n, d). Values (n,) are ambiguous for a batch of W."""
    if values.ndim == 1 and matrix.ndim > 2:
        raise ConsensusError("weights of several networks need values of shape (..., n, d)")
    if values.ndim > 2 and isinstance(matrix, sparse.csr_array):
        return np.stack([matrix @ each for each in values.reshape(-1, *values.shape[-2:])]).reshape(values.shape)
    return np.asarray(matrix @ values)


def checked_values(values: ArrayLike, nodes: int) -> Array:
    """Return one finite value per node as floats, shape (n,) or (..., n, d)."""
    array = np.asarray(values, dtype=float)
    found = array.shape[-min(array.ndim, 2)] if array.ndim else 0
    if found != nodes:
        raise ConsensusError(f"there are {found} values for {nodes} nodes, shape {array.shape}; must be (n,) or (n, d)")
    if not np.isfinite(array).all():
        raise ConsensusError("values have an entry that is not finite")
    return array


def checked_rho(rho: float) -> float:
    """Return the convergence factor rho, which must be in [0, 1)."""
    if not 0 <= rho < 1:
        raise ConsensusError(f"rho is {rho}, must be at least 0 and below 1: otherwise averaging does not converge")
    return rho


def checked_count(name: str, count: int) -> int:
    """Return a count, which must not be negative."""
    if count < 0:
        raise ConsensusError(f"{name} is {count}, must be at least 0")
    return count


def checked_tolerance(tolerance: float) -> float:
    """Return a relative error tolerance, which must be in (0, 1]."""
    if not 0 < tolerance <= 1:
        raise ConsensusError(f"tolerance is {tolerance}, must be above 0 and at most 1")
    return tolerance
