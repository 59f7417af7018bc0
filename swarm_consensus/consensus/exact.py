r"""Finite-time average consensus on a network with a known spectrum.

.. math:: x(k+1) = x(k) - L x(k) / \lambda_{k+1}

runs over the m distinct nonzero eigenvalues of the Laplacian L. Each round eliminates the modes of one eigenvalue, so
only the mean remains after m rounds. A complete graph needs one round and a star two.

In floating point the order of the eigenvalues matters: a bad order amplifies modes by many orders of magnitude before
eliminating them. Leja ordering keeps the partial products small over the whole spectrum. Some growth remains if there
are many distinct eigenvalues; docs/specification/averaging.md gives the measured precision. One lost message or one
unknown link makes the result inexact.

References
----------
A. Kibangou, "Finite-time average consensus based protocol for distributed estimation over AWGN channels", CDC 2011.
L. Reichel, "The application of Leja points to Richardson iteration", Linear Algebra Appl. 154, 1991.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.consensus.checks import ConsensusError, checked_values
from swarm_consensus.graph import is_connected, laplacian
from swarm_consensus.utilities.arrays import Array

_SMALLEST = 1e-9  # relative to the largest eigenvalue; smaller ones are dominated by rounding
_SAME = 1e-11  # relative to the largest eigenvalue; closer ones count as equal


def schedule(adjacency: ArrayLike) -> Array:
    """Return the distinct nonzero eigenvalues of the Laplacian in order of use, shape (m,).

    Raises
    ------
    GraphError
        If the adjacency matrix is invalid.
    ConsensusError
        If the network is disconnected, or nearly so.

    Examples
    --------
    >>> star = [[0, 1, 1], [1, 0, 0], [1, 0, 0]]
    >>> schedule(star).round(6)
    array([3., 1.])
    """
    matrix = laplacian(adjacency)
    if not is_connected(adjacency):
        raise ConsensusError("the network is split: it must be connected")
    values: Array = np.linalg.eigvalsh(matrix)[1:].astype(float)
    if not len(values):
        return values
    if values[0] < _SMALLEST * values[-1]:
        raise ConsensusError(
            f"eigenvalues from {values[0]:.3g} to {values[-1]:.3g} are too far apart to divide by: a link is too weak"
        )
    parts = np.split(values, np.flatnonzero(np.diff(values) > _SAME * values[-1]) + 1)
    return _leja(np.array([part.mean() for part in parts]))


def _leja(points: Array) -> Array:
    """Return the Leja ordering: each point maximises the product of its distances to the earlier ones."""
    order = [len(points) - 1]
    logs = np.zeros(len(points))
    while len(order) < len(points):
        with np.errstate(divide="ignore"):  # log 0 excludes the points already chosen
            logs += np.log(abs(points - points[order[-1]]))
        order.append(int(logs.argmax()))
    return points[order]


def step(values: Array, pulled: Array, eigenvalue: float) -> Array:
    """Run one round: add -L x (`average.pull` with the link weights) divided by this round's eigenvalue."""
    return values + pulled / eigenvalue


def run(adjacency: ArrayLike, values: ArrayLike) -> Array:
    """Run the whole schedule on values (n,) or (n, d), and return the average at every node.

    Raises
    ------
    GraphError, ConsensusError
        As for `schedule`, or if the shapes do not match or a value is not finite.
    """
    order = schedule(adjacency)
    matrix = laplacian(adjacency)
    current = checked_values(values, len(matrix))
    for eigenvalue in order.tolist():
        current = step(current, -matrix @ current, eigenvalue)
    return current
