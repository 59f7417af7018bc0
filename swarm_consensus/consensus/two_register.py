r"""Second-order (two-register) averaging with the optimal constant parameter.

.. math:: x(k+1) = \omega\, W x(k) + (1 - \omega)\, x(k-1), \quad x(1) = W x(0), \quad
          \omega = \frac{2}{1 + \sqrt{1 - \rho^2}}

has the asymptotic convergence factor q = rho / (1 + sqrt(1 - rho^2)) instead of rho, so it needs about the square root
of the rounds of plain averaging. It requires a fixed network, symmetric W and no packet loss. `chebyshev` uses the same
registers and is never worse.

References
----------
S. Muthukrishnan, B. Ghosh, M. Schultz, "First- and second-order diffusive methods for rapid, coarse, distributed load
balancing", Theory Comput. Syst. 31, 1998.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.consensus.checks import (
    Matrix,
    checked_count,
    checked_rho,
    checked_values,
    checked_weights,
    product,
)
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class Registers:
    """The state of a node, or of a whole network, between rounds."""

    current: Array  # x(k), (..., d) or (..., n, d)
    previous: Array  # x(k-1), same shape; x(0) before the first round


def start(values: ArrayLike) -> Registers:
    """Return the initial registers, both x(0)."""
    array = np.asarray(values, dtype=float)
    return Registers(array, array)


def step(registers: Registers, mixed: Array, omega: float) -> Registers:
    """Return the next registers from W x(k) and this round's weight omega."""
    return Registers(omega * mixed + (1.0 - omega) * registers.previous, registers.current)


def rate(rho: float) -> float:
    """Return the asymptotic convergence factor q.

    Examples
    --------
    >>> round(rate(0.8), 12)
    0.5
    """
    return checked_rho(rho) / (1.0 + math.sqrt(1.0 - rho * rho))


def weight(rho: float, k: int) -> float:
    """Return the weight omega of round k. Round 0 is plain averaging."""
    return 2.0 / (1.0 + math.sqrt(1.0 - checked_rho(rho) ** 2)) if k else 1.0


def bound(rho: float, k: int) -> float:
    r"""Return the worst-case relative error after k rounds: :math:`(1 + k \sqrt{1 - \rho^2})\, q^k`.

    The mode with eigenvalue rho, a double root of the recurrence, attains it. The other modes oscillate with a smaller
    amplitude.
    """
    return (1.0 + k * math.sqrt(1.0 - rho * rho)) * rate(rho) ** k


def run(weights: ArrayLike | Matrix, values: ArrayLike, rounds: int, rho: float) -> Array:
    """Return the values of all nodes after `rounds` rounds.

    Parameters
    ----------
    weights, values, rounds
        As for `average.run`.
    rho
        Spectral radius of W - 11'/n, or an upper bound. With a smaller value, `bound` does not hold.

    Raises
    ------
    ConsensusError
        As for `average.run`, or if rho is not in [0, 1).
    """
    matrix = checked_weights(weights)
    registers = start(checked_values(values, matrix.shape[-1]))
    for k in range(checked_count("rounds", rounds)):
        registers = step(registers, product(matrix, registers.current), weight(rho, k))
    return registers.current
