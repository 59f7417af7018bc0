"""The beams of a sensor_msgs/LaserScan, seen from above, or of a PointCloud2, cut to the height of the robot's body."""

from __future__ import annotations

import math
from collections.abc import Generator
from typing import Any

import numpy as np

from swarm_consensus.robot.presets import HOKUYO_NO_ECHO
from swarm_consensus.safety.scan import MOST_BEAMS, Scan, ScanError
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.scanners.poses import RigidPose

MOST_TILT = 0.35  # rad; seen from above, a beam is then displaced by at most tilt^2 / 4 = 0.03 rad
LONGEST_SWEEP_S = 1.0
FIELDS = ("angle_min", "angle_max", "angle_increment", "time_increment", "range_min", "range_max")
MOST_POINTS = 320_000  # 640 x 480; a larger cloud would be stale by the end of its conversion
MOST_BYTES = 32_000_000  # of a serialised message; reading a larger one would delay the tick
POINTS_PER_TICK = 80_000  # of all clouds of a robot together
_CHUNK = 10_000  # points whose temporary arrays fit into the processor's cache
SHORTEST_FREE = 1.0  # m; see `cloud_beams`
_TYPES = {7: "f4", 8: "f8"}  # FLOAT32 and FLOAT64 of sensor_msgs/PointField


def sweep_time(message: Any) -> float:
    """Validate a message, and return the time from its first measurement to its last, s. Raises `ScanError`."""
    count = len(message.ranges)
    if not 2 <= count <= MOST_BEAMS:
        raise ScanError(f"it has {count} ranges, must have 2 to {MOST_BEAMS}: check the scanner's driver")
    for name in FIELDS:
        if not math.isfinite(getattr(message, name)):
            raise ScanError(f"{name} is {getattr(message, name)}, must be finite: set it in the scanner's driver")
    first, last, step = message.angle_min, message.angle_max, message.angle_increment
    if step * (last - first) <= 0.0:
        raise ScanError(
            f"angle_increment is {step:.4g}, must lead from angle_min, {first:.4g}, to angle_max, {last:.4g}:"
            " check the scanner's driver"
        )
    expected = (last - first) / step + 1.0
    if abs(count - expected) > 2.5:  # some drivers have no beam at angle_max, and that of the LDS-03 omits one more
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


