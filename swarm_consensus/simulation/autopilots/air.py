"""The steady wind and the drag on a simulated drone: they limit its speed, tilt it and raise its consumption."""

from __future__ import annotations

import cmath
import math
from collections.abc import Sequence

from swarm_consensus.scenario import Sortie
from swarm_consensus.vehicles.drag import FULL_TILT, load_at

_EXPONENT = 1.4  # of the airspeed in the drag. It is not that of the robots' estimate, which must do without it.


class Air:
    """Has no effect without ``sortie.airspeed_m_s``. Horizontal vectors are complex numbers, in the world frame."""

    def __init__(self, sortie: Sortie) -> None:
        self._airspeed = sortie.airspeed_m_s
        self._wind = complex(*sortie.wind_m_s)
        self._tilt = 0j  # its tangent

    @property
    def load(self) -> float:
        """The power, as a multiple of that for hovering in calm air."""
        return load_at(abs(self._tilt))

    def feel(self, velocity: complex, flies: bool) -> None:
        """Take the body's velocity over the ground, m/s."""
        if self._airspeed is not None:
            share = (velocity - self._wind) / self._airspeed * flies
            self._tilt = FULL_TILT * share * abs(share) ** (_EXPONENT - 1.0)

    def reached(self, east: float, north: float) -> tuple[float, float]:
        """Return the part of a commanded velocity that the drone reaches, m/s. Its autopilot keeps the course."""
        wanted = complex(east, north)
        if self._airspeed is None or abs(wanted - self._wind) <= self._airspeed:
            return east, north
        wind = self._wind * abs(wanted) / wanted  # along and across the course
        share = (wind.real + math.sqrt(self._airspeed**2 - wind.imag**2)) / abs(wanted)
        return share * east, share * north

    def tilted(self, orientation: Sequence[float]) -> Sequence[float]:
        """Return the quaternion (x, y, z, w) of the tilt against the drag, with the heading of another one."""
        if not self._tilt:
            return orientation
        x, y, z, w = orientation
        heading = math.atan2(2.0 * (w * z + x * y), 1.0 - 2.0 * (y * y + z * z))
        lean = self._tilt * cmath.rect(1.0, -heading)
        pitch, roll = math.atan(lean.real), -math.atan2(lean.imag, math.hypot(1.0, lean.real))
        (a, b), (c, d), (e, f) = [(math.cos(0.5 * each), math.sin(0.5 * each)) for each in (roll, pitch, heading)]
        return b * c * e - a * d * f, a * d * e + b * c * f, a * c * f - b * d * e, a * c * e + b * d * f
