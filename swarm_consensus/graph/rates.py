r"""How fast the consensus law dx/dt = -k L x converges on fixed, directed and switching graphs.

All functions take the adjacency matrices of the graphs that take turns, shape (g, n, n), in which a_ij > 0 means that
node i listens to node j. The Laplacian is L = D - A, with the row sums of A in D.
"""

from __future__ import annotations

import math
from collections import deque

import numpy as np

from swarm_consensus.utilities.arrays import Array

_RESOLVED = 1e-12  # smallest contraction over one cycle of graphs that rounding errors do not hide
_STEPS = 2000  # ticks after which `sampled_rate` has separated the slowest mode well enough for a warning


def laplacians(adjacencies: Array) -> Array:
    """Return the Laplacian of each graph, shape (g, n, n)."""
    return np.asarray(np.eye(adjacencies.shape[-1]) * adjacencies.sum(axis=-1)[..., None] - adjacencies)


def influence(adjacencies: Array) -> Array:
    """Return a matrix, (n, n), whose entry (i, j) is 1 if j's state reaches i through the union of the graphs.

    The union has a spanning tree, and the law converges, if and only if some column has only ones.
    """
    reach = np.eye(adjacencies.shape[-1]) + np.sign(adjacencies.sum(axis=0))
    for _ in range(len(reach).bit_length()):
        reach = np.sign(reach @ reach)
    return np.asarray(reach)


def predicted_rate(adjacencies: Array, gain: float, dwell: float = 1.0) -> float:
    r"""Return the rate r, 1/s, with which the disagreement eventually falls as exp(-r t); 0 if it does not.

    On a fixed graph, r = k Re(lambda_2), with the eigenvalue of L that has the second-smallest real part. If g graphs
    take turns for a time T each, r = -ln(abs(mu_2)) / (g T), with the second-largest eigenvalue of the product of their
    matrices exp(-k L T). The result is NaN if one such cycle contracts by more than floating point resolves.

    Parameters
    ----------
    adjacencies
        Shape (g, n, n).
    gain, dwell
        k, 1/s, and T, s.

    Examples
    --------
    >>> star = np.array([[[0.0, 1.0, 1.0], [1.0, 0.0, 0.0], [1.0, 0.0, 0.0]]])
    >>> round(predicted_rate(star, gain=0.5), 9)
    0.5
    """
    count = adjacencies.shape[-1]
    if count < 2 or not influence(adjacencies).all(axis=0).any():
        return 0.0
    matrices = laplacians(adjacencies)
    if len(matrices) == 1:
        return gain * float(np.sort(np.linalg.eigvals(matrices[0]).real)[1])
    from scipy.linalg import expm  # noqa: PLC0415 - takes long to load

    cycle = np.eye(count)
    for matrix in matrices:
        cycle = expm(-gain * dwell * matrix) @ cycle
    contraction = float(np.abs(np.linalg.eigvals(cycle - cycle.mean(axis=0))).max())
    return -math.log(contraction) / (len(matrices) * dwell) if contraction > _RESOLVED else math.nan


def sampled_rate(adjacencies: Array, gain: float, period: float, dwell: int, delay: int) -> float:
    """Estimate the rate, 1/s, of the law as robots run it. It is negative if the law is unstable.

    A robot takes one Euler step per `period`, s, from its own current state and from its neighbours' states of `delay`
    ticks before. Each graph is in force for `dwell` ticks. The estimate comes from a power iteration.
    """
    count, step = adjacencies.shape[-1], gain * period
    degrees = adjacencies.sum(axis=-1)
    start = np.sin(np.arange(1.0, count + 1.0) ** 2)  # has a share of every mode
    history = deque([start] * (delay + 1), maxlen=delay + 1)
    growth = 0.0  # logarithm, over the second half
    for tick in range(_STEPS):
        graph, now = tick // dwell % len(adjacencies), history[-1]
        history.append(now + step * (adjacencies[graph] @ history[0] - degrees[graph] * now))
        states = np.array(history)
        spread = float(np.ptp(states))
        if spread == 0.0:
            return math.inf
        history.extend((states - states.mean()) / spread)
        growth += math.log(spread) if tick >= _STEPS // 2 else 0.0
    return -growth / (_STEPS // 2 * period)
