"""An autopilot's state estimator: its local frame, slow drift, height source, GNSS glitches and GNSS loss."""

from __future__ import annotations

import cmath
import math
from dataclasses import dataclass
from functools import partial

import numpy as np

from swarm_consensus.scenario import Sortie
from swarm_consensus.utilities.arrays import Vector
from swarm_consensus.utilities.geodesy import GeoPlace, from_origin
from swarm_consensus.vehicles.mavlink.frames import Projection

ZERO: Vector = (0.0, 0.0, 0.0)
GATE = 3.8  # m: ArduCopter's innovation test ratio was 1.34 for a GNSS step of 5 m, and 7.6 for one of 30 m
WIDENS = 0.1  # m/s, growth of the gate while fixes are rejected: that ratio fell to 1.06 within 10 s
ABSORBS = 0.6  # m/s, at which the estimate follows a step within the gate: ArduCopter took 4 s for 2 m
FASTEST_DRIFT = 3.0  # m/s, of dead reckoning
_SPAN = 100.0  # m, over which the projection is linearised


class SensorDrift:
    """Sinusoids with random periods and phases: smooth, and strictly within the bounds of the world file."""

    def __init__(self, sortie: Sortie, rng: np.random.Generator) -> None:
        least, most = sortie.gnss_error_m
        self._mean, self._swing = 0.5 * (least + most), 0.5 * (most - least)
        self._barometer = 0.5 * sortie.barometer_drift_m
        self._rates: list[float] = (math.pi / sortie.wander_s * rng.uniform(0.5, 1.0, 3)).tolist()  # rad/s
        self._phases: list[float] = rng.uniform(0.0, math.tau, 4).tolist()
        self.direction = cmath.rect(1.0, rng.uniform(0.0, math.tau))  # of the accelerometers' bias

    def at(self, now: float) -> tuple[float, float, float]:
        """Return the error east, north and up at a time, m."""
        a, b, c = self._rates
        p, q, r, direction = self._phases
        size = self._mean + self._swing * math.sin(a * now + p)
        direction += 0.5 * math.pi * math.sin(b * now + q)
        return size * math.cos(direction), size * math.sin(direction), self._barometer * math.sin(c * now + r)


@dataclass(frozen=True, slots=True)
class EstimatorTraits:
    """How an estimator reacts to GNSS faults."""

    flag_delay: float  # s, from the start of a glitch until it is flagged
    flag_hold: float  # s, for which the flag stays after the last rejected measurement
    reset: float  # s, from the start of a glitch until the estimate jumps to the receiver's position
    fix_delay: float  # s, from the loss of GNSS until the receiver reports it
    dead_reckoning: float  # s, from the loss of GNSS until the position is invalid
    recovery: float  # s, from the return of GNSS until the position is valid again
    bias: float  # m/s^2, with which the error of dead reckoning grows in flight


