"""Ends sidestepping that gains nothing.

A law that draws robots to one point never reports that they have arrived, and their bodies block each other for good.
The right-hand rule alone would make them circle for ever.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.utilities.arrays import Vector, dot

_LONGEST_S: Final = 30.0  # s of sidestepping without progress
_FARTHEST: Final = 3.0  # m that a robot may travel in that time
_PROGRESS: Final = 0.5  # m of displacement along the preferred velocity, which renews the budget


class SidestepBudget:
    """The budget of one robot. `period` is the duration of a tick, s."""

    def __init__(self, period: float) -> None:
        self._period = period
        self._time = 0.0  # s
        self._travelled = 0.0  # m
        self._moved: Vector = (0.0, 0.0, 0.0)  # m, displacement since the budget was renewed
        self._last_preferred: Vector = (0.0, 0.0, 0.0)  # m/s

    @property
    def is_spent(self) -> bool:
        """Whether the robot should keep its course, until it makes progress or its law turns abruptly."""
        return self._time > _LONGEST_S or self._travelled > _FARTHEST

    def learn(self, preferred: Vector, velocity: Vector, is_sidestepping: bool) -> None:
        """Update with this tick's preferred and filtered velocities, m/s."""
        (x, y, z), period = self._moved, self._period
        self._moved = (x + period * velocity[0], y + period * velocity[1], z + period * velocity[2])
        # A robot that circles around its target never lies ahead of where it began, as seen towards the target.
        has_progressed = dot(self._moved, preferred) > _PROGRESS * math.sqrt(dot(preferred, preferred))
        has_new_target = self.is_spent and dot(preferred, self._last_preferred) <= 0.0
        if has_progressed or has_new_target:
            self._time = 0.0
            self._travelled = 0.0
            self._moved = (0.0, 0.0, 0.0)
        elif is_sidestepping and not self.is_spent:
            self._time += period
            self._travelled += math.sqrt(dot(velocity, velocity)) * period
        self._last_preferred = preferred
