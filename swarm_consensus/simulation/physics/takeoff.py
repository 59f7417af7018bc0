"""Take-off after a restart: the multirotor starts where it fell, on the ground and below its altitude band."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array


class TakeOff:
    """Tracks which of `count` robots have restarted and not yet reached `floor`, the bottom of the band in m."""

    def __init__(self, count: int, floor: float) -> None:
        self.under_way = False  # whether any robot is taking off
        self._floor = floor
        self._rising: NDArray[np.bool_] = np.zeros(count, dtype=bool)

    def begin(self, robot: int) -> None:
        """Record that a robot was switched on."""
        self._rising[robot] = self.under_way = True

    def rising(self, altitude: Array) -> NDArray[np.bool_]:
        """Return the mask of robots that are still taking off at each step, (s, n), given their altitudes, (s, n) m."""
        if not self.under_way:
            return np.zeros(altitude.shape, dtype=bool)
        rising = np.logical_and.accumulate(altitude < self._floor) & self._rising
        self._rising = rising[-1]
        self.under_way = bool(self._rising.any())
        return np.asarray(rising)
