"""Intended touchdowns, which count as contacts only if they are hard."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.airframe import hull_of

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
