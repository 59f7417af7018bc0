"""Multirotors on the ground: take-offs after a restart, and touchdowns, which count as contacts only if hard."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.airframe import hull_of
from swarm_consensus.utilities.arrays import Array

HARD = 1.5  # m/s: about twice the default landing speed of PX4, and three times that of ArduCopter
TOUCHING = 0.02  # m above its resting height, below which a body is on the ground


def resting_height(model: VehicleModel) -> float:
    """Return the maximum resting height of a multirotor's centre over all physics backends, m."""
    return max(model.height, 0.5 * hull_of(model)[1])


class Touchdowns:
    """Detects hard impacts of the multirotors that may touch the ground. `step` is the physics step, s."""

    def __init__(self, robots: Sequence[PlacedRobot], step: float) -> None:
        self.permitted: frozenset[int] = frozenset()
        self._ground = [resting_height(robot.model) + TOUCHING for robot in robots]
        self._step = step

    def hard(self, before: Sequence[float], path: Array) -> list[int]:
        """Return the robots that hit the ground too fast, from their altitudes, (n,) m, and their path, (s, n, 3) m."""
        above = [row for row in self.permitted if before[row] > self._ground[row]]
        if not above:
            return []
        lowest = path[..., 2].min(axis=0).tolist()
        return sorted(
            row
            for row in above
            if lowest[row] <= self._ground[row]
            and -np.diff(path[:, row, 2], prepend=before[row]).min() > HARD * self._step
        )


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
