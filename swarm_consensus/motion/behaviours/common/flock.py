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

import numpy as np

from swarm_consensus.utilities.arrays import Array, inner

EPSILON = 0.1  # 1/m^2, of the sigma-norm
ALIGNED = 0.2  # h: fraction of the range (in the sigma-norm) within which a neighbour has full weight
SIGHT = 1.2  # r / d, the interaction range; below the second shell of the lattice at 1.73
FOLLOW = 1.0  # 1/s, c_2: gain of the velocity feedback
STRENGTH = 5.0  # m/s^2, a = b: maximum attraction and repulsion


def sigma_length(distance: float) -> float:
    """Return the sigma-norm, (sqrt(1 + eps ``|z|``^2) - 1) / eps, of a vector z of the given length, eq. (8)."""
    return (math.sqrt(1.0 + EPSILON * distance * distance) - 1.0) / EPSILON


def bump(share: Array, full: float = ALIGNED) -> Array:
    r"""Return the bump function rho_h(z) of eq. (10), for z = `share` >= 0 and h = `full` in [0, 1).

    It is 1 for z < h, 0 for z > 1, and between them

    .. math:: \rho_h(z) = \tfrac12 (1 + \cos(\pi (z - h) / (1 - h)))
    """
    return np.asarray(0.5 + 0.5 * np.cos(np.pi * np.minimum(np.maximum((share - full) / (1.0 - full), 0.0), 1.0)))


def adjacency(reach: Array, spacing: float) -> Array:
    """Return the weights a_ij = rho_h(z / r_alpha) for sigma-norms z, eq. (11)."""
    return bump(reach / sigma_length(SIGHT * spacing))


def _action(reach: Array, spacing: float) -> Array:
    r"""Return phi(z - d_alpha) of the action function, m/s^2, eq. (15): positive (attracting) beyond the spacing d, m.

    .. math:: \phi_\alpha(z) = \rho_h(z / r_\alpha) \phi(z - d_\alpha), \quad
              \phi(z) = \tfrac12 ((a + b) \sigma_1(z + c) + (a - b)), \quad \sigma_1(z) = z / \sqrt{1 + z^2}

    z = `reach` is the sigma-norm of the offset between two robots. Here a = b, so c = 0.
    """
    beyond = reach - sigma_length(spacing)
    return np.asarray(STRENGTH * beyond / np.sqrt(1.0 + beyond * beyond))


def flock_acceleration(offset: Array, slip: Array, spacing: float) -> Array:
    """Return the gradient and alignment terms of eq. (23), shape (..., d), m/s^2.

    `offset` is q_i - q_j, m, and `slip` is p_i - p_j, m/s, both of shape (..., k, d). `spacing` is d, m. The result is
    zero without neighbours, and coincident robots do not repel each other.
    """
    pull, weight = pair_weights(inner(offset, offset), spacing)
    return np.asarray(-(pull[..., None, :] @ offset + weight[..., None, :] @ slip)[..., 0, :])


def pair_weights(distance2: Array, spacing: float) -> tuple[Array, Array]:
    """Return the gains on a pair's relative position, 1/s^2, and velocity, 1/s, from its squared distance, m^2."""
    stretch = np.sqrt(1.0 + EPSILON * distance2)  # n_ij = (q_j - q_i) / stretch, eq. (9)
    reach = (stretch - 1.0) / EPSILON
    weight = adjacency(reach, spacing)
    return weight * _action(reach, spacing) / stretch, weight


def navigation_acceleration(behind: Array, velocity: Array, speed: float, gain: float) -> Array:
    r"""Return the navigational feedback of eq. (24) with a bounded pull, (..., d) m/s^2.

    .. math:: u = c_2 (V \sigma_1(q_\gamma - q_i) - p_i)

    The goal q_gamma (the paper's gamma agent) is stationary. `behind` is q_gamma - q_i, m, and `velocity` is p_i, m/s,
    both of shape (..., d). `gain` is c_2, 1/s. Attraction and damping balance at `speed`, V = c_1 / c_2 in m/s, which
    is the flock's speed far from the goal.
    """
    near = np.sqrt(1.0 + inner(behind, behind))[..., None]
    return np.asarray(gain * (speed * behind / near - velocity))
