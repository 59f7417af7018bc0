"""Decides when a drone must return in order to land with its battery reserve."""

from __future__ import annotations

from typing import Final

TAKEOFF_MARGIN: Final = 0.1  # state of charge above the reserve that a take-off requires
_CRUISE: Final = 0.5  # fraction of the speed limit that a return through traffic achieves
_SINK: Final = 0.4  # m/s, assumed descent speed
_DELAY_S: Final = 15.0  # time to find a landing spot and reserve the column
_RESOLUTION: Final = 0.01  # of the state of charge: autopilots report whole per cent
_SETTLED_S: Final = 20.0  # shortest time over which the discharge rate is averaged
# The reported charge can fall much faster than the battery drains, as when the voltage sags at take-off. The estimated
# charge for a return is therefore capped at the larger of `_PLAUSIBLE` and its duration over `_SHORTEST_FLIGHT_S`.
_PLAUSIBLE: Final = 0.25
_SHORTEST_FLIGHT_S: Final = 240.0


class Endurance:
    """Extrapolates the discharge since take-off.

    `reserve` is the state of charge that must remain after landing, and `speed` the drone's speed limit, m/s.
    """

    def __init__(self, reserve: float, speed: float) -> None:
        self._reserve = reserve
        self._speed = speed
        self._first: tuple[float, float] | None = None  # time, s, and charge at take-off
        self.must_return = False  # latched until `reset`

    def reset(self) -> None:
        """Forget the last flight."""
        self._first = None
        self.must_return = False

    def update(self, time: float, charge: float, distance: float, altitude: float) -> None:
        """Update from the state of charge at a time, s, and the path length and the descent to the pad, m."""
        if self._first is None:
            self._first = time, charge
        rate = (self._first[1] - charge + _RESOLUTION) / max(time - self._first[0], _SETTLED_S)
        duration = distance / (_CRUISE * self._speed) + altitude / _SINK + _DELAY_S
        needed = min(max(rate, 0.0) * duration, max(_PLAUSIBLE, duration / _SHORTEST_FLIGHT_S))
        self.must_return = self.must_return or charge - needed <= self._reserve
