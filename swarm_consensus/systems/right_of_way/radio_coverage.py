"""The floor that access points cover, for robots that can drive beyond it.

A detour relies on the plans of other robots, and often on a lease. A robot that it leads out of contact gets neither,
and slows down all others, which must assume that it can be anywhere.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import pairwise
from typing import Final

from swarm_consensus.systems.right_of_way.trajectory import Trajectory

_INSIDE: Final = 0.3  # m within the radio range, since a robot is rarely on its plan
_TOLL: Final = 6.0  # s per metre without coverage
_SAMPLE: Final = 1.0  # m between the points at which a path is checked


class RadioCoverage:
    """Judges by the `radio_range` of the `access_points` alone, both in m."""

    def __init__(self, access_points: Sequence[tuple[float, float]], radio_range: float) -> None:
        self._access_points = list(access_points)
        self._reach = radio_range - _INSIDE

    def toll(self, x: float, y: float) -> float:
        """Return the cost of a detour through a position, s per metre."""
        return 0.0 if self._covers(x, y, self._reach) else _TOLL

    def includes(self, trajectory: Trajectory) -> bool:
        """Return whether a robot that follows a trajectory stays in contact."""
        for (_, x, y), (_, u, v) in pairwise(trajectory):
            steps = 1 + int(math.hypot(u - x, v - y) / _SAMPLE)
            for step in range(steps + 1):
                if not self._covers(x + (u - x) * step / steps, y + (v - y) * step / steps, self._reach + _INSIDE):
                    return False
        return True

    def _covers(self, x: float, y: float, reach: float) -> bool:
        return any((u - x) * (u - x) + (v - y) * (v - y) <= reach * reach for u, v in self._access_points)
