"""The beams of a sensor_msgs/LaserScan, seen from above."""

from __future__ import annotations

import math
from typing import Any

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.safety.sensing.scan import MOST_BEAMS, Scan, ScanError
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.vehicles.scanners.poses import RigidPose

MOST_TILT = 0.35  # rad; seen from above, a beam is then displaced by at most tilt^2 / 4 = 0.03 rad
LONGEST_SWEEP_S = 1.0
_FIELDS = ("angle_min", "angle_max", "angle_increment", "time_increment", "range_min", "range_max")


def sweep_time(message: Any) -> float:
    """Validate a message, and return the time from its first measurement to its last, s. Raises `ScanError`."""
    count = len(message.ranges)
    if not 2 <= count <= MOST_BEAMS:
        raise ScanError(f"it has {count} ranges, must have 2 to {MOST_BEAMS}: check the scanner's driver")
    for name in _FIELDS:
        if not math.isfinite(getattr(message, name)):
            raise ScanError(f"{name} is {getattr(message, name)}, must be finite: set it in the scanner's driver")
    first, last, step = message.angle_min, message.angle_max, message.angle_increment
    if step <= 0.0 or last <= first:
        raise ScanError(
            f"its angles run from {first:.4g} to {last:.4g} in steps of {step:.4g}, must increase:"
            " publish the beams counter-clockwise, and an upside-down mounting in tf"
        )
    expected = (last - first) / step + 1.0
    if abs(count - expected) > 1.5:  # drivers disagree on whether there is a beam at angle_max
        raise ScanError(f"it has {count} ranges, but its angles imply {expected:.0f}: check the scanner's driver")
    if not 0.0 <= message.range_min < message.range_max:
        limits = f"range_min is {message.range_min:g}, must be from 0 to below range_max, {message.range_max:g}"
        raise ScanError(f"{limits}: set both in the scanner's driver")
    duration: float = abs(message.time_increment) * (count - 1)
    if duration > LONGEST_SWEEP_S:
        raise ScanError(
            f"time_increment is {message.time_increment:g}, so a sweep takes {duration:.3g} s, must take at most"
            f" {LONGEST_SWEEP_S:g}: publish the time between two beams in seconds, or 0"
        )
    return duration


def laser_beams(message: Any, model: ScannerModel, pose: RigidPose, slack: float) -> Scan:
    """Project a valid message onto the horizontal plane. Raises `ScanError`.

    Parameters
    ----------
    pose
        Of the message's frame in the world frame.
    slack
        Height by which a tilted beam may leave the scanner's own, m. What lies beyond that point is ignored.

    Returns
    -------
    Scan
        Only its beams are set, with angles counted from ``pose.heading``.
    """
    tilt = pose.tilt
    if tilt > MOST_TILT:
        raise ScanError(
            f"its plane is tilted by {tilt:.2f} rad, must be at most {MOST_TILT:g}:"
            " mount the scanner level, and check tf and the orientation in odom"
        )
    ranges, first, step = _ranges(message, model), message.angle_min, message.angle_increment
    least, most = message.range_min, message.range_max
    if tilt > 1e-4:
        angles = first + step * np.arange(len(ranges))
        rise = pose.rotation[2, 0] * np.cos(angles) + pose.rotation[2, 1] * np.sin(angles)
        ranges *= np.sqrt(1.0 - rise**2)
        least, most = least * math.cos(tilt), min(most * math.cos(tilt), slack / math.tan(tilt))
        if most <= least:
            raise ScanError(f"at a tilt of {tilt:.2f} rad it sees nothing at the body's height: mount it level")
        ranges[ranges > most] = math.inf
    pace = -abs(message.time_increment) if model.last_beam_first else message.time_increment
    if pose.upside_down:
        ranges, first, pace = ranges[::-1], -(first + step * (len(ranges) - 1)), -pace
    return Scan(
        0, 0.0, ranges, angle_min=first, angle_increment=step, range_min=least, range_max=most, time_increment=pace
    )


def _ranges(message: Any, model: ScannerModel) -> Array:
    """Return the ranges as REP 117 defines them, with NaN for every invalid one."""
    with np.errstate(invalid="ignore"):  # a signalling NaN
        given = np.array(message.ranges, dtype=float)
    valid = np.isinf(given) | ((given >= message.range_min) & (given <= message.range_max) & (given > 0.0))
    if model.no_return == "never":
        valid &= given != math.inf
    if np.count_nonzero(valid) < 2:  # whatever `no_return` says, since a dead scanner publishes the same
        raise ScanError(
            f"{np.count_nonzero(valid)} of its {len(given)} ranges are valid, must be at least 2:"
            " check that the scanner turns and is not covered"
        )
    ranges = np.where(valid, given, math.nan)
    empty = {"zero": given == 0.0, "nan": np.isnan(given), "above_max": given > message.range_max}
    if model.no_return in empty:
        ranges[empty[model.no_return]] = math.inf
    return ranges
