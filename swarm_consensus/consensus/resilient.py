"""Byzantine-resilient consensus: W-MSR (weighted mean subsequence reduced).

In each round a robot discards the F largest values above its own and the F smallest below it (all of them, if there
are fewer), and moves to the mean of its own value and the rest.

*Safety* holds on any network. If each honest robot has at most F Byzantine neighbours, no honest value leaves the
interval of the initial honest values, because every retained value is honest or lies between two honest ones.
*Agreement* needs an (F+1, F+1)-robust network for F faulty robots in total that send the same value to all neighbours,
and a (2F+1)-robust network for F per neighbourhood. High connectivity is not enough. Two K4 joined by a perfect
matching have connectivity 4, but with F = 1 each robot discards its only neighbour in the other clique, so the cliques
never agree, even without a fault.

*Vectors* are filtered per coordinate. Honest values therefore stay in the bounding box of the initial honest points,
not in their convex hull: a Byzantine robot can pull the others to a corner of the box.

*A non-finite value* proves that its sender is faulty, and reduces F by one for the other neighbours. If there are more
than F such values, the assumption is violated and the robot keeps its value. *A missing value* may be packet loss, so
it is left out and F is unchanged. That can prevent agreement on a network that is only just robust enough. Pass NaN
for a neighbour that is known to withhold its value.

References
----------
H. LeBlanc, H. Zhang, X. Koutsoukos, S. Sundaram, "Resilient asymptotic consensus in robust networks", IEEE J. Sel.
Areas Commun. 31, 2013.
"""

from __future__ import annotations

from functools import lru_cache

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.consensus.checks import checked_count
from swarm_consensus.consensus.neighbourhood import usable_neighbours
from swarm_consensus.utilities.arrays import Array


def step(own: Array, neighbours: Array, mask: NDArray[np.bool_], liars: int) -> Array:
    """Run one round of W-MSR with equal weights.

    Parameters
    ----------
    own
        x_i, shape (..., d).
    neighbours
        Received values, shape (..., k, d); untrusted.
    mask
        Which neighbours' values were received, shape (..., k).
    liars
        F, the number of Byzantine neighbours to tolerate. With 0 the result is the plain mean.

    Returns
    -------
    Array
        Shape (..., d), always within the range of the retained values, even after rounding.

    Raises
    ------
    ConsensusError
        If F is negative or the shapes do not match.
    """
    checked_count("the number of Byzantine neighbours F", liars)
    usable = usable_neighbours(own, neighbours, mask)
    if np.logical_and.reduce(usable, axis=None):
        return _trimmed(own, neighbours, usable.shape[-1], liars)
    received = np.where(usable[..., None], neighbours, own[..., None, :])
    count = np.add.reduce(usable, axis=-1)
    if np.count_nonzero(usable) == np.count_nonzero(mask):
        return _trimmed(own, received, count, liars)
    known = np.add.reduce(mask, axis=-1) - count  # neighbours that sent a non-finite value
    result = own
    for fewer in range(liars + 1):
        result = np.where((known == fewer)[..., None], _trimmed(own, received, count, liars - fewer), result)
    return result


def _trimmed(own: Array, received: Array, count: NDArray[np.int_] | int, liars: int) -> Array:
    """Return the trimmed mean. In `received`, the robot's own value replaces the missing ones."""
    centre = own[..., None, :]
    ranked = np.concatenate((received, centre), axis=-2)  # own value is never trimmed, so no rank changes
    ranked.sort(axis=-2)
    least, most, aside = _limits(ranked.shape[-2], liars)
    offset = ranked - centre
    kept = np.minimum(np.maximum(offset, least), most)  # 0 for discarded values
    dropped = np.add.reduce(kept != offset, axis=-2)
    counted = count[..., None] if isinstance(count, np.ndarray) else count
    moved = own + np.add.reduce(kept, axis=-2) / (1 + counted - dropped)
    lowest, highest = np.minimum(ranked[..., aside, :], own), np.maximum(ranked[..., -1 - aside, :], own)
    return np.asarray(np.minimum(np.maximum(moved, lowest), highest))  # guard against rounding


@lru_cache(maxsize=1024)
def _limits(count: int, liars: int) -> tuple[Array, Array, int]:
    """Return the lowest and highest retained offset for each rank, (count, 1) each, and the ranks trimmed per end."""
    least, most = np.full((2, count, 1), np.inf)
    least *= -1.0
    least[:liars] = most[max(count - liars, 0) :] = 0.0
    return least, most, min(liars, count - 1)
