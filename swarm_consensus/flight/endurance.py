"""Decides when a drone must return in order to land with its battery reserve."""

from __future__ import annotations

import math
from collections import deque
from statistics import fmean, linear_regression
from typing import Final

from swarm_consensus.flight.flight_times import FlightTimes, with_allowance
from swarm_consensus.utilities.arrays import Array, Vector
from swarm_consensus.vehicles.drag import DragEstimator

TAKEOFF_MARGIN: Final = 0.1  # least state of charge above the reserve that a take-off requires
_BATTERY_CHANGE_S: Final = 90.0  # for which another drone is expected to be switched off
_SLOWEST: Final = 0.5  # share of its speed limit that is assumed of a drone that has not flown faster yet
_RESOLUTION: Final = 0.01  # of the state of charge: autopilots report whole per cent
_SETTLED_S: Final = 20.0  # shortest time over which the discharge rate is averaged
_RECENT: Final = 60  # updates from which the present rate is measured
# The logarithm of an aged battery's discharge rate rises by `_AGED` per unit of charge that is used. A battery counts
# as aged until the flight shows otherwise, over a range of charge that is well above `_DOUBT`.
_AGED: Final = 1.6
_DOUBT: Final = 0.08
# The reported charge can fall much faster than the battery drains, as when the voltage sags at take-off. The estimated
# charge for a return is therefore capped at the larger of `_PLAUSIBLE` and its duration over `_SHORTEST_FLIGHT_S`.
_PLAUSIBLE: Final = 0.25
_SHORTEST_FLIGHT_S: Final = 240.0


class Endurance:
    """Corrects the model `times` by the speed, the wind and the discharge since take-off.

    `reserve` is the state of charge that must remain after landing. `for_takeoff` is the least with which to start: by
    the last flight's discharge, it lasts for the climb to the start altitude and a landing without a quorum.
    """

    def __init__(self, reserve: float, times: FlightTimes) -> None:
        self._reserve = reserve
        self._times = times
        self._air = DragEstimator()
        self._first: tuple[float, float] | None = None  # time, s, and charge at take-off
        self._recent: deque[tuple[float, float, Vector]] = deque(maxlen=_RECENT)  # the same, with the position
        self._fastest = 0.0  # m/s, in the plane
        self.is_exposed = False  # a battery change on the ground would leave it without a quorum and a territory
        self.delay = 0.0  # s, that is to be expected on the way home besides the usual allowance
        self.must_return = False  # latched until `reset`
        self.can_wait = True  # for another drone's battery change, and still return
        self.must_land = False  # the charge only just lasts for a landing where it is
        self.for_takeoff = reserve + TAKEOFF_MARGIN

    def reset(self) -> None:
        """Forget the last flight."""
        if self._first is not None:
            self._air = DragEstimator()
        self._first = None
        self._recent.clear()
        self._fastest = 0.0
        self.must_return = False
        self.can_wait = True
        self.must_land = False

    def update(
        self, time: float, charge: float, here: Vector, pad: Vector, length: float, orientation: Array | None = None
    ) -> None:
        """Update once per second, from the state of charge at a time, s, and the body's quaternion if it is known.

        The other arguments are those of `FlightTimes.homeward`.
        """
        velocity = 0j
        if self._recent:
            then, _, (x, y, _) = self._recent[-1]
            velocity = complex(here[0] - x, here[1] - y) / max(time - then, 1.0)
            self._fastest = max(self._fastest, abs(velocity))
            if orientation is not None:
                self._air.update(velocity, orientation)
        self._recent.append((time, charge, here))
        limit, drag, way = self._times.speed, self._air.drag, complex(pad[0] - here[0], pad[1] - here[1])
        speed = drag.speed(way, min(max(self._fastest, _SLOWEST * limit), limit))
        present = min(abs(velocity), limit)
        duration = with_allowance(self._times.homeward(here, pad, length, speed, present)) + self.delay
        duration = max(duration, self._times.cut_off(here, pad)) if self.is_exposed else duration
        load = max(drag.load(speed * way / (abs(way) or 1.0)) / self._air.load, 1.0)
        self.must_return = self.must_return or not self._lasts(time, charge, duration, load)
        self.can_wait = self._lasts(time, charge, duration + _BATTERY_CHANGE_S, load)
        descent = self._needed(time, charge, self._times.homeward(here, here, 0.0, limit))
        self.must_land = charge - descent <= self._reserve + 2.0 * _RESOLUTION
        shortest = self._times.outward(pad, pad, 0.0, limit) + self._times.cut_off(pad, pad)
        margin = math.ceil(self._needed(time, charge, shortest) / _RESOLUTION) * _RESOLUTION
        self.for_takeoff = self._reserve + min(max(margin, TAKEOFF_MARGIN), _PLAUSIBLE)

    def _lasts(self, time: float, charge: float, duration: float, load: float) -> bool:
        """Return whether the reserve remains after a further duration, s, at a multiple of the recent load."""
        plausible = max(_PLAUSIBLE, duration / _SHORTEST_FLIGHT_S)
        return charge - min(self._needed(time, charge, load * duration), plausible) > self._reserve

    def _needed(self, time: float, charge: float, duration: float) -> float:
        """Return the charge for a further duration, s. The discharge rate may rise as the charge falls."""
        began, full = self._first = self._first or (time, charge)
        mean = (full - charge + _RESOLUTION) / max(time - began, _SETTLED_S)
        rate, middle = self._recent_rate() if time - began >= _SETTLED_S else (mean, charge)
        earlier = max(0.5 * (full + charge) - middle, 0.0)  # how much more charge it had, on average, for `mean`
        seen = earlier * math.log(max(rate, 1e-9) / max(mean, 1e-9))
        rise = max((seen + _AGED * _DOUBT**2) / (earlier**2 + _DOUBT**2), 0.0)
        steady = max(rate, mean) * duration
        sudden = max([(was - charge - _RESOLUTION) / max(time - then, _SETTLED_S) for then, was, _ in self._recent])
        return max(steady * (1.0 + min(rise, _AGED) * (max(middle - charge, 0.0) + 0.5 * steady)), sudden * duration)

    def _recent_rate(self) -> tuple[float, float]:
        """Return the recent discharge rate by least squares, 1/s, and the mean charge meanwhile."""
        times, charges = [each[0] for each in self._recent], [each[1] for each in self._recent]
        return -linear_regression(times, charges).slope if times[-1] > times[0] else 0.0, fmean(charges)
