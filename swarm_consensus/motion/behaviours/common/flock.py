r"""Olfati-Saber flocking: lattice spacing, velocity alignment and navigational feedback.

This is algorithm 2 of the paper, with its equation numbers. For a robot with position q_i and velocity p_i:

.. math:: u_i = \sum_j \phi_\alpha(|q_j - q_i|_\sigma) n_{ij} + \sum_j a_{ij} (p_j - p_i) - c_1 \sigma_1(q_i - q_\gamma)
          - c_2 (p_i - p_\gamma) \quad (22\text{-}24)

A lattice in which all neighbours within the interaction range r = 1.2 d are d apart is an equilibrium of the first sum.

References
----------
R. Olfati-Saber, "Flocking for multi-agent dynamic systems: algorithms and theory", IEEE Transactions on Automatic
Control 51, 2006.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.utilities.arrays import Array

EPSILON: Final = 0.1  # 1/m^2, of the sigma-norm
ALIGNED: Final = 0.2  # h: fraction of the range (in the sigma-norm) within which a neighbour has full weight
SIGHT: Final = 1.2  # r / d, the interaction range; below the second shell of the lattice at 1.73
FOLLOW: Final = 1.0  # 1/s, c_2: gain of the velocity feedback
STRENGTH: Final = 5.0  # m/s^2, a = b: maximum attraction and repulsion


def sigma_length(distance: float) -> float:
    """Return the sigma-norm, (sqrt(1 + eps ``|z|``^2) - 1) / eps, of a vector z of the given length, eq. (8)."""
    return (math.sqrt(1.0 + EPSILON * distance * distance) - 1.0) / EPSILON


def bump(share: float) -> float:
    r"""Return the bump function rho_h(z) of eq. (10), for z = `share` >= 0.

    It is 1 for z < h, 0 for z > 1, and between them

    .. math:: \rho_h(z) = \tfrac12 (1 + \cos(\pi (z - h) / (1 - h)))
    """
    return 0.5 + 0.5 * math.cos(math.pi * min(max((share - ALIGNED) / (1.0 - ALIGNED), 0.0), 1.0))


def _pair_gains(distance2: float, at_spacing: float, at_range: float) -> tuple[float, float]:
    r"""Return the gains on a pair's relative position, 1/s^2, and velocity, 1/s, from its squared distance, m^2.

    `at_spacing` and `at_range` are the sigma-norms d_alpha and r_alpha. The second gain is a_ij = rho_h(z / r_alpha),
    eq. (11), where z is the sigma-norm of the pair's offset. The first comes from the action function of eq. (15),
    which attracts beyond the spacing:

    .. math:: \phi_\alpha(z) = \rho_h(z / r_\alpha) \phi(z - d_\alpha), \quad
              \phi(z) = \tfrac12 ((a + b) \sigma_1(z + c) + (a - b)), \quad \sigma_1(z) = z / \sqrt{1 + z^2}

    Here a = b, so c = 0.
    """
    stretch = math.sqrt(1.0 + EPSILON * distance2)  # n_ij = (q_j - q_i) / stretch, eq. (9)
    reach = (stretch - 1.0) / EPSILON
    weight, beyond = bump(reach / at_range), reach - at_spacing
    return weight * (STRENGTH * beyond / math.sqrt(1.0 + beyond * beyond)) / stretch, weight


def pair_weights(distance2: Array, spacing: float) -> tuple[Array, Array]:
    """Return both gains of k pairs, (k,) each, from their squared distances, m^2. `spacing` is d, m."""
    at_spacing, at_range = sigma_length(spacing), sigma_length(SIGHT * spacing)
    pulls, weights = vec[float](distance2), vec[float](distance2)
    for pair in range(i64(len(pulls))):
        pulls[pair], weights[pair] = _pair_gains(pulls[pair], at_spacing, at_range)
    return np.array(pulls), np.array(weights)


def flock_acceleration(offset: Array, slip: Array, spacing: float) -> Array:
    """Return the gradient and alignment terms of eq. (23), shape (d,), m/s^2.

    `offset` is q_i - q_j, m, and `slip` is p_i - p_j, m/s, both of shape (k, d). `spacing` is d, m. The result is zero
    without neighbours, and coincident robots do not repel each other.
    """
    at_spacing, at_range = sigma_length(spacing), sigma_length(SIGHT * spacing)
    dims: i64 = offset.shape[1]
    offsets, slips, total = vec[float](offset.ravel()), vec[float](slip.ravel()), vec[float]([0.0] * dims)
    for neighbour in range(i64(len(offset))):
        row, distance2 = neighbour * dims, 0.0
        for axis in range(dims):
            distance2 += offsets[row + axis] * offsets[row + axis]
        pull, weight = _pair_gains(distance2, at_spacing, at_range)
        for axis in range(dims):
            total[axis] -= pull * offsets[row + axis] + weight * slips[row + axis]
    return np.array(total)


def navigation_acceleration(behind: complex, velocity: complex, speed: float, gain: float) -> complex:
    r"""Return the navigational feedback of eq. (24) with a bounded pull, m/s^2. Vectors are complex numbers.

    .. math:: u = c_2 (V \sigma_1(q_\gamma - q_i) - p_i)

    The goal q_gamma (the paper's gamma agent) is stationary. `behind` is q_gamma - q_i, m, and `velocity` is p_i, m/s.
    `gain` is c_2, 1/s. Attraction and damping balance at `speed`, V = c_1 / c_2 in m/s, which is the flock's speed far
    from the goal.
    """
    return gain * (speed * behind / math.hypot(1.0, behind.real, behind.imag) - velocity)
