r"""The model of a vehicle with inertia, which lags behind its setpoint.

A vehicle that is commanded to stop at speed v has the stopping distance

.. math:: d(v) = \tau v + \frac{v^2}{2 a}.

Its setpoint r is the point at which it would come to rest. The robot also computes its *tail* m, a
noise-free model of the vehicle that moves straight towards r at the speed v for which d(v) = ``|r - m|``. The vehicle
stays within its tracking error bound of the segment K = [m, r]. At rest, or without inertia, K is a point.

If a convex set contains K at the start of a period and r throughout it, it contains K throughout, since m only moves
towards r. A constraint that keeps r in a half-space or a ball thus keeps K there, and stopping is always feasible.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.utilities.arrays import Array, Vector, spatial

_EPSILON: Final = 1e-300  # m^2, avoids division by zero
_NEAR: Final = 1e-3  # m, distance within which the tail snaps to the setpoint


def pursue(tail: Vector, setpoint: Vector, lag: float, braking: float, period: float) -> Vector:
    """Return the tail one `period`, s, later, m.

    `tail` is m at the start of the period and `setpoint` is r at its end, m. `lag` is tau, s, and `braking`
    is a, m/s^2.
    """
    x, y, z = tail
    u, v, w = setpoint[0] - x, setpoint[1] - y, setpoint[2] - z
    left = math.sqrt(u * u + v * v + w * w)
    if left <= _NEAR:
        return setpoint
    # use the speed for the distance that remains at the end of the period, so that the tail never leads the model
    slow = lag + period
    speed = left / slow if braking == math.inf else braking * (math.sqrt(slow * slow + 2.0 * left / braking) - slow)
    share = min(speed * period / left, 1.0)
    return x + share * u, y + share * v, z + share * w


def distance_to_segment(point: Array, start: Array, end: Array) -> float:
    """Return the distance from a point to a segment, m. All shapes are (d,)."""
    return off_by(spatial(point), spatial(start), spatial(end))


def off_by(point: Vector, start: Vector, end: Vector) -> float:
    """Return `distance_to_segment` for tuples of floats, m."""
    u, v, w = end[0] - start[0], end[1] - start[1], end[2] - start[2]
    x, y, z = point[0] - start[0], point[1] - start[1], point[2] - start[2]
    share = min(max((x * u + y * v + z * w) / max(u * u + v * v + w * w, _EPSILON), 0.0), 1.0)
    x, y, z = x - share * u, y - share * v, z - share * w
    return math.sqrt(x * x + y * y + z * z)
