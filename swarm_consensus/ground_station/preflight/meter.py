"""Odometry, radio and scanner statistics over a sliding window. The caller supplies all times, in s."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Collection, Sequence
from itertools import pairwise
from statistics import median

import msgspec
import numpy as np

from swarm_consensus.ground_station.preflight.readiness import LinkStats, OdometryStats, ScanStats
from swarm_consensus.network.frame import FARTHEST, FrameError, decode
from swarm_consensus.network.seal import inside
from swarm_consensus.network.stagger import phase
from swarm_consensus.safety.scan import Scan, ScanError, cleaned, masked_beams
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array

WINDOW_S = 3.0  # length of the sliding window
_SAMPLES = 4096  # in a window, which does not slide while the clock does not advance or is set back


class ScanMeter:
    """Measures a scanner on a body with a `radius`, or a rectangular `footprint`, in m."""

    def __init__(self, model: ScannerModel, radius: float, footprint: tuple[float, float] | None = None) -> None:
        self._footprint = footprint or (math.inf, math.inf)
        self._model, self._radius = model, radius
        self._arrivals: deque[tuple[float, float]] = deque(maxlen=_SAMPLES)  # time of arrival, stamp
        self._scans: deque[tuple[float, float, Array]] = deque()  # time, share of invalid beams, angles of body returns
        self._last: Scan | None = None
        self._fault, self._position = "", model.position

    def arrived(self, now: float, stamp: float) -> None:
        """Count a message."""
        self._arrivals.append((now, stamp))

    def take(self, now: float, scan: Scan, position: tuple[float, float]) -> None:
        """Add a scan as it enters the tick, from a scanner at a position in the body frame, m."""
        model = self._model
        try:
            self._last, self._fault, self._position = cleaned(scan, model), "", position
        except ScanError as error:
            self._fault = str(error)
            return
        ranges = self._last.ranges
        angles = (scan.angle_min + scan.angle_increment * np.arange(len(ranges)) + math.pi) % math.tau - math.pi
        counted = (np.abs(angles) <= 0.5 * model.field_of_view) & ~masked_beams(self._last, model)
        invalid = np.isnan(ranges[counted]).mean() if counted.any() else 1.0
        hit = np.isfinite(ranges)
        ends = complex(*position) + ranges[hit] * np.exp(1j * (model.heading + angles[hit]))
        inside = (2.0 * np.abs(ends.real) <= self._footprint[0]) & (2.0 * np.abs(ends.imag) <= self._footprint[1])
        own = (inside & (np.abs(ends) <= self._radius)) | (scan.ranges[: len(ranges)][hit] == -math.inf)
        self._scans.append((now, float(invalid), angles[hit][own]))

    def measured(self, now: float, like: str = "") -> ScanStats | None:
        """Return the statistics of the window, or None if it holds fewer than two messages. `like` is passed on."""
        for window in (self._arrivals, self._scans):
            while window and window[0][0] < now - WINDOW_S:
                window.popleft()
        arrivals, scan = self._arrivals, self._last
        if len(arrivals) < 2:
            return None
        rate = (len(arrivals) - 1) / max(arrivals[-1][0] - arrivals[0][0], 1e-3)
        if self._fault or scan is None or not self._scans:
            return ScanStats(rate, fault=self._fault or "waiting for odometry: check odom", like=like)
        step, half = scan.angle_increment, 0.5 * self._model.field_of_view
        directions = np.linspace(-half, half, 720)
        spanned = (directions - scan.angle_min + 0.5 * step) % math.tau <= step * len(scan.ranges)
        own = [angles for _, _, angles in self._scans if len(angles)]
        return ScanStats(
            rate=rate,
            age=median(arrived - stamp for arrived, stamp in arrivals),
            field_of_view=2.0 * half * float(spanned.mean()),
            spacing=step,
            invalid=median(share for _, share, _ in self._scans),
            position=self._position,
            body=_sectors(np.concatenate(own), step) if 2 * len(own) > len(self._scans) else (),
            like=like,
        )


def _sectors(angles: Array, step: float) -> tuple[tuple[float, float], ...]:
    """Return sectors that cover some angles with half a beam to spare, rounded outwards to 0.01 rad."""
    angles = np.unique(angles)
    groups = np.split(angles, np.flatnonzero(np.diff(angles) > 3.5 * step) + 1)
    return tuple(
        (math.floor(100.0 * (each[0] - 0.5 * step)) / 100.0, math.ceil(100.0 * (each[-1] + 0.5 * step)) / 100.0)
        for each in groups
    )


class _Fix(msgspec.Struct, frozen=True, gc=False):
    arrived: float  # s
    stamp: float  # s; 0: not stamped
    place: tuple[float, float, float]


class OdometryMeter:
    """Measures the rate, age and jumps of odometry, for a vehicle with a maximum `speed` in m/s."""

    def __init__(self, speed: float) -> None:
        self._speed = speed
        self._fixes: deque[_Fix] = deque(maxlen=_SAMPLES)

    def take(self, arrived: float, stamp: float, place: Sequence[float]) -> None:
        """Add a message. Both times are in s on the same clock, and the position is in m in the driver's frame."""
        x, y, z = place
        self._fixes.append(_Fix(arrived, stamp, (x, y, z)))

    def measured(self, now: float) -> OdometryStats | None:
        """Return the statistics of the window, or None if it holds fewer than two messages."""
        while self._fixes and self._fixes[0].arrived < now - WINDOW_S:
            self._fixes.popleft()
        fixes = list(self._fixes)
        if len(fixes) < 2:
            return None
        length = fixes[-1].arrived - fixes[0].arrived
        ages = [fix.arrived - fix.stamp for fix in fixes if fix.stamp > 0.0]
        steps = [
            math.dist(fix.place, before.place) - self._speed * max(_between(before, fix), 0.0)
            for before, fix in pairwise(fixes)
        ]
        return OdometryStats(
            rate=(len(fixes) - 1) / max(length, 1e-3),
            age=median(ages) if ages else None,
            jump=min(max([0.0, *steps]), FARTHEST),  # JSON has no infinity
        )


