"""An upper bound on a vehicle's speed, from the commands that it was sent."""

from __future__ import annotations

import math
from collections import deque

from swarm_consensus.safety.vehicle import VehicleModel


class SpeedBound:
    """In each tick, call `advance`, and `note` with the command. A command takes effect within `dead_time`, s.

    Attributes
    ----------
    speed
        What the vehicle does not exceed at the start of this tick, m/s.
    """

    def __init__(self, vehicle: VehicleModel, period: float, dead_time: float) -> None:
        self._lag = vehicle.lag
        self._braking = vehicle.braking
        self._period = period
        # m/s, the commands that may still be taking effect; the last is this tick's
        self._commands = deque([0.0], maxlen=math.ceil(dead_time / period) + 1)
        self.speed = 0.0

    def advance(self, measured: float = 0.0) -> float:
        """Begin a tick with the measured speed, and return the bound throughout the last one; m/s."""
        before, command = self.speed, max(self._commands)
        excess = max(before - command, 0.0)
        slowed = self._period * excess / (self._period + self._lag + excess / self._braking)
        self.speed = max(command + excess - slowed, measured)
        self._commands.append(0.0)
        return max(before, self.speed)

    def note(self, speed: float) -> None:
        self._commands[-1] = max(self._commands[-1], abs(speed))
