"""Flocking metrics of a set of positions and velocities.

Pass only the live robots. Positions and velocities have shape (..., n, d), in m and m/s, and results have shape (...).
A metric is NaN where it is undefined, for example without robots.

References
----------
R. Olfati-Saber, "Flocking for multi-agent dynamic systems: algorithms and theory", IEEE Transactions on Automatic
Control 51, 2006, section VII: connectivity, cohesion radius, deviation energy, velocity mismatch. G. Vasarhelyi et al.,
"Optimized flocking of autonomous drones in confined environments", Science Robotics 3, 2018: order. T. Vicsek et al.,
"Novel type of phase transition in a system of self-driven particles", Physical Review Letters 75, 1995: polarisation.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.utilities.arrays import Array, length

REST = 0.05  # m/s, speed below which a robot has stopped and has no heading


def order(velocity: ArrayLike) -> Array:
    r"""Return the mean cosine of the angle between two velocities, over all pairs of the m moving robots.

    .. math:: \frac{1}{m (m - 1)} \sum_{i \ne j} \frac{v_i \cdot v_j}{|v_i| |v_j|}
        = \frac{|\sum_i v_i / |v_i||^2 - m}{m (m - 1)}

    `velocity` has shape (..., n, d), m/s. The result, shape (...), lies between -1 / (m - 1) and 1. It is 1 for equal
    headings, about 0 for random ones, and NaN if fewer than two robots move.

    Examples
    --------
    >>> round(float(order([[0, 1], [1, 0], [0, -1], [-1, 0]])), 3)
    -0.333
    """
    total, movers = _headings(velocity)
    pairs = movers * (movers - 1)
    return np.where(pairs > 0, (total * total - movers) / np.maximum(pairs, 1), np.nan)


def polarisation(velocity: ArrayLike) -> Array:
    """Return the length of the mean heading of the m moving robots, ``|sum v_i / |v_i|| / m``.

    `velocity` has shape (..., n, d), m/s. The result, shape (...), lies between 0 and 1; NaN if no robot moves.
    """
    total, movers = _headings(velocity)
    return np.where(movers > 0, total / np.maximum(movers, 1), np.nan)


def _headings(velocity: ArrayLike) -> tuple[Array, NDArray[np.int_]]:
    """Return the length of the sum of the moving robots' headings, and their number."""
    vector = np.asarray(velocity, dtype=float)
    speed = length(vector)
    moves = speed > REST
    heading = vector * (moves / np.where(moves, speed, 1.0))[..., None]
    return length(heading.sum(axis=-2)), moves.sum(axis=-1)


def velocity_mismatch(velocity: ArrayLike) -> Array:
    r"""Return the kinetic energy about the mean velocity per robot of unit mass, K / n, in m^2/s^2.

    .. math:: \frac{1}{2 n} \sum_i |v_i - \bar v|^2

    `velocity` has shape (..., n, d), m/s. The result, shape (...), is 0 for equal velocities; NaN without robots.
    """
    vector = np.asarray(velocity, dtype=float)
    if not vector.shape[-2]:
        return np.full(vector.shape[:-2], np.nan)
    apart = vector - vector.mean(axis=-2, keepdims=True)
    return np.asarray(0.5 * np.einsum("...nd,...nd->...", apart, apart) / vector.shape[-2])


def cohesion_radius(position: ArrayLike) -> Array:
    """Return the largest distance of a robot from the centroid, ``max |q_i - mean q|``, m.

    `position` has shape (..., n, d), m. The result has shape (...); NaN without robots.
    """
    place = np.asarray(position, dtype=float)
    if not place.shape[-2]:
        return np.full(place.shape[:-2], np.nan)
    return np.asarray(length(place - place.mean(axis=-2, keepdims=True)).max(axis=-1))


def deviation_energy(position: ArrayLike, adjacency: ArrayLike, spacing: float) -> Array:
    r"""Return the dimensionless deviation from a lattice, shape (...); 0 if all neighbours, if any, are d apart.

    .. math:: \frac{1}{d^2} \frac{1}{|E| + 1} \sum_{(i, j) \in E} (|q_j - q_i| - d)^2

    Parameters
    ----------
    position
        Shape (..., n, d), m.
    adjacency
        Positive for neighbours, shape (..., n, n), symmetric, zero diagonal. The paper uses the pairs within 1.2 d
        (`swarm_consensus.graph.proximity`).
    spacing
        Lattice spacing d > 0, m.
    """
    place = np.asarray(position, dtype=float)
    linked = np.asarray(adjacency) > 0
    excess = length(place[..., :, None, :] - place[..., None, :, :]) / spacing - 1.0
    edges = 0.5 * linked.sum(axis=(-2, -1))
    return np.asarray(0.5 * (linked * excess * excess).sum(axis=(-2, -1)) / (edges + 1.0))


def relative_connectivity(parts: ArrayLike, count: ArrayLike) -> Array:
    """Return the normalised rank of the Laplacian, C = rank(L) / (n - 1), where rank(L) = n - parts.

    `parts` is the number of connected components (`swarm_consensus.graph.components`) and `count` is n, both of shape
    (...). The result is 1 for a connected network or n <= 1, and 0 if no robot has a neighbour.
    """
    number = np.asarray(count)
    return np.asarray(np.where(number > 1, (number - np.asarray(parts)) / np.maximum(number - 1, 1), 1.0))
