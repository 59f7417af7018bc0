"""Command timeouts: when a robot's node dies, the vehicle keeps running until its own autopilot stops it."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Array


def outlives(model: VehicleModel) -> bool:
    """Return whether a vehicle has its own autopilot, which keeps running when the companion computer fails."""
    return model.trails or model.silence > 0.0


class Silence:
    """Applies each vehicle's command timeout. `period` is the control period, s."""

    def __init__(self, models: Sequence[VehicleModel], period: float) -> None:
        self._period = period
        self._outlives = [outlives(model) for model in models]
        self._silence = [model.silence for model in models]
        self._left = np.full(len(models), np.inf)  # s until the timeout; infinite while commands arrive
        self._last = np.zeros((len(models), 4))

    def switch(self, robot: int, on: bool) -> bool:
        """Record that a robot's computer failed or restarted, and return whether its vehicle keeps its power."""
        if not self._outlives[robot]:
            return False
        if on:
            self._left[robot] = np.inf
        elif np.isinf(self._left[robot]):
            self._left[robot] = self._silence[robot]
        return True

    def forget(self, robot: int) -> None:
        """Drop the last command of a vehicle that was switched off."""
        self._last[robot] = 0.0

    def run_dry(self, robot: int) -> None:
        """Record that a robot's battery is empty, which stops its autopilot too."""
        self._outlives[robot] = False

    def heed(self, commands: Array) -> Array:
        """Return the commands that the vehicles execute in this period, (n, 4), given those sent to them, (n, 4).

        In the period in which a timeout expires, the last command is scaled by the fraction of the period before
        expiry.
        """
        if not any(self._outlives):
            return commands
        uncommanded = np.isfinite(self._left)
        share = np.clip(self._left / self._period, 0.0, 1.0)[:, None]
        self._last = np.where(uncommanded[:, None], self._last, commands)
        self._left = self._left - self._period
        return np.where(uncommanded[:, None], share * self._last, commands)
