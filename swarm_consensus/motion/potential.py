"""Attractive and repulsive potential fields for behaviours. Safety does not depend on them, but on the filter."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
from mypy_extensions import mypyc_attr

from swarm_consensus.utilities.arrays import Array, Vector, spatial, vector

_TOUCHING: Final = 1e-9  # avoids division by zero
_STEEPEST: Final = 0.02  # share of its width at which a barrier stops growing


def attraction(position: Array, waypoint: Array, goal: Array, gain: float, speed: float) -> Array:
    r"""Return the velocity towards a waypoint, (d,) m/s: proportional to the distance to the goal, and saturated.

    .. math:: v = \min(\gamma |g - x|, V) \, (p - x) / |p - x|

    Parameters
    ----------
    position, waypoint, goal
        x, p and g, shape (d,), m. A visible goal is its own waypoint.
    gain, speed
        gamma, 1/s, and the speed limit V, m/s.
    """
    here, there = spatial(position), spatial(waypoint)
    x, y, z = attracted(here, there, there if waypoint is goal else spatial(goal), gain, speed)
    return vector(x, y, z, len(position))


def attracted(here: Vector, there: Vector, aim: Vector, gain: float, speed: float) -> Vector:
    """Return `attraction`, m/s, for x, p and g as tuples of floats, m."""
    x, y, z = there[0] - here[0], there[1] - here[1], there[2] - here[2]
    u, v, w = aim[0] - here[0], aim[1] - here[1], aim[2] - here[2]
    distance, remaining = math.sqrt(x * x + y * y + z * z), math.sqrt(u * u + v * v + w * w)
    share = min(gain * remaining, speed) / max(distance, _TOUCHING)
    return share * x, share * y, share * z


@mypyc_attr(free_list_len=1)
class Repulsion:
    r"""Accumulates a velocity away from nearby robots, which grows linearly below the distance S + w.

    .. math:: v = V \sum_j \min(1, \max(0, (S_j + w - |o_j|) / w)) \, o_j / |o_j|

    `width` is w, m, and `speed` is V, m/s.
    """

    def __init__(self, width: float, speed: float) -> None:
        self._width, self._speed = width, speed
        self._x = self._y = self._z = 0.0

    def add(self, x: float, y: float, z: float, distance: float, separation: float) -> None:
        """Add one robot, given the offset o from it to this robot, the distance ``|o|`` and the separation S, m."""
        share = (separation - distance) / self._width + 1.0
        if share > 0.0:
            strength = self._speed * min(share, 1.0) / max(distance, _TOUCHING)
            self._x += strength * x
            self._y += strength * y
            self._z += strength * z

    @property
    def velocity(self) -> Vector:
        """The total repulsion, m/s."""
        return self._x, self._y, self._z


def repulsion(offset: Array, distance: Array, separation: Array, width: float, speed: float) -> Array:
    """Return the `Repulsion` from k robots, shape (d,), m/s.

    Parameters
    ----------
    offset, distance, separation
        o, shape (k, d), and ``|o|`` and S, shape (k,), m.
    width, speed
        w, m, and V, m/s.
    """
    x, y, z = repelled(offset, distance, separation, width, speed)
    return vector(x, y, z, offset.shape[1])


def repelled(offset: Array, distance: Array, separation: Array, width: float, speed: float) -> Vector:
    """Return `repulsion` as a tuple of floats, m/s."""
    found = Repulsion(width, speed)
    distances: list[float] = distance.tolist()
    separations: list[float] = separation.tolist()
    for i in range(len(distances)):
        if distances[i] < separations[i] + width:
            away = spatial(offset[i])
            found.add(away[0], away[1], away[2], distances[i], separations[i])
    return found.velocity


def barrier(slack: Array, width: float, strength: float) -> tuple[Array, Array]:
    r"""Return the slope of a barrier potential, m/s, and the magnitude of its derivative, 1/s, for each slack.

    .. math:: f(s) = a \max(0, w / s - 1)

    The potential a (s - w + w ln(w / s)) begins smoothly at s = w, and grows without bound as the slack s nears 0.
    Below w / 50, and beyond the barrier, both results keep their values.

    Parameters
    ----------
    slack
        s, the distance that is left to the barrier, shape (k,), m.
    width, strength
        w, m, and a, m/s.

    Examples
    --------
    >>> barrier(np.array([3.0, 1.0, 0.5]), width=2.0, strength=1.0)[0]
    array([0., 1., 3.])
    """
    ratio = width / np.minimum(np.maximum(slack, _STEEPEST * width), width)
    return strength * (ratio - 1.0), np.where(slack < width, strength / width * ratio * ratio, 0.0)


def saturate(velocity: Array, speed: float) -> Array:
    """Limit a velocity, shape (d,), to `speed`, m/s, keeping its direction."""
    before = spatial(velocity)
    after = shortened(before[0], before[1], before[2], speed)
    return velocity if after == before else vector(after[0], after[1], after[2], len(velocity))


def shortened(x: float, y: float, z: float, speed: float) -> Vector:
    """Return `saturate` as a tuple of floats, m/s."""
    fast = math.sqrt(x * x + y * y + z * z)
    if fast <= speed:
        return x, y, z
    share = speed / fast
    return share * x, share * y, share * z
