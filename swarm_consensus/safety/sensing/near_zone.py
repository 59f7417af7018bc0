"""The zone within a scanner's minimum range, where that reaches beyond the robot's clearance.

Many drivers publish +inf for an obstacle that is too near. So such a beam counts only if its part within the minimum
range is already known to be free: from earlier scans, or because the robot started there (A9).
"""

from __future__ import annotations

import math

import numpy as np
import shapely

from swarm_consensus.safety.sensing.scan import Scan
from swarm_consensus.safety.sensing.sectors import Sectors
from swarm_consensus.safety.vehicle import ScannerModel

_STRIDE = 0.1  # m, within which a scanner counts as being at the same place


class NearZone:
    """What is known to be free about one scanner. `travel` bounds its motion between two scans, m."""

    def __init__(self, model: ScannerModel, travel: float) -> None:
        self._model, self._travel = model, travel
        self.horizon = 0.0  # m, up to which the free space must be traced; 0 if the zone lies within the clearance
        self._start = self._kept = shapely.Polygon()  # the zone at the start, and an earlier free space
        self._started_at = self._kept_at = complex(math.inf)  # m, where the scanner was then
        self._was_clear = True  # nothing was in the zone or about to enter it
        self.is_reset = True  # the robot has discarded its scans since the last one

    def doubtful(self, scan: Scan, seen: Sectors | None, clearance: float) -> list[bool]:
        """Return for each beam of a `cleaned` scan whether its +inf may mean "too near"; empty if none can.

        `seen` is the free space before this scan, or None if none is known.
        """
        least = max(self._model.min_range, scan.range_min)
        reach = least + math.hypot(*self._model.position)
        if reach <= clearance:
            return []
        here = complex(*scan.position[:2])
        self.horizon = reach + self._travel + _STRIDE
        if self.is_reset:
            self._restart(here, reach)
        latest = shapely.Polygon() if seen is None else _polygon(seen)
        known = shapely.union_all([self._start, self._kept, latest])
        if abs(here - self._kept_at) > _STRIDE:  # each scan loses a beam at the edge of a shadow, even at rest
            self._kept, self._kept_at = latest, here
        doubtful = scan.ranges == math.inf
        beams = np.flatnonzero(doubtful)
        origins = here + complex(*scan.velocity) * scan.time_increment * beams
        ends = np.column_stack((origins, origins + least * np.exp(1j * scan.angles()[beams])))
        shapely.prepare(known)
        doubtful[beams] = ~shapely.covers(known, shapely.linestrings(np.dstack((ends.real, ends.imag))))
        self._was_clear = not (doubtful | (scan.ranges < least + self._travel)).any()
        return [bool(each) for each in doubtful]

    def _restart(self, here: complex, reach: float) -> None:
        """Assume that the zone is free, unless the robot has come to this place with something near it."""
        self._kept, self._kept_at, self.is_reset = shapely.Polygon(), complex(math.inf), False
        if abs(here - self._started_at) > _STRIDE:
            self._start = shapely.Point(here.real, here.imag).buffer((reach + _STRIDE) * self._was_clear)
            self._started_at = here


def _polygon(sectors: Sectors) -> shapely.Polygon:
    free = np.array(list(sectors.free))
    rays = np.column_stack((list(sectors.east), list(sectors.north)))
    return shapely.Polygon(
        (sectors.x, sectors.y) + np.maximum(np.minimum(free, np.roll(free, 1)), 1e-3)[:, None] * rays
    )