def laser_beams(message: Any, model: ScannerModel, pose: RigidPose, slack: float, trimmed: bool, close: bool) -> Scan:
    """Project a valid message onto the horizontal plane. Raises `ScanError`.

    Parameters
    ----------
    pose
        Of the message's frame in the world frame.
    slack
        Height by which a tilted beam may leave the scanner's own, m. What lies beyond that point is ignored.
    trimmed
        The driver cuts the beams without a return off both ends of the turn from 0 to 2 pi.
    close
        All returns of the last scan were about to vanish in the near zone, which explains a message without any.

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
    ranges, first, step = _ranges(message, model, close), message.angle_min, message.angle_increment
    least, most = message.range_min, message.range_max
    pace = -abs(message.time_increment) if model.last_beam_first else message.time_increment
    if step < 0.0:
        ranges, first, step, pace = ranges[::-1], first + step * (len(ranges) - 1), -step, -pace
    if trimmed:  # time_increment is that of a whole turn, divided by the beams that are left
        count, before = len(ranges), max(math.floor(first / step), 0)
        after = max(round((math.tau - first) / step) - count, 0)
        ranges = np.pad(ranges, (before, after), constant_values=math.inf if model.no_return == "nan" else math.nan)
        ranges[before + count : before + count + 1] = math.nan  # there was a return at angle_max
        first, pace = first - before * step, pace * (count - 1) / (len(ranges) - 1)
    if tilt > 1e-4:
        angles = first + step * np.arange(len(ranges))
        rise = pose.rotation[2, 0] * np.cos(angles) + pose.rotation[2, 1] * np.sin(angles)
        ranges *= np.sqrt(1.0 - rise**2)
        least, most = least * math.cos(tilt), min(most * math.cos(tilt), slack / math.tan(tilt))
        if most <= least:
            raise ScanError(f"at a tilt of {tilt:.2f} rad it sees nothing at the body's height: mount it level")
        ranges[ranges > most] = math.inf
    if pose.upside_down:
        ranges, first, pace = ranges[::-1], -(first + step * (len(ranges) - 1)), -pace
    return Scan(
        0, 0.0, ranges, angle_min=first, angle_increment=step, range_min=least, range_max=most, time_increment=pace
    )


def _ranges(message: Any, model: ScannerModel, close: bool) -> Array:
    """Return the ranges as REP 117 defines them, with NaN for every invalid one."""
    with np.errstate(invalid="ignore"):  # a signalling NaN
        given = np.array(message.ranges, dtype=float)
    valid = np.isinf(given) | ((given >= message.range_min) & (given <= message.range_max) & (given > 0.0))
    if model.no_return == "never":
        valid &= given != math.inf
    empty = {"zero": given == 0.0, "nan": np.isnan(given), "above_max": given > message.range_max}
    # Whatever `no_return` says, a value that a dead or covered scanner also publishes is no sign of life.
    alive = np.count_nonzero(valid & (given != math.inf) if model.like else valid)
    if model.no_return in ("nan", "above_max"):
        coded = (np.abs(given - HOKUYO_NO_ECHO) < 5e-4) & empty["above_max"]
        if coded.any() or model.like == "hokuyo_ust":  # its NaN and other codes are errors
            alive, empty = alive + np.count_nonzero(coded), {model.no_return: coded}
    if alive < 2 and close:
        return np.full(len(given), -math.inf)
    if alive < 2:
        raise ScanError(
            f"{alive} of its {len(given)} ranges are valid, must be at least 2:"
            " check that the scanner turns, is not covered, and has something within its range"
        )
    ranges = np.where(valid, given, math.nan)
    if model.no_return in empty:
        ranges[empty[model.no_return]] = math.inf
    return ranges


def cloud_points(message: Any) -> list[Array]:
    """Validate a message, and return views of x, y and z, each (k,) m and not always finite. Raises `ScanError`."""
    rows, columns, step = message.height, message.width, message.point_step
    if not 0 < rows * columns <= MOST_POINTS:
        raise ScanError(
            f"it has {rows * columns} points, must have 1 to {MOST_POINTS}: check the driver, or lower its resolution"
        )
    stride = message.row_step if rows > 1 else columns * step  # some publishers leave it 0 for a single row
    if stride < columns * step or len(message.data) != rows * stride:
        raise ScanError(
            f"it has {len(message.data)} bytes, which contradicts height {rows}, width {columns}, point_step {step}"
            f" and row_step {message.row_step}: check its driver"
        )
    fields, order = {field.name: field for field in message.fields}, ">" if message.is_bigendian else "<"
    data = np.ascontiguousarray(np.ndarray((rows, columns * step), np.uint8, message.data, 0, (stride, 1)))
    points = []
    for name in "xyz":
        if name not in fields or fields[name].datatype not in _TYPES:
            raise ScanError(f"it has no field {name} of type FLOAT32 or FLOAT64: publish x, y and z in metres")
        kind, offset = np.dtype(order + _TYPES[fields[name].datatype]), fields[name].offset
        if offset + kind.itemsize > step:
            raise ScanError(f"field {name} at offset {offset} ends beyond point_step, {step}: check its driver")
        points.append(np.ndarray(rows * columns, kind, data, offset, (step,)))
    return points


def cloud_beams(
    points: list[Array], model: ScannerModel, pose: RigidPose, band: tuple[float, float], budget: int
) -> Generator[None, None, Scan]:
    """Reduce points to one range per direction, pausing after each `budget` points. Raises `ScanError`.

    A direction's range is that of its nearest point within the band. Without such a point, a ray to the floor or the
    ceiling shows it free up to where the ray leaves the band. A scan has one `range_max`, which is therefore the least
    of those distances. A direction that would lower it below `SHORTEST_FREE` says nothing, like one without any point.

    Parameters
    ----------
    points
        From `cloud_points`, in the sensor's frame, whose origin is where the rays start.
    pose
        Of the sensor. Its heading 0 is the centre of the field of view.
    band
        Lowest and highest obstacle point relative to the sensor, m, below and above 0.

    Returns
    -------
    Scan
        Only its beams are set, with angles counted from the centre of the field of view.
    """
    count, step = len(points[0]), model.field_of_view / model.beams
    # One more sector collects what is invalid or outside the field of view.
    nearest, free = np.full(model.beams + 1, math.inf), np.zeros(model.beams + 1)
    for begin in range(0, count, budget):
        if begin:
            yield
        end = min(begin + budget, count)
        for first in range(begin, end, _CHUNK):
            with np.errstate(all="ignore"):
                x, y, z = pose.rotation @ np.array([each[first : min(first + _CHUNK, end)] for each in points], float)
                distances, angles = np.sqrt(x * x + y * y), np.arctan2(y, x) + 0.5 * model.field_of_view
                valid = np.isfinite(distances + z) & (
                    distances > 0.0
                )  # drivers mark invalid points with NaN or 0, 0, 0
                sectors = ((angles - math.tau * np.floor(angles / math.tau)) / step).astype(int)
                sectors = np.where(valid, np.minimum(sectors, model.beams), model.beams)
                inside = (z >= band[0]) & (z <= band[1])
                np.minimum.at(nearest, sectors, np.where(inside, distances, math.inf))
                np.maximum.at(free, sectors, np.where(inside, 0.0, distances * (np.clip(z, *band) / z)))
    nearest, free = nearest[:-1], free[:-1]
    clear = np.isinf(nearest) & (free >= min(SHORTEST_FREE, model.range))
    most = float(free[clear].min(initial=model.range))
    ranges = np.where(np.isfinite(nearest) | clear, np.where(nearest < most, nearest, math.inf), math.nan)
    if np.count_nonzero(~np.isnan(ranges)) < 2:
        raise ScanError(
            f"fewer than 2 directions have a usable point among its {count}:"
            " check that the sensor is not covered, and heading_rad and cloud_heights_m in the world file"
        )
    return Scan(0, 0.0, ranges, angle_min=0.5 * (step - model.field_of_view), angle_increment=step, range_max=most)
