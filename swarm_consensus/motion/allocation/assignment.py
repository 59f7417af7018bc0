"""Centralised optimal assignment of robots to slots. `auction` is the distributed counterpart."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.utilities.arrays import Array


def assign(positions: Array, slots: Array) -> NDArray[np.intp]:
    r"""Return each robot's slot, shape (n,), such that the total squared distance is minimal.

    .. math:: \min_\pi \sum_i |x_i - s_{\pi(i)}|^2

    With squared distances no two point robots meet on synchronised straight paths, since swapping slots would lower
    the sum. With as many slots as robots, the result does not depend on the centre of the slots.

    Parameters
    ----------
    positions, slots
        x, shape (n, d), and s, shape (m, d) with m >= n, in metres.

    Raises
    ------
    InputError
        If there are fewer slots than robots, or a coordinate is not finite.

    References
    ----------
    D. F. Crouse, "On implementing 2D rectangular assignment algorithms", IEEE Transactions on Aerospace and Electronic
    Systems 52, 2016: the shortest augmenting path algorithm that SciPy uses.

    Examples
    --------
    >>> assign(np.array([[0.0, 0.0], [1.0, 0.0]]), np.array([[2.0, 0.0], [1.0, 0.0]])).tolist()
    [1, 0]
    """
    from scipy.optimize import linear_sum_assignment  # noqa: PLC0415 - slow to import, and `check` does not need it

    if len(slots) < len(positions):
        raise InputError([f"{len(slots)} slots for {len(positions)} robots, must be at least one per robot"])
    if not (np.isfinite(positions).all() and np.isfinite(slots).all()):
        raise InputError(["positions and slots must be finite"])
    offset = positions[:, None] - slots[None]
    _, chosen = linear_sum_assignment(np.einsum("ijd,ijd->ij", offset, offset))
    return np.asarray(chosen)
