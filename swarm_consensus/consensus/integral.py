r"""Proportional-integral consensus, which rejects constant unknown disturbances.

Each robot commands the rate of its value, and an unknown constant d_i offsets that rate (clock skew, wind, or a sensor
bias in an outer loop). With the consensus error e = -L x:

.. math:: x(k+1) = x(k) + h\,(k_p e + k_i y + \gamma (r - x) + d), \quad y(k+1) = y(k) + h\, e

*Integral action restores consensus, not the mean.* The differences converge to zero, and in steady state k_i y equals
-d up to a common constant. The mean still drifts, because relative measurements cannot reveal a common bias:

- By default, the mean drifts at 1'd/n per second indefinitely.
- A **leak** gamma > 0 towards each robot's reference r_i turns the drift into an offset. The mean converges to
  mean(r) + mean(d)/gamma, and consensus stays exact.
- An **anchor** is a fixed, correct value that one or more robots treat as an extra weighted neighbour. All values
  converge to it for any biases. L becomes L + G, with G the diagonal matrix of anchor weights, and the stability
  conditions use the largest eigenvalue of L + G.

Without integral action (k_i = 0) the differences converge to (1/k_p) L^+ d. A bias in the values that neighbours
*report* is a different problem, and is unobservable.

References
----------
M. Andreasson, D. Dimarogonas, H. Sandberg, K. H. Johansson, "Distributed control of networked dynamical systems: static
feedback, integral action and consensus", IEEE Trans. Autom. Control 59, 2014. `objection` derives the stability
conditions of the Euler step.
"""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class Gains:
    proportional: float  # k_p, 1/s for links of weight 1, above 0
    integral: float  # k_i, 1/s^2, at least 0; 0 gives proportional consensus
    step: float  # h, s, above 0
    leak: float = 0.0  # gamma, 1/s, at least 0


def objection(gains: Gains, largest: float) -> str | None:
    r"""Return the stability condition that the gains violate, or None if they are stable.

    On the mode with eigenvalue l the step is [[1 - h (k_p l + gamma), h k_i], [-h l, 1]], with trace
    t = 2 - h (k_p l + gamma) and determinant D = 1 - h (k_p l + gamma) + h^2 k_i l. Both its eigenvalues lie inside the
    unit circle if and only if D < 1 and 1 + t + D > 0 (1 - t + D = h^2 k_i l is positive), that is

    .. math:: h k_i l < k_p l + \gamma, \qquad h\,\bigl(l (k_p - h k_i / 2) + \gamma\bigr) < 2.

    Both are linear in l, so they hold for all modes if and only if they hold at l = `largest` and at l = 0, where
    h gamma < 2 remains. Without a leak they are h k_i < k_p and h l (k_p - h k_i / 2) < 2.

    If `largest` is l_n, the largest eigenvalue of L (of L + G with anchors), the conditions are exact. If it is an
    upper bound, such as twice the maximum degree, they are sufficient.
    """
    kp, ki, h, leak = gains.proportional, gains.integral, gains.step, gains.leak
    if not (np.isfinite([kp, ki, h, leak, largest]).all() and min(kp, h, largest) > 0 and min(ki, leak) >= 0):
        return (
            f"gains k_p = {kp}, k_i = {ki}, h = {h}, leak = {leak} with largest eigenvalue {largest}: "
            "k_p, h and the eigenvalue must be above 0, k_i and the leak at least 0"
        )
    rate = largest * (kp - h * ki / 2) + leak
    if not h * ki * largest < kp * largest + leak:
        return f"h k_i < k_p + leak / l_n fails: {h * ki:.6g} is not below {kp + leak / largest:.6g}; lower k_i or h"
    if not h * rate < 2:
        return f"h (l_n (k_p - h k_i / 2) + leak) < 2 fails: {h * rate:.6g} is not below 2; lower h or k_p"
    if not h * leak < 2:
        return f"h leak < 2 fails: {h * leak:.6g} is not below 2; lower h or the leak"
    return None


def command(gains: Gains, pulled: Array, learnt: Array) -> Array:
    """Return the commanded rate k_p e + k_i y, shape (..., d), in the unit of the values per second.

    `pulled` is e, from `average.pull` with the link weights. `learnt` is the integrator state y, which starts at zero.
    The gains must be stable; see `objection`.
    """
    return gains.proportional * pulled + gains.integral * learnt


def leak(gains: Gains, values: Array, reference: Array) -> Array:
    """Return the rate gamma (r - x), shape (..., d), to add to the command so that the mean does not drift."""
    return gains.leak * (reference - values)


def learn(gains: Gains, pulled: Array, learnt: Array) -> Array:
    """Return the next integrator state y + h e, with the same e as in `command`."""
    return learnt + gains.step * pulled
