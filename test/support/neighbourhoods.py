"""Neighbour lists as padded arrays, with which one robot's protocol code runs on a whole network."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike, NDArray
from scipy import sparse

from swarm_consensus.consensus.checks import ConsensusError, Matrix
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class Neighbourhoods:
    """The neighbours of every node, padded to the maximum degree k.

    ``values[index]`` has shape (n, k, d): the input of a single-robot protocol, with n as a batch axis.
    """

    index: NDArray[np.intp]  # (n, k), node indices; padded with the node's own
    mask: NDArray[np.bool_]  # (n, k), False for padding
    weight: Array  # (n, k), link weights; 0 for padding


def neighbourhoods(weights: ArrayLike | Matrix) -> Neighbourhoods:
    """Return the neighbours of every node from a dense or sparse matrix (n, n), ignoring its diagonal.

    Raises `ConsensusError` if the matrix is not square.

    Examples
    --------
    >>> neighbourhoods([[0, 1, 0], [1, 0, 1], [0, 1, 0]]).index
    array([[1, 0],
           [0, 2],
           [1, 2]])
    """
    matrix = sparse.coo_array(weights if sparse.issparse(weights) else np.asarray(weights, dtype=float))
    if matrix.ndim != 2 or matrix.shape[0] != matrix.shape[1]:
        raise ConsensusError(f"weights have shape {matrix.shape}, must be square")
    link = (matrix.row != matrix.col) & (matrix.data != 0)
    row, column, weight = matrix.row[link], matrix.col[link], matrix.data[link]
    order = np.lexsort((column, row))
    row, column, weight = row[order], column[order], weight[order]
    count = np.bincount(row, minlength=matrix.shape[0])
    mask = np.arange(count.max(initial=0)) < count[:, None]
    index = np.broadcast_to(np.arange(len(count))[:, None], mask.shape).copy()
    index[mask] = column
    padded = np.zeros(mask.shape)
    padded[mask] = weight
    return Neighbourhoods(index=index, mask=mask, weight=padded)
