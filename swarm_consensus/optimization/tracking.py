r"""Gradient tracking: each robot descends along an estimate of the mean gradient, which it tracks by consensus.

.. math::

    x(k+1) = W (x(k) - \gamma y(k)), \qquad
    y(k+1) = W (y(k) + \nabla f(x(k+1)) - \nabla f(x(k))), \qquad y(0) = \nabla f(x(0))

The mean of y equals the mean gradient in every round. If all terms have the curvature M, the modes of W decouple, and
by Jury's test the method converges if and only if

.. math:: \gamma M < \min\{2,\; (1 + \lambda)^2 / (2 \lambda^2) \text{ for each } \lambda < 0 \text{ of } W\},

so larger steps are rejected. For differing terms this condition is only necessary. The method tolerates no packet loss;
over directed or lossy links, use `pursuit`.

References
----------
G. Qu, N. Li, "Harnessing smoothness to accelerate distributed optimization", IEEE Trans. Control Netw. Syst. 5, 2018.
J. Xu, S. Zhu, Y. Soh, L. Xie, "Augmented distributed gradient methods for multi-agent optimization under uncoordinated
constant stepsizes", CDC 2015 (this order of mixing).
"""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.checks import checked_above
from swarm_consensus.optimization.descent import checked_step, least_eigenvalue
from swarm_consensus.optimization.terms import Quadratic
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class TrackedGradient:
    """The state of a robot, or of a whole network, between rounds."""

    point: Array  # (..., d) x
    slope: Array  # (..., d) y, the estimate of the mean gradient
    own: Array  # (..., d) gradient of the local term at x


def start(point: Array, slopes: Array) -> TrackedGradient:
    """Return the initial state, with the local gradient as the estimate of the mean."""
    return TrackedGradient(point, slopes, slopes)


def ahead(trail: TrackedGradient, size: float) -> Array:
    """Return x - gamma y, (..., d): the first message of a round. Mixing it gives the next point."""
    return trail.point - size * trail.slope


def updated(trail: TrackedGradient, slopes: Array) -> Array:
    """Return the second message, (..., d): y plus the change of the local gradient. `slopes` is at the next point."""
    return trail.slope + slopes - trail.own


def largest_step(weights: ArrayLike, curvature: float) -> float:
    """Return the strict step size bound for terms of this curvature. Errors are as for `descent.largest_step`."""
    least_eigenvalue(weights)
    values = np.linalg.eigvalsh(np.asarray(weights, dtype=float))
    negative = values[values < 0.0]
    bounds = (1.0 + negative) ** 2 / (2.0 * negative**2)
    return float(min(2.0, bounds.min(initial=np.inf))) / checked_above("curvature", curvature)


def run(weights: ArrayLike, terms: Quadratic, first: ArrayLike, rounds: int, size: float) -> Array:
    """Return the iterates of all nodes after `rounds` rounds. Parameters and errors are as for `descent.run`."""
    inequality = "min(2, (1 + l)^2 / (2 l^2) over eigenvalues l < 0 of W) / largest curvature"
    checked_step(size, largest_step(weights, terms.curvature()[1]), inequality)
    matrix, begin = np.asarray(weights, dtype=float), np.asarray(first, dtype=float)
    trail = start(begin, terms.gradient(begin))
    for _ in range(rounds):
        point = matrix @ ahead(trail, size)
        slopes = terms.gradient(point)
        trail = TrackedGradient(point, matrix @ updated(trail, slopes), slopes)
    return trail.point
