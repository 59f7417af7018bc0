"""Decides when a drone must return in order to land with its battery reserve."""

from __future__ import annotations

import math
from collections import deque
from typing import Final

from swarm_consensus.robot.sortie.flight_times import DELAY_S, MARGIN, FlightTimes
from swarm_consensus.utilities.arrays import Vector

TAKEOFF_MARGIN: Final = 0.1  # state of charge above the reserve that a take-off requires
_SLOWEST: Final = 0.5  # share of its speed limit that is assumed of a drone that has not flown faster yet
_RESOLUTION: Final = 0.01  # of the state of charge: autopilots report whole per cent
_SETTLED_S: Final = 20.0  # shortest time over which the discharge rate is averaged
_RECENT: Final = 60  # updates that show whether the battery now drains faster, as in a headwind or near its end
# The reported charge can fall much faster than the battery drains, as when the voltage sags at take-off. The estimated
# charge for a return is therefore capped at the larger of `_PLAUSIBLE` and its duration over `_SHORTEST_FLIGHT_S`.
_PLAUSIBLE: Final = 0.25
_SHORTEST_FLIGHT_S: Final = 240.0


class Endurance:
    """Corrects the model `times` by the speed and the discharge since take-off.

    `reserve` is the state of charge that must remain after landing.
    """

    def __init__(self, reserve: float, times: FlightTimes) -> None:
        self._reserve = reserve
        self._times = times
        self._first: tuple[float, float] | None = None  # time, s, and charge at take-off
        self._recent: deque[tuple[float, float, Vector]] = deque(maxlen=_RECENT)  # the same, with the position
        self._fastest = 0.0  # m/s, in the plane
        self.must_return = False  # latched until `reset`

    def reset(self) -> None:
        """Forget the last flight."""
        self._first = None
        self._recent.clear()
        self._fastest = 0.0
        self.must_return = False

    def update(self, time: float, charge: float, here: Vector, pad: Vector, length: float) -> None:
        """Update once per second, from the state of charge at a time, s. The rest is as for `FlightTimes.homeward`."""
        if self._recent:
            then, _, (x, y, _) = self._recent[-1]
            self._fastest = max(self._fastest, math.hypot(here[0] - x, here[1] - y) / max(time - then, 1.0))
        self._recent.append((time, charge, here))
        limit = self._times.speed
        speed = min(max(self._fastest, _SLOWEST * limit), limit)
        duration = MARGIN * self._times.homeward(here, pad, length, speed) + DELAY_S
        needed = min(self._rate(time, charge) * duration, max(_PLAUSIBLE, duration / _SHORTEST_FLIGHT_S))
        self.must_return = self.must_return or charge - needed <= self._reserve

    def _rate(self, time: float, charge: float) -> float:
        """Return the mean discharge rate, or the recent one if rounding does not explain that it is higher; 1/s."""
        first = self._first = self._first or (time, charge)
        then, before, _ = self._recent[0]
        mean = (first[1] - charge + _RESOLUTION) / max(time - first[0], _SETTLED_S)
        return max(mean, (before - charge - _RESOLUTION) / max(time - then, _SETTLED_S), 0.0)
