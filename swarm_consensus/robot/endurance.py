"""When a drone has to return so that it lands with its battery reserve."""

from __future__ import annotations

from typing import Final

TAKEOFF_MARGIN: Final = 0.1  # of the capacity, above the reserve: with less a drone does not take off
_CRUISE: Final = 0.5  # share of the speed limit that a return through traffic achieves
_SINK: Final = 0.4  # m/s
_DELAY_S: Final = 15.0  # for finding a spot and reserving the column
_RESOLUTION: Final = 0.01  # of the charge: autopilots report whole per cent
_SETTLED_S: Final = 20.0  # shortest time over which the discharge rate is averaged
# A gauge can fall much faster than the battery drains, as when the voltage sags at take-off. So a return is taken to
# need at most this share of the capacity, or its duration's share of the shortest plausible flight time.
_PLAUSIBLE: Final = 0.25
_SHORTEST_FLIGHT_S: Final = 240.0


class Endurance:
    """Extrapolates the discharge since take-off.

    Parameters
    ----------
    reserve
        Share of the capacity that is to be left after the landing.
    speed
        The drone's speed limit, m/s.
    """

    def __init__(self, reserve: float, speed: float) -> None:
        self._reserve, self._speed = reserve, speed
        self._first: tuple[float, float] | None = None  # time, s, and charge at take-off
        self.must_return = False  # stays so until the next `reset`

    def reset(self) -> None:
        """Forget the last flight."""
        self._first, self.must_return = None, False

    def update(self, time: float, charge: float, distance: float, altitude: float) -> None:
        """Take the charge at a time, s, with the length of the way home and the altitude, m."""
        if self._first is None:
            self._first = time, charge
        rate = (self._first[1] - charge + _RESOLUTION) / max(time - self._first[0], _SETTLED_S)
        duration = distance / (_CRUISE * self._speed) + altitude / _SINK + _DELAY_S
        needed = min(max(rate, 0.0) * duration, max(_PLAUSIBLE, duration / _SHORTEST_FLIGHT_S))
        self.must_return = self.must_return or charge - needed <= self._reserve
