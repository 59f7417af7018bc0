"""Fit conservative vehicle data to the measurements.

The stopping distance from speed v is modelled as

    d(v) = lag v + v^2 / (2 braking),        so that  d(v) / v = lag + v / (2 braking)

is linear in v. For a real vehicle d(v) / v is convex. The fitted line takes the slowest stop's value at v = 0 and
passes above every other stop, so it bounds the true curve from 0 to the fastest stop. If the slowest stop is from a
third of the top speed V, the fit overestimates by at most d(V) / 12. A line through the stops themselves would
underestimate the distance at low speeds.

Lengths are in m, times in s, speeds in m/s.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from swarm_consensus.errors import SwarmError
from swarm_consensus.utilities.arrays import Array

STANDARD_ERRORS = 2.0  # standard errors added to each stopping distance
CAUTION = 1.05  # safety factor on stopping distances: the next stop will differ from the measured ones
SHARPEST = 1000.0  # m/s^2, braking of a vehicle whose stopping distance is linear in its speed
TRACKING_FACTOR = 1.25  # safety factor on the tracking error: a mission turns differently from the zigzag
CONTRADICTION = 1.5  # ratio above which two stopping distances from the same speed are inconsistent
APART = 0.5  # m; gusts explain a difference of this plus 0.3 s of travel
MAX_COMMAND_TIMEOUT_S = 5.0  # s, longest command timeout that a world file accepts
_NEAR = 5  # samples averaged to find the farthest point


class CalibrationError(SwarmError):
    """A measurement failed or is unreliable. The message gives the cause and the remedy."""


@dataclass(frozen=True, slots=True)
class Stop:
    """One measured stop."""

    speed: float  # m/s, at the stop command
    distance: float  # m, stopping distance: from the stop command to the farthest point
    uncertainty: float  # m, by which noise may have shortened the measured distance


@dataclass(frozen=True, slots=True)
class Data:
    """The vehicle data of a world file, except the radius."""

    speed: float  # m/s, up to which the other values hold
    lag: float  # s
    braking: float  # m/s^2
    silence: float  # s, command timeout
    tracking: float  # m, tracking error bound, from the segment between the model's position and its rest point
    creep_tracking: float = 0.0  # m, that bound for a rover at creeping speed
    yaw_rate: float = 0.0  # rad/s, of a rover

    def stopping(self, speed: float) -> float:
        """Return the stopping distance from a speed, m."""
        return (self.lag + 0.5 * speed / self.braking) * speed


def measure_stop(times: Array, along: Array, commanded_at: float, cruise: float) -> Stop:
    """Measure one stop from positions `along` the course, (n,) m, at ascending `times`, (n,) s.

    The stop was commanded at `commanded_at`, s, after `cruise` s at constant speed. The samples must extend until the
    vehicle is at rest. Raises `CalibrationError` if there are too few, or the vehicle did not move along its course.
    """
    steady = (times > commanded_at - cruise) & (times <= commanded_at)
    count = int(steady.sum())
    if count < 5 or int((times > commanded_at).sum()) < _NEAR:
        raise CalibrationError(
            f"received {count} odometry messages in {cruise:g} s, need at least 5: increase the odometry rate"
        )
    speed, place = np.polyfit(times[steady] - commanded_at, along[steady], 1).tolist()
    if speed <= 0.0:
        raise CalibrationError("the vehicle did not move along its course: check its odometry and heading")
    off = along[steady] - place - speed * (times[steady] - commanded_at)
    noise = math.sqrt(float(off @ off) / (count - 2))
    after = np.convolve(along[times > commanded_at], np.full(_NEAR, 1.0 / _NEAR), mode="valid")
    distance = max(float(after.max()) - place, 0.0)
    # standard errors of the fitted line's end value and slope, for white noise
    end, slope = 2.0 * noise / math.sqrt(count), noise * math.sqrt(12.0 / count) / cruise
    return Stop(speed, distance, STANDARD_ERRORS * math.hypot(end, distance / speed * slope))


def fit_stops(stops: Sequence[Sequence[Stop]]) -> tuple[float, float]:
    """Return a lag, s, and a braking, m/s^2, whose stopping distance bounds every measured stop.

    `stops` are grouped by speed, slowest first. Raises `CalibrationError` if a group is inconsistent.
    """
    gusts = _gusts(stops)
    speeds = [min(stop.speed for stop in same) for same in stops]
    ratios = [
        CAUTION * max((stop.distance + stop.uncertainty + gusts) / stop.speed for stop in same) for same in stops
    ]  # d / v
    lag = ratios[0]
    slope = max((time - lag) / speed for time, speed in zip(ratios, speeds, strict=True))
    return lag, min(SHARPEST, 0.5 / max(slope, 1e-9))


def _gusts(stops: Sequence[Sequence[Stop]]) -> float:
    """Return the RMS, over all speeds, of the spread between stopping distances from the same speed, m."""
    squares = []
    for same in stops:
        longest, shortest = max(same, key=lambda stop: stop.distance), min(same, key=lambda stop: stop.distance)
        apart = longest.distance - shortest.distance
        if longest.distance > CONTRADICTION * shortest.distance and apart > APART + 0.3 * longest.speed:
            raise CalibrationError(
                f"two stops from {longest.speed:.1f} m/s are inconsistent: the stopping distances were "
                f"{shortest.distance:.2f} m and {longest.distance:.2f} m; calibrate again in steadier wind, or check "
                "that nothing else commands the vehicle"
            )
        squares.append(apart * apart)
    return math.sqrt(sum(squares) / len(squares))


def fit_command_timeout(silent: Stop, stops: Sequence[Sequence[Stop]], period: float) -> float:
    """Return the command timeout, s, from the run `silent`, which is measured from the last command to rest.

    It is that run's distance minus the shortest stopping distance from the same speed (the last group of `stops`),
    divided by the speed. One command `period`, s, is added, because an autopilot checks its timeout periodically.
    """
    known = min(stop.distance * silent.speed / stop.speed for stop in stops[-1])
    silence = (
        max(0.0, silent.distance + silent.uncertainty + STANDARD_ERRORS * _gusts(stops) - known) / silent.speed + period
    )
    if silence > MAX_COMMAND_TIMEOUT_S:
        raise CalibrationError(
            f"the command timeout is {silence:.1f} s, must be at most {MAX_COMMAND_TIMEOUT_S:g}: shorten it in the "
            "driver or autopilot (ArduPilot: GUID_TIMEOUT)"
        )
    return silence


def fit_tracking(error: float, noise: float) -> float:
    """Return the tracking error bound, m, from the largest error in the zigzag and the odometry noise, both m."""
    return TRACKING_FACTOR * error + STANDARD_ERRORS * noise


def rounded(data: Data) -> Data:
    """Round the data conservatively to two decimals."""
    braking = math.floor(data.braking * 100.0) / 100.0
    return Data(
        speed=data.speed,
        lag=_up(data.lag),
        braking=max(braking, 0.01),
        silence=_up(data.silence),
        tracking=_up(data.tracking),
        creep_tracking=_up(data.creep_tracking),
        yaw_rate=math.floor(data.yaw_rate * 100.0) / 100.0,
    )


def _up(value: float) -> float:
    return math.ceil(value * 100.0 - 1e-9) / 100.0
