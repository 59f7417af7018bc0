r"""Dynamic average consensus: tracking the average of changing inputs.

.. math:: x(k+1) = u(k+1) + (1 - \epsilon)\,(W x(k) - u(k)), \qquad x(0) = u(0)

With epsilon = 0 this is W x plus the change of the robot's input, and the mean of x equals the mean of u in every
round. If Delta bounds the norm of the zero-mean part of the input change per round,

.. math:: |x(k) - \bar u(k)| \le \rho^k |x(0) - \bar u(0)| + \Delta (1 - \rho^k) / (1 - \rho).

Inputs that ramp along the slowest mode attain this bound. Constant inputs are averaged exactly.

*Leak.* With epsilon = 0, one lost message or a robot that joins with x != u biases the mean permanently. With
epsilon > 0 that error shrinks by 1 - epsilon per round, but constant inputs leave a steady-state error of up to
epsilon D / (1 - (1 - epsilon) rho), where D is the distance of the inputs from their mean.

With packet loss, use `running_sums.RunningSums.update` instead.

References
----------
M. Zhu, S. Martinez, "Discrete-time dynamic average consensus", Automatica 46, 2010. S. Kia et al., "Tutorial on dynamic
average consensus", IEEE Control Syst. 39(3), 2019.
"""

from __future__ import annotations

from swarm_consensus.consensus.checks import ConsensusError, checked_rho
from swarm_consensus.utilities.arrays import Array


def step(mixed: Array, now: Array, before: Array, leak: float = 0.0) -> Array:
    """Run one round for one robot or a whole network; all arrays have shape (..., d).

    `mixed` is W x(k), from `average.mix` or ``weights @ values``; `now` and `before` are u(k+1) and u(k). Raises
    `ConsensusError` unless `leak`, epsilon, is in [0, 1).
    """
    if not 0 <= leak < 1:
        raise ConsensusError(f"leak is {leak}, must be at least 0 and below 1")
    return now + (1.0 - leak) * (mixed - before)


def bound(rho: float, change: float, spread: float = 0.0, leak: float = 0.0) -> float:
    """Return the asymptotic bound on the tracking error (2-norm over the nodes).

    `rho` is the spectral radius of W - 11'/n, and must be in [0, 1). `change` is Delta, the largest norm of
    (I - 11'/n)(u(k+1) - u(k)). `spread` is D, the largest norm of (I - 11'/n) u; it matters only with a `leak`.
    """
    return (change + leak * spread) / (1.0 - (1.0 - leak) * checked_rho(rho))
