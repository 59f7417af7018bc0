"""How far a rover may travel on one command, if its node fails right after sending it (A16)."""

from __future__ import annotations

import math
from collections import deque

from swarm_consensus.safety.body.shape import Travel
from swarm_consensus.safety.vehicle import VehicleModel


class Momentum:
    """In each tick, call `observe`, and `note` with the command. `period` is in s.

    Recent commands count as velocities too: they may not have taken effect yet, and some odometry has no yaw rate.
    """

    def __init__(self, vehicle: VehicleModel, period: float) -> None:
        vehicle = self._vehicle = vehicle.with_inertia()
        self._hold = period + vehicle.silence  # s
        self._rim = max(vehicle.radius, vehicle.lookahead)  # m from the axle, at which a turn brakes as the drive does
        settles = 2.0 * vehicle.lag + vehicle.creep_speed / vehicle.braking
        self._commands = deque([(0.0, 0.0)], maxlen=math.ceil(settles / period) + 2)  # the last is this tick's
        self._measured = (0.0, 0.0)
        self._age = 0.0

    def observe(self, speed: float, yaw_rate: float, age: float) -> None:
        """Begin a tick with a forward speed, m/s, and a yaw rate, rad/s, that were measured `age` seconds ago."""
        self._measured = (speed if math.isfinite(speed) else 0.0, yaw_rate if math.isfinite(yaw_rate) else 0.0)
        self._age = age
        self._commands.append((0.0, 0.0))

    @property
    def measured(self) -> tuple[float, float]:
        """The forward speed, m/s, and the yaw rate, rad/s."""
        return self._measured

    @property
    def age(self) -> float:
        """The age of that measurement, s."""
        return self._age

    def note(self, speed: float, yaw_rate: float) -> None:
        self._commands[-1] = (speed, yaw_rate)

    def travel(self, speed: float, yaw_rate: float) -> Travel:
        """Return the travel from the measured pose to a standstill, for a command in m/s and rad/s."""
        (speeds, rates), rim = zip(self._measured, *self._commands, strict=True), self._rim
        return Travel(
            self._way(speed, max(speeds)),
            self._way(-speed, -min(speeds)),
            self._way(rim * yaw_rate, rim * max(rates)) / rim,
            self._way(-rim * yaw_rate, -rim * min(rates)) / rim,
        )

    def _way(self, command: float, present: float) -> float:
        fastest = max(command, present, 0.0)
        return self._age * fastest + self._hold * max(command, 0.0) + self._vehicle.stopping(fastest)
