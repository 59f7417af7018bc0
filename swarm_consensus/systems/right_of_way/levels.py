"""Vertical deconfliction: when two multirotors meet, the one with lower priority changes altitude."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from swarm_consensus.motion.behaviours.common.goal_seeking import GAIN
from swarm_consensus.motion.potential import saturate
from swarm_consensus.utilities.arrays import Array

_HAIR = 1e-6  # m


class Height(NamedTuple):
    """Another robot's altitude, and the vertical separation needed to pass it."""

    at: float  # m
    apart: float  # m

    def meets(self, altitude: float) -> bool:
        """Return whether a robot at an altitude, m, is too close to pass over or under it."""
        return abs(self.at - altitude) < self.apart


def free_level(wished: float, band: tuple[float, float], taken: Sequence[Height]) -> float | None:
    """Return the free altitude in a band that is nearest to the preferred one, m; None if there is none.

    Examples
    --------
    >>> round(free_level(1.0, (0.4, 3.0), [Height(1.2, 0.7)]), 3), free_level(1.0, (0.9, 1.5), [Height(1.2, 0.7)])
    (0.5, None)
    """
    edges = [other.at + side * (other.apart + _HAIR) for other in taken for side in (-1.0, 1.0)]
    fitting = [
        edge
        for edge in (wished, *edges)
        if band[0] <= edge <= band[1] and not any(other.meets(edge) for other in taken)
    ]
    return min(fitting, key=lambda edge: abs(edge - wished), default=None)


def climbing(pull: Array, altitude: float, level: float, speed: float) -> Array:
    """Add to a horizontal velocity, (3,) m/s, a vertical component towards the altitude `level`, m."""
    velocity = pull.copy()
    velocity[2] = np.clip(GAIN * (level - altitude), -speed, speed)
    return saturate(velocity, speed)
