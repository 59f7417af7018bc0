r"""Bodies that come after their references: the segment that keeps a robot's distances, and how it moves.

A vehicle with inertia that is told to stop at speed v comes to rest after

.. math:: d(v) = \tau v + \frac{v^2}{2 a}.

Its reference r is where it would come to rest. Beside it the robot computes its *tail* m, a model body without noise: m
moves straight towards r, at the speed v for which d(v) = ``|r - m|``. The body stays within its tracking bound of the
straight segment K = [m, r]. At rest, and without inertia, K is a point.

If a convex set holds K at the start of a period and r all through it, it holds K all through it, since m only moves
towards r. So what keeps r in a half-space or a ball keeps K there, and standing still is always allowed.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.arrays import Array, spatial

_NOTHING: Final = 1e-300  # m^2, likewise, where nothing is subtracted first
_NEAR: Final = 1e-3  # m: a tail that has come so near is where its reference is


def pursue(tail: Array, reference: Array, lag: float, braking: float, period: float) -> Array:
    """Return where a tail is one period later, shape (3,), m.

    Parameters
    ----------
    tail, reference
        m now, and r at the end of the period, shape (3,), m.
    lag, braking
        tau, s, and a, m/s^2.
    period
        s.
    """
    (x, y, z), (u, v, w) = spatial(tail), spatial(reference)
    u, v, w = u - x, v - y, w - z
    left = math.sqrt(u * u + v * v + w * w)
    if left <= _NEAR:
        return reference
    # the speed that suits what is left at the end of the period, so that the tail never comes too near too soon
    slow = lag + period
    speed = left / slow if braking == math.inf else braking * (math.sqrt(slow * slow + 2.0 * left / braking) - slow)
    share = min(speed * period / left, 1.0)
    return np.array((x + share * u, y + share * v, z + share * w))


def beside_segment(point: Array, start: Array, end: Array) -> float:
    """Return how far one point is from one segment, all shapes (d,), m."""
    return off_by(spatial(point), spatial(start), spatial(end))


def off_by(
    point: tuple[float, float, float], start: tuple[float, float, float], end: tuple[float, float, float]
) -> float:
    """Return the same of plain numbers, m."""
    u, v, w = end[0] - start[0], end[1] - start[1], end[2] - start[2]
    x, y, z = point[0] - start[0], point[1] - start[1], point[2] - start[2]
    share = min(max((x * u + y * v + z * w) / max(u * u + v * v + w * w, _NOTHING), 0.0), 1.0)
    x, y, z = x - share * u, y - share * v, z - share * w
    return math.sqrt(x * x + y * y + z * z)
