"""Lidar ranges for a policy, from the robot's own scans. `policy.ObservationParts` documents their meaning."""

from __future__ import annotations

import math
from collections import deque

import numpy as np

from swarm_consensus.motion.behaviour import Briefing
from swarm_consensus.run.rl.observation import RAY_RANGE
from swarm_consensus.safety.scan import Scan
from swarm_consensus.utilities.arrays import Array

NO_SCANNER = "has no scanner; give its vehicle one, such as scanner: {like: rplidar_a1}, or set beams to 0"
_GAP = 0.05  # rad that no valid beam covers, beyond which these directions are unseen. A beam covers one beam spacing.
_KEPT = 3  # scans of each scanner. Simulated sweeps end at ticks and can overlap, so that two miss the same wedge.


class SectorRanges:
    """The nearest return in each of `count` sectors.

    A rotating scanner sweeps less than a full turn while the robot turns against it. It has swept the missing wedge
    at the end of the preceding scans, which therefore supply those directions.
    """

    def __init__(self, briefing: Briefing, count: int) -> None:
        self._briefing = briefing
        self._count = count
        self._kept: list[deque[Scan]] = [deque(maxlen=_KEPT) for _ in briefing.scanners]  # newest first

    def at(self, now: float) -> Array:
        """Return the ranges, m, by the scans that are fresh at the time `now`, s."""
        site, columns = self._briefing.map, [np.zeros((3, 0))]
        for scan in () if site is None else site.scans.values():
            kept, model = self._kept[scan.scanner], self._briefing.scanners[scan.scanner]
            if not kept or kept[0].time != scan.time:
                kept.appendleft(scan)
            if abs(now - scan.time) > model.timeout:
                continue
            beams = _valid_beams(scan)
            columns.append(beams)
            if model.field_of_view >= math.tau and beams.size:
                fresh = [each for each in list(kept)[1:] if abs(now - _end_time(each)) <= model.timeout]
                columns += [_in_seam(_valid_beams(each), beams) for each in fresh]
        return _nearest(np.hstack(columns), self._count)


def _end_time(scan: Scan) -> float:
    return scan.time + abs(scan.time_increment) * len(scan.ranges)


def _in_seam(older: Array, beams: Array) -> Array:
    """Return those of the `older` beams that lie between the last of `beams` and the first."""
    first, last = beams[0, 0], beams[0, -1]
    return older[:, (older[0] - first) % math.tau > last - first]


def _valid_beams(scan: Scan) -> Array:
    """Return the direction, rad, range, m, and spacing, rad, of each valid beam, (3, k)."""
    ranges = np.minimum(scan.ranges, min(scan.range_max, RAY_RANGE))
    return np.array([scan.angles(), ranges, np.full(len(ranges), scan.step)])[:, ~np.isnan(ranges)]


def _nearest(beams: Array, count: int) -> Array:
    """Return the least range of the `_valid_beams` in each sector, m, or 0 if part of the sector is unseen."""
    if not beams.size:
        return np.zeros(count)
    beams[0] = (beams[0] + math.pi / count) % math.tau  # sector 0 is centred on east
    angles, ranges, steps = beams[:, beams[0].argsort()]
    uncovered = np.diff(angles, append=angles[0] + math.tau) - steps
    is_seen = uncovered <= np.maximum(0.5 * steps, _GAP)
    free = np.where(is_seen, np.minimum(ranges, np.roll(ranges, -1)), 0.0)  # m, from each beam to the next
    edges = np.arange(count) * math.tau / count
    nearest: Array = free[angles.searchsorted(edges) - 1]
    np.minimum.at(nearest, edges.searchsorted(angles, "right") - 1, free)
    return nearest
