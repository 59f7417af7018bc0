"""How the air limits a multirotor's speed over the ground, and raises its consumption.

In steady flight, the horizontal part of the thrust balances the drag. The tilt therefore shows the wind, also in a
hover and on the way downwind. Horizontal vectors are complex numbers. The *relative airspeed* is the velocity through
the air, as a share of the speed at full tilt.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

from swarm_consensus.utilities.arrays import Array

FULL_TILT: Final = math.tan(math.radians(30.0))  # ArduCopter's default limit; PX4 allows 45 degrees
_EXPONENT: Final = 1.5  # of the airspeed in the drag: that of the rotors is linear, and that of the body quadratic
_SLOWEST: Final = 0.5  # m/s, that is assumed against any wind
_STEADY: Final = 0.5  # m/s^2, below which the tilt is taken to be that against the drag
_MEMORY_S: Final = 120.0  # time constant with which samples lose their weight
_USUAL_GAIN: Final = 1.0 / 12.0  # s/m, that is assumed until the drone has flown at different velocities
_USUAL_WEIGHT: Final = 0.25  # (m/s)^2: the variance of those at which the measured gain counts as much


@dataclass(frozen=True, slots=True)
class Drag:
    """At the velocity v over the ground, the relative airspeed is `gain` v + `hovering`. The default has no drag."""

    gain: float = 0.0  # s/m
    hovering: complex = 0j  # it points into the wind
    limit: float = 1.0  # the highest relative airspeed

    @staticmethod
    def of(airspeed: float | None, wind: complex) -> Drag:
        """Return the drag of a drone that reaches an airspeed at full tilt, if it has such a limit, in a wind; m/s."""
        return Drag() if airspeed is None else Drag(1.0 / airspeed, -wind / airspeed)

    def speed(self, way: complex, wanted: float) -> float:
        """Return the speed over the ground in the direction of a `way`, up to a `wanted` one; m/s."""
        if not way or abs(self.gain * wanted * way / abs(way) + self.hovering) <= self.limit:
            return wanted
        hovering = self.hovering * abs(way) / way  # along and across the way
        spare = math.sqrt(max(self.limit**2 - hovering.imag**2, 0.0)) - hovering.real
        return min(max(spare / self.gain if self.gain else 0.0, _SLOWEST), wanted)

    def load(self, velocity: complex) -> float:
        """Return the power at a velocity over the ground, m/s, as a multiple of that for hovering in calm air."""
        return load_at(FULL_TILT * math.pow(min(abs(self.gain * velocity + self.hovering), self.limit), _EXPONENT))


def load_at(tilt: float) -> float:
    """Return `Drag.load` at a tilt, given as its tangent. By momentum theory, power is proportional to thrust^1.5."""
    return math.pow(1.0 + tilt * tilt, 0.75)


class DragEstimator:
    """Fits a `Drag` to the tilt of a drone in steady flight, by least squares.

    Attributes
    ----------
    load
        The mean of `Drag.load` in about the last two minutes.
    """

    def __init__(self) -> None:
        self.drag = Drag()
        self.load = 1.0
        self._velocity = 0j  # m/s, at the last update
        self._weight = 0.0
        self._mean_velocity = 0j
        self._mean_airspeed = 0j  # relative
        self._variance = 0.0  # of the velocity
        self._covariance = 0.0  # of the velocity and the relative airspeed

    def update(self, velocity: complex, orientation: Array) -> None:
        """Take the velocity over the ground, m/s, and the body's quaternion (x, y, z, w), once per second."""
        before, self._velocity = self._velocity, velocity
        x, y, z, w = orientation.tolist()
        upright = 1.0 - 2.0 * (x * x + y * y)
        if not (abs(velocity - before) < _STEADY and upright > 0.5):
            return
        tilt = 2.0 * complex(x * z + w * y, y * z - w * x) / upright
        airspeed = tilt / abs(tilt) * math.pow(abs(tilt) / FULL_TILT, 1.0 / _EXPONENT) if tilt else 0j
        self._weight += 1.0 - self._weight / _MEMORY_S
        share, faster, more = 1.0 / self._weight, velocity - self._mean_velocity, airspeed - self._mean_airspeed
        self._mean_velocity += share * faster
        self._mean_airspeed += share * more
        self._variance = (1.0 - share) * (self._variance + share * abs(faster) ** 2)
        self._covariance = (1.0 - share) * (self._covariance + share * (faster.conjugate() * more).real)
        self.load += share * (load_at(abs(tilt)) - self.load)
        gain = max((self._covariance + _USUAL_WEIGHT * _USUAL_GAIN) / (self._variance + _USUAL_WEIGHT), 0.0)
        hovering = self._mean_airspeed - gain * self._mean_velocity
        reached = min(abs(airspeed), abs(gain * velocity + hovering))  # a gust raises only the first
        self.drag = Drag(gain, hovering, max(self.drag.limit, reached))