class Estimator:
    """The position estimate of one autopilot, in the world frame. Horizontal vectors are complex: east + north * 1j."""

    def __init__(self, drift: SensorDrift, traits: EstimatorTraits, period: float) -> None:
        self.offset = 0j  # m, GNSS glitch offset; set by faults
        self.jammed = False  # the receiver has no signal; set by faults
        self.height_offset = 0.0  # m, error of the receiver's altitude
        self.accuracy: float | None = None  # m, RMS error that the receiver claims; None: as the world file says
        self.stray = 0j  # m, error that the receiver does not share; PX4 1.15.4 strayed 0.7 m from an RTK fix
        self.height_stray = 0.0  # m, error that the barometer does not share; PX4 1.16.0 strayed 2.3 m after a gap
        self.barometer = 0.0  # m, the height that it measures
        self.scale = 0.0  # relative error of the barometer's height; ArduCopter 4.5.7 showed 0.055
        self.gnss_height = False  # the height follows the receiver, not the barometer; set by the parameters
        self.position = ZERO  # m
        self.error = ZERO  # m, estimation error, excluding resets
        self.velocity_error = 0j  # m/s
        self.jump = 0j  # m, of a reset in the last update
        self.outage = 0.0  # s, since the receiver last had a signal
        self.has_fix = False
        self.valid = False  # the horizontal position is valid
        self.glitch = False  # the glitch flag that the autopilot reports
        self.test_ratio = 0.0  # innovation test ratio of the GNSS position; above 1 it is rejected
        self.drift, self._traits, self._period = drift, traits, period
        self._body = ZERO
        self._absorbed = self._jumped = 0j  # m, the errors that faults have caused, gradually and in resets
        self._gate, self._barometer, self._ready_at = GATE, 0.0, math.inf  # the second: m, offset of its height
        self._agreed_at = self._flagged_at = self._signal_at = self._jammed_at = -math.inf

    @property
    def measured(self) -> Vector:
        """The position that the GNSS receiver reports, m."""
        x, y, _ = self.position
        innovation = self.offset - self._absorbed - self._jumped - self.stray
        return x + innovation.real, y + innovation.imag, self._body[2] + self.height_offset

    @property
    def direction(self) -> complex:
        """The direction of the dead-reckoning error, as a unit vector."""
        return self.drift.direction

    def restart(self, ready_at: float) -> None:
        """Invalidate the position until the time `ready_at`, s."""
        self._ready_at, self.valid = ready_at, False
        self._signal_at = self._flagged_at = -math.inf

    def update(self, now: float, position: Vector | None, flying: bool) -> None:
        """Advance to a time, s, with the body's position, m; None keeps the previous position."""
        traits = self._traits
        self._body = x, y, z = position or self._body
        self.jump = 0j
        if self.jammed or now < self._ready_at:
            self._coast(now, flying)
        else:
            self._fuse(now)
        self.outage = now - self._signal_at
        self.has_fix = self.outage < traits.fix_delay
        self.glitch = now - self._flagged_at <= traits.flag_hold
        east, north, up = self.drift.at(now)
        up += self.scale * z
        self.barometer = z + up
        if now < self._ready_at + self._period:  # the origin takes the altitude of the first fix, and keeps it
            self._barometer = self.height_offset
        elif self.gnss_height and self.has_fix:
            most = ABSORBS * self._period
            self._barometer += min(max(self.height_offset - self._barometer - up, -most), most)
        error = self._absorbed + self.stray
        east, north, up = east + error.real, north + error.imag, up + self._barometer + self.height_stray
        self.error = (east, north, up)
        self.position = (x + east + self._jumped.real, y + north + self._jumped.imag, z + up)

    def _coast(self, now: float, flying: bool) -> None:
        outage, self._agreed_at = now - self._signal_at, now
        if self.jammed:
            self._jammed_at = now
        self.valid = self.valid and outage < self._traits.dead_reckoning
        self.velocity_error = min(self._traits.bias * outage, FASTEST_DRIFT) * self.direction if flying else 0j
        self._absorbed += self._period * self.velocity_error

    def _fuse(self, now: float) -> None:
        traits, innovation = self._traits, self.offset - self._absorbed - self._jumped
        self._signal_at, self.velocity_error, size = now, 0j, abs(innovation)
        self._gate = GATE if size <= GATE else self._gate + WIDENS * self._period
        self.test_ratio = size / self._gate
        if not self.valid:
            if now - self._jammed_at >= traits.recovery:
                self.valid = True
                self._reset(innovation, now)
        elif size <= self._gate:
            self._agreed_at = now
            self._absorbed += innovation * min(ABSORBS * self._period / size, 1.0) if size else 0j
        elif now - self._agreed_at >= traits.reset:
            self._reset(innovation, now)
        elif now - self._agreed_at >= traits.flag_delay:
            self._flagged_at = now

    def _reset(self, innovation: complex, now: float) -> None:
        self.jump, self._agreed_at = innovation, now
        self._jumped += innovation
        self.test_ratio = 0.0


class LocalFrame:
    """Converts between the world frame, with origin `zero`, and an autopilot's local frame.

    `position` is the estimator's origin in the world frame, m. The autopilot's `projection` is linearised there, which
    is accurate to millimetres within 200 m.
    """

    def __init__(self, zero: GeoPlace, projection: Projection, position: Vector) -> None:
        east, north, self._up = position
        latitude, longitude = zero.latitude, zero.longitude
        for _ in range(3):  # fixed-point iteration; the spherical projection is within 1% of the ellipsoid
            x, y = from_origin(zero, latitude, longitude)
            latitude, longitude = projection(latitude, longitude, north - y, east - x)
        self.origin = (round(latitude * 1e7), round(longitude * 1e7), round((zero.altitude + self._up) * 1e3))
        latitude, longitude = self.origin[0] * 1e-7, self.origin[1] * 1e-7
        self._project = partial(projection, latitude, longitude)
        self._east, self._north = x, y = from_origin(zero, latitude, longitude)
        nx, ny = from_origin(zero, *projection(latitude, longitude, _SPAN, 0.0))
        ex, ey = from_origin(zero, *projection(latitude, longitude, 0.0, _SPAN))
        self._axes = a, b, c, d = (nx - x) / _SPAN, (ex - x) / _SPAN, (ny - y) / _SPAN, (ey - y) / _SPAN
        det = a * d - b * c
        self._inverse = d / det, -b / det, -c / det, a / det

    def to_local(self, position: Vector) -> Vector:
        """Return north, east and down of a point of the world frame, m."""
        a, b, c, d = self._inverse
        x, y = position[0] - self._east, position[1] - self._north
        return a * x + b * y, c * x + d * y, self._up - position[2]

    def to_global(self, position: Vector) -> tuple[int, int, int]:
        """Return latitude and longitude, in 1e-7 deg, and altitude, mm, of a point of the world frame."""
        north, east, down = self.to_local(position)
        latitude, longitude = self._project(north, east)
        return round(latitude * 1e7), round(longitude * 1e7), round(self.origin[2] - down * 1e3)

    def to_world(self, north: float, east: float, down: float) -> Vector:
        """Return east, north and up of a point of the local frame, m."""
        a, b, c, d = self._axes
        return self._east + a * north + b * east, self._north + c * north + d * east, self._up - down
