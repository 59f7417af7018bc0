"""A planar range scanner and its scans."""

from __future__ import annotations

import math
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Final

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array

MOST_BEAMS: Final = 8192
_MOST_PAIRS: Final = 60_000  # of a return and a beam near it, in `widened`
_CONTACT: Final = 1e-3  # m
_ROUNDED: Final = 0.005  # rad by which a beam may lie outside a field of view that is given to two decimals
_OVERLAP: Final = 0.5  # rad by which a sweep may exceed a full turn; the excess is ignored


@dataclass(slots=True)  # not frozen: construction would take three times as long
class Scan:
    """One sweep, as in sensor_msgs/LaserScan, placed in the world frame by the odometry at its first beam.

    Ranges follow REP 117: +inf means no return within `range_max`, and -inf a return nearer than `range_min`. NaN and
    finite values outside these limits carry no information.
    """

    scanner: int  # index among the vehicle's scanners
    time: float  # s on the swarm's clock, of the first beam
    ranges: Array = field(default_factory=lambda: np.zeros(0))  # (k,) m
    position: tuple[float, float, float] = (0.0, 0.0, 0.0)  # m, of the scanner
    heading: float = 0.0  # rad, of the scanner, counter-clockwise from east
    angle_min: float = 0.0  # rad, from that heading to the first beam
    angle_increment: float = 0.0  # rad, positive
    range_min: float = 0.0  # m
    range_max: float = math.inf  # m
    time_increment: float = 0.0  # s from one beam to the next; negative if the last beam is measured first
    velocity: tuple[float, float] = (0.0, 0.0)  # m/s, of the scanner during the sweep, world frame
    yaw_rate: float = 0.0  # rad/s, during the sweep
    fault: str = ""  # why the message is unusable; the fields after `time` are then ignored
    blur: float = 0.0  # rad by which each beam may be off, because the scanner turned and the beams have no times
    spare: float = 0.0  # m of the scanner's error that allow for motion during such a sweep, and that it did not need

    @property
    def step(self) -> float:
        """Angle between two beams in the world frame, rad."""
        return self.angle_increment + self.yaw_rate * self.time_increment

    def angles(self) -> Array:
        """Return the direction of each beam in the world frame, (k,) rad."""
        return self.heading + self.angle_min + self.step * np.arange(len(self.ranges), dtype=float)

    def points(self) -> Array:
        """Return where each beam ends, (k, 2) m, world frame; NaN for a beam without a return."""
        ranges, first = np.where(np.isfinite(self.ranges), self.ranges, np.nan), self.heading + self.angle_min
        origins, directions = _beams(
            first, self.step, len(ranges), self.time_increment, *self.position[:2], *self.velocity
        )
        return np.ascontiguousarray((origins + ranges * directions).T)

    def widened(self, error: float, reach: float) -> Scan:
        """Return a scan whose valid beams, less `error`, m, end before each place where a return may really be.

        That is within `blur` and then `error` less `spare`, also across its beam. Returns beyond `reach`, m, stay.
        If that takes more than `_MOST_PAIRS`, groups of beams count as their nearest return, which widens it more.
        """
        count, radius = len(self.ranges), max(error - self.spare, 0.5 * error)
        turn = min(max(round(math.tau / self.step), count), 2 * count)  # no return reaches across a longer gap
        near = np.full(turn, math.inf)
        near[:count] = np.where(self.ranges < reach, self.ranges, math.inf)
        nearest = max(min(float(near.min()), reach), 2.0 * radius)  # bounds the work for a return on the robot itself
        most = round(min((math.asin(radius / nearest) + self.blur) / self.step, 0.5 * turn + 0.5))
        half = 0  # beams on either side of a group's middle
        while np.count_nonzero(near < reach) * (2 * ((most + half) // (2 * half + 1)) + 1) > _MOST_PAIRS:
            more = 1 + half // 2
            near, half = np.minimum(near, np.minimum(np.roll(near, more), np.roll(near, -more))), half + more
        beams, groups = np.flatnonzero(near < reach), (most + half) // (2 * half + 1)
        hits, offsets = near[beams, None], (2 * half + 1) * np.arange(-groups, groups + 1)
        angles = np.maximum(self.step * (np.abs(offsets) - half) - self.blur, 0.0)
        depths = radius**2 - (hits * np.sin(angles)) ** 2
        ends = np.where(depths < 0.0, math.inf, hits * np.cos(angles) + error - np.sqrt(np.abs(depths)))
        least = np.full(turn, math.inf)
        np.minimum.at(least, ((beams[:, None] + offsets) % turn).ravel(), ends.ravel())
        return replace(self, ranges=np.minimum(self.ranges, least[: len(self.ranges)]))


class ScanError(ValueError):
    """A scan is unusable."""


@lru_cache(maxsize=32)
def _beams(first: float, step: float, count: int, pace: float, x: float, y: float, u: float, v: float) -> Array:
    """Return the origin, m, and the direction of each beam, (2, 2, k). Several rules read the same scan."""
    numbers = np.arange(count, dtype=float)
    angles, times = first + step * numbers, pace * numbers
    return np.array(((x + u * times, y + v * times), (np.cos(angles), np.sin(angles))))


def masked_beams(scan: Scan, model: ScannerModel) -> NDArray[np.bool_]:
    """Return which beams lie outside the field of view or hit the robot's own body, (k,)."""
    mask = tuple([(first, last) for first, last in model.mask])  # a program may have given lists
    return _masked(scan.angle_min, scan.angle_increment, len(scan.ranges), model.field_of_view, mask).copy()


@lru_cache(maxsize=128)
def _masked(
    start: float, step: float, count: int, field_of_view: float, mask: tuple[tuple[float, float], ...]
) -> NDArray[np.bool_]:
    angles = start + step * np.arange(count)
    off_centre = np.abs((angles + math.pi) % math.tau - math.pi)
    masked: NDArray[np.bool_] = off_centre > 0.5 * field_of_view + _ROUNDED
    for first, last in mask:
        masked |= (angles - first) % math.tau <= (last - first) % math.tau
    return masked


def cleaned(scan: Scan, model: ScannerModel) -> Scan:
    """Return a copy of at most one turn, in which each range is a return, +inf or NaN. Raises `ScanError`.

    Beams that are invalid or among the `masked_beams` become NaN. -inf becomes a return at the scanner itself.
    """
    _check(scan)
    ranges = np.array(scan.ranges[: math.ceil(math.tau / scan.step - 1e-6)], dtype=float)
    least, most = float(scan.range_min), min(float(scan.range_max), model.range)
    is_too_near = ranges == -math.inf
    # Zero is not a range: many drivers publish it for "no return", with a range_min of zero.
    ranges[(ranges < max(least, _CONTACT)) | ((ranges > scan.range_max) & (ranges < math.inf))] = math.nan
    ranges[is_too_near] = _CONTACT
    ranges[ranges >= most] = math.inf
    (x, y, z), (u, v) = scan.position, scan.velocity
    clean = Scan(
        scanner=int(scan.scanner),
        time=float(scan.time),
        ranges=ranges,
        position=(float(x), float(y), float(z)),
        heading=float(scan.heading),
        angle_min=float(scan.angle_min),
        angle_increment=float(scan.angle_increment),
        range_min=least,
        range_max=most,
        time_increment=float(scan.time_increment),
        velocity=(float(u), float(v)),
        yaw_rate=float(scan.yaw_rate),
        blur=float(scan.blur),
        spare=float(scan.spare),
    )
    if model.mask or model.field_of_view < math.tau:
        ranges[masked_beams(clean, model)] = math.nan
    if np.count_nonzero(np.isnan(ranges)) > len(ranges) - 2:
        raise ScanError(f"fewer than 2 of its {len(ranges)} ranges are valid; check that the scanner is not covered")
    return clean


def _check(scan: Scan) -> None:
    if scan.fault:
        raise ScanError(scan.fault)
    count = len(scan.ranges)
    if not 2 <= count <= MOST_BEAMS:
        raise ScanError(f"it has {count} ranges, must have 2 to {MOST_BEAMS}")
    motion = sum(scan.velocity) + scan.yaw_rate + scan.time_increment + scan.blur + scan.spare
    if not math.isfinite(scan.time + sum(scan.position) + scan.heading + scan.angle_min + motion):
        raise ScanError("its time, its pose or angle_min is not finite")
    if not (scan.angle_increment > 0.0 and scan.step > 1e-6):
        raise ScanError(f"angle_increment is {scan.angle_increment:g}, must be positive: beams run counter-clockwise")
    if not scan.angle_increment * (count - 1) <= math.tau + _OVERLAP:
        raise ScanError(f"{count} beams at angle_increment {scan.angle_increment:g} exceed a full turn; use radians")
    if not 0.0 <= scan.range_min < scan.range_max:
        raise ScanError(f"range_min is {scan.range_min:g}, must be from 0 to below range_max, {scan.range_max:g}")
