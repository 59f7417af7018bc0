"""How far a rover may travel on one command, if its node fails right after sending it (A16)."""

from __future__ import annotations

import math
from collections import deque
from itertools import islice
from typing import NamedTuple

from swarm_consensus.safety.rules.rovers.body.shape import SLIP, Travel
from swarm_consensus.safety.vehicle import OLDEST_ODOMETRY_S, VehicleModel


class _Peaks(NamedTuple):
    """The greatest speeds, m/s, and yaw rates, rad/s, in each direction. None is negative."""

    forward: float = 0.0
    backward: float = 0.0
    left: float = 0.0
    right: float = 0.0

    def including(self, speed: float, yaw_rate: float) -> _Peaks:
        forward, backward, left, right = self
        return _Peaks(max(forward, speed), max(backward, -speed), max(left, yaw_rate), max(right, -yaw_rate))


class Momentum:
    """In each tick, call `observe`, and `note` with each command. `period` is in s.

    Recent commands count as velocities too: they may not have taken effect yet, and some odometry has no yaw rate.
    A command is recent if it was sent after the measurement, or too shortly before it to have settled.
    """

    def __init__(self, vehicle: VehicleModel, period: float) -> None:
        vehicle = self._vehicle = vehicle.with_inertia()
        self._period = period
        self._hold = period + vehicle.silence  # s
        self._rim = max(vehicle.radius, vehicle.lookahead)  # m from the axle, at which a turn brakes as the drive does
        self._settles = 2.0 * vehicle.lag + vehicle.creep_speed / vehicle.braking  # s
        self._commands = deque([_Peaks()], maxlen=self._recent_ticks(OLDEST_ODOMETRY_S))  # by tick, this one first
        self._recent = _Peaks()
        self._measured = (0.0, 0.0)
        self._age = 0.0

    def _recent_ticks(self, age: float) -> int:
        return math.ceil((self._settles + age) / self._period) + 2

    def observe(self, speed: float, yaw_rate: float, age: float) -> None:
        """Begin a tick with a forward speed, m/s, and a yaw rate, rad/s, that were measured `age` seconds ago."""
        self._measured = (speed if math.isfinite(speed) else 0.0, yaw_rate if math.isfinite(yaw_rate) else 0.0)
        self._age = age
        self._commands.appendleft(_Peaks())
        self._recent = _Peaks(*map(max, zip(*islice(self._commands, self._recent_ticks(age)), strict=True)))

    @property
    def measured(self) -> tuple[float, float]:
        """The forward speed, m/s, and the yaw rate, rad/s."""
        return self._measured

    @property
    def age(self) -> float:
        """The age of that measurement, s."""
        return self._age

    def note(self, speed: float, yaw_rate: float) -> None:
        self._commands[0] = self._commands[0].including(speed, yaw_rate)
        self._recent = self._recent.including(speed, yaw_rate)

    def travel(self, speed: float, yaw_rate: float) -> Travel:
        """Return the travel from the measured pose to a standstill, for a command in m/s and rad/s."""
        present, rim = self._recent.including(*self._measured), self._rim
        return Travel(
            self._way(speed, present.forward),
            self._way(-speed, present.backward),
            self._way(rim * yaw_rate, rim * present.left) / rim,
            self._way(-rim * yaw_rate, rim * present.right) / rim,
        )

    def gears(self, speed: float) -> list[float]:
        """Return the directions in which the centre moves with a command, m/s: 1 for forwards, -1 for backwards.

        A measured speed that no command explains counts only if it leads farther than `SLIP`, since it is noisy.
        """
        commanded, measured = self._recent.including(speed, 0.0), self._measured[0]
        return [
            gear
            for gear, peak in ((1.0, commanded.forward), (-1.0, commanded.backward))
            if peak > 0.0 or self._way(0.0, gear * measured) > SLIP
        ]

    def _way(self, command: float, present: float) -> float:
        fastest = max(command, present, 0.0)
        return self._age * fastest + self._hold * max(command, 0.0) + self._vehicle.stopping(fastest)
