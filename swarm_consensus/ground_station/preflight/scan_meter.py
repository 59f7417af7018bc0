"""Scanner statistics over a sliding window. The caller supplies all times, in s."""

from __future__ import annotations

import math
from collections import deque
from statistics import median

import numpy as np

from swarm_consensus.ground_station.preflight.meter import MOST_SAMPLES, WINDOW_S
from swarm_consensus.ground_station.preflight.readiness import ScanStats
from swarm_consensus.safety.scan import Scan, ScanError, cleaned, masked_beams
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array


class ScanMeter:
    """Measures a scanner on a body with a `radius`, or a rectangular `footprint`, in m."""

    def __init__(self, model: ScannerModel, radius: float, footprint: tuple[float, float] | None = None) -> None:
        self._footprint = footprint or (math.inf, math.inf)
        self._model, self._radius = model, radius
        self._arrivals: deque[tuple[float, float]] = deque(maxlen=MOST_SAMPLES)  # time of arrival, stamp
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
