r"""EXTRA: decentralised gradient descent without bias, at the same communication cost.

.. math::

    x(1) = W x(0) - \gamma \nabla f(x(0)), \qquad
    x(k+2) = x(k+1) + W x(k+1) - \tfrac12 (x(k) + W x(k)) - \gamma\,(\nabla f(x(k+1)) - \nabla f(x(k)))

Each round corrects the bias of the previous one: at a fixed point, W x = x and the gradients sum to 0. For convex terms
with curvature at most M it converges, linearly if the sum is strongly convex, if

.. math:: \gamma < (5 + 3 \lambda_n(W)) / (4 M).

With a larger step it diverges if all terms have curvature M. Fast weights with no eigenvalue near -1, such as 0.8
`fastest` + 0.2 I, allow large steps. W must be symmetric, and one lost message shifts the fixed point, so use
`negotiator` or `pursuit` over a radio.

References
----------
W. Shi, Q. Ling, G. Wu, W. Yin, "EXTRA: an exact first-order algorithm for decentralized consensus optimization", SIAM
J. Optim. 25, 2015. Z. Li, M. Yan, "New convergence analysis of a primal-dual algorithm with large stepsizes", Adv.
Comput. Math. 47, 2021 (the step size bound).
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
class Points:
    """The state of a robot, or of a whole network, between rounds."""

    current: Array  # (..., d) x(k+1)
    halfway: Array  # (..., d) (x(k) + W x(k)) / 2
    slopes: Array  # (..., d) gradient at x(k)


def start(points: Array, mixed: Array, slopes: Array, size: float) -> Points:
    """Return the state after the first round. Parameters are as for `step`, evaluated at x(0)."""
    return Points(mixed - size * slopes, 0.5 * (points + mixed), slopes)


def step(points: Points, mixed: Array, slopes: Array, size: float) -> Points:
    """Run one round. `mixed` is W x and `slopes` the gradient at the current points, (..., d); `size` is gamma."""
    following = points.current + mixed - points.halfway - size * (slopes - points.slopes)
    return Points(following, 0.5 * (points.current + mixed), slopes)


def largest_step(weights: ArrayLike, curvature: float) -> float:
    """Return the strict step size bound (5 + 3 lambda_n(W)) / (4 M). Errors are as for `descent.largest_step`."""
    return (5.0 + 3.0 * least_eigenvalue(weights)) / (4.0 * checked_above("curvature", curvature))


def run(weights: ArrayLike, terms: Quadratic, first: ArrayLike, rounds: int, size: float) -> Array:
    """Return the iterates of all nodes after `rounds` rounds. Parameters and errors are as for `descent.run`."""
    checked_step(
        size, largest_step(weights, terms.curvature()[1]), "(5 + 3 least eigenvalue of W) / (4 largest curvature)"
    )
    matrix, begin = np.asarray(weights, dtype=float), np.asarray(first, dtype=float)
    if not rounds:
        return begin
    points = start(begin, matrix @ begin, terms.gradient(begin), size)
    for _ in range(rounds - 1):
        points = step(points, matrix @ points.current, terms.gradient(points.current), size)
    return points.current