def _between(before: _Fix, fix: _Fix) -> float:
    """Return the time between two measurements, s."""
    return fix.stamp - before.stamp if before.stamp > 0.0 else fix.arrived - before.arrived


class RadioMeter:
    """Measures packet loss and latency per sender, from the sequence numbers and ticks of its frames.

    `own` is this robot's index, `names` the roster and `rate` the tick rate in Hz. If the senders are `staggered`,
    their delay within the tick counts towards a state's age, but not towards latency, which gives the clock offsets.
    """

    def __init__(self, own: int, names: Sequence[str], rate: int, staggered: bool = False) -> None:
        self._own, self._names, self._rate, self._staggered = own, names, rate, staggered
        # arrival, sequence, start of the sender's tick, latency
        self._received: list[deque[tuple[float, int, float, float]]] = [deque(maxlen=_SAMPLES) for _ in names]

    def grow(self, names: Sequence[str]) -> None:
        """Adopt a roster that may have grown at its end."""
        self._received += [deque(maxlen=_SAMPLES) for _ in names[len(self._names) :]]
        self._names = names

    def take(self, data: bytes, arrived: float) -> None:
        """Add a received packet with its Unix arrival time in s. Anything that is not a frame is ignored."""
        try:
            frame = decode(inside(data))
        except FrameError:
            return
        if frame.sender != self._own and frame.sender < len(self._names):
            sent = (frame.tick - 1) / self._rate  # a frame holds the sender's state at the end of the period
            delay = phase(frame.sender, frame.tick - 1) / self._rate if self._staggered else 0.0
            self._received[frame.sender].append((arrived, frame.sequence, sent, arrived - sent - delay))

    def measured(self, now: float, believed: Collection[int]) -> dict[str, LinkStats]:
        """Return the statistics of each robot received within the window that ends at Unix time `now`, in s.

        `believed` holds the indices of the robots whose state updates were accepted.
        """
        found = {}
        for robot, received in enumerate(self._received):
            while received and received[0][0] < now - WINDOW_S:
                received.popleft()
            if not received:
                continue
            arrivals, numbers, sent, latencies = zip(*received, strict=True)
            ages = [later - sent_at for later, sent_at in zip((*arrivals[1:], now), sent, strict=True)]
            distinct = len(set(numbers))
            found[self._names[robot]] = LinkStats(
                frames=distinct,
                lost=max(max(numbers) - min(numbers) + 1 - distinct, 0),
                late=round(min(latencies), 4),
                oldest=round(max(ages), 3),
                believed=robot in believed,
            )
        return found
