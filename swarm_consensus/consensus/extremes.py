"""Max- and min-consensus: exact after as many rounds as the diameter of the network.

The update is idempotent, so loss, delay, reordering, duplication and changing links only slow it down. An extreme value
persists after its robot has left, and one Byzantine robot can dictate the result. Non-finite values are ignored.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.consensus.neighbourhood import usable_neighbours
from swarm_consensus.utilities.arrays import Array


def maximum(own: Array, neighbours: Array, mask: NDArray[np.bool_]) -> Array:
    """Return the componentwise maximum of a robot's value (..., d) and its neighbours' (..., k, d) in `mask` (..., k).

    Raises `ConsensusError` if the shapes do not match.
    """
    usable = usable_neighbours(own, neighbours, mask)
    received = np.where(usable[..., None], neighbours, own[..., None, :])
    return np.maximum(own, np.maximum.reduce(received, axis=-2, initial=-np.inf))


def minimum(own: Array, neighbours: Array, mask: NDArray[np.bool_]) -> Array:
    """Return the componentwise minimum; see `maximum`."""
    return -maximum(-own, -neighbours, mask)
