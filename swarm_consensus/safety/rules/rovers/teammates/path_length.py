"""An upper bound on the length of a rover's path, from its commands and its measured speed (A16)."""

from __future__ import annotations

import math
from collections import deque

from swarm_consensus.safety.rules.rovers.body.speed_bound import SpeedBound
from swarm_consensus.safety.vehicle import VehicleModel


class PathLength:
    """In each tick, call `observe`, and `note` with the command. It remembers `memory` seconds."""

    def __init__(self, vehicle: VehicleModel, period: float, memory: float) -> None:
        self._vehicle = vehicle.with_inertia()
        self._hold = period + vehicle.silence  # s, for which a command lasts if the node fails
        self._steps: deque[tuple[float, float, float]] = deque(maxlen=math.ceil(memory / period) + 1)  # s, s, m/s
        self._now: float | None = None  # s
        self._bound = SpeedBound(self._vehicle, period, 0.5 * self._vehicle.lag)

    def observe(self, now: float, measured: float) -> None:
        """Begin a tick at a time, s, with the measured speed, m/s; 0 if there is none."""
        fastest = self._bound.advance(measured)
        if self._now is not None:
            self._steps.append((self._now, now, fastest))
        self._now = now

    def note(self, speed: float) -> None:
        self._bound.note(speed)

    def since(self, time: float) -> float:
        """Return the length from a time, s, until now, m."""
        return sum(speed * (end - max(start, time)) for start, end, speed in self._steps if end > time)

    def fastest_command(self, length: float) -> float:
        """Return the greatest command, m/s, after which the vehicle comes to rest within a length, m."""
        braking = self._vehicle.stopping(self._bound.speed)
        return max(min(self.steady_speed(length, 0.0), (length - braking) / self._hold), 0.0)

    def steady_speed(self, length: float, driven: float) -> float:
        """Return the speed, m/s, at which `driven` seconds and then the way to rest add up to a length, m."""
        length, time = max(length, 0.0), driven + self._hold + self._vehicle.lag
        return 2.0 * length / (time + math.sqrt(time * time + 2.0 * length / self._vehicle.braking))

    def steady_length(self, speed: float, driven: float) -> float:
        """Return the inverse of `steady_speed`, m."""
        return speed * (driven + self._hold) + self._vehicle.stopping(speed)
