"""Selects the usable neighbours in a padded array, which may hold those of one robot or of a whole network."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.consensus.checks import ConsensusError
from swarm_consensus.utilities.arrays import Array


def usable_neighbours(own: Array, neighbours: Array, mask: NDArray[np.bool_]) -> NDArray[np.bool_]:
    """Return which neighbours are in the mask and sent only finite numbers, shape (..., k).

    Raises `ConsensusError` unless the shapes are own (..., d), neighbours (..., k, d) and mask (..., k).
    """
    if neighbours.shape[-1] != own.shape[-1] or neighbours.shape[-2] != mask.shape[-1]:
        raise ConsensusError(
            f"own value {own.shape}, neighbours' {neighbours.shape} and mask {mask.shape} do not match: "
            "must be (..., d), (..., k, d) and (..., k)"
        )
    return np.asarray(mask & np.logical_and.reduce(np.isfinite(neighbours), axis=-1))
