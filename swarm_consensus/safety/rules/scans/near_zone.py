"""The zone within a scanner's minimum range, where that reaches beyond the robot's clearance.

Many drivers publish +inf for an obstacle that is too near. Such a beam therefore counts only if its part within the
zone is already known to be free. That knowledge has three sources: the newest free space, an earlier one, and the
*presumption* that the zone is free where the robot starts (A9). The zone is not presumed free where the robot may have
come to rest with something near it.

Points in the plane are complex numbers, in m.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.rules.scans.hidden_objects import HiddenObjects
from swarm_consensus.safety.rules.scans.sectors import Sectors
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel

_STRIDE: Final = 0.1  # m, within which a scanner counts as being at the same place
_NOWHERE: Final = complex(math.inf)
_NOTHING: Final = shapely.Polygon()


class NearZone:
    """What is known to be free about one scanner.

    The robot comes to rest within `travel` of the place of a scan, even if its node fails. `radius` is its body's; m.

    Attributes
    ----------
    horizon
        The distance up to which the free space must be traced, m; 0 if the zone lies within the clearance.
    is_clear
        The zone is free wherever the robot may come to rest before its next scan.
    unknown
        The radius of a zone that was not presumed free and that some beams still leave open, m; otherwise 0.
    """

    def __init__(self, model: ScannerModel, travel: float, radius: float) -> None:
        self._model = model
        self._travel = travel
        self._body = radius
        self._hidden = HiddenObjects(model)
        self._presumed = _NOTHING  # the zone at the start
        self._started_at = _NOWHERE
        self._earlier = _NOTHING  # a free space from one stride ago
        self._earlier_at = _NOWHERE
        self._may_presume = True  # the last scan had nothing in the zone or near it
        self._is_reset = True
        self.horizon = 0.0
        self.is_clear = True
        self.unknown = 0.0

    def reset(self) -> None:
        """Forget all earlier scans."""
        self._is_reset = True

    def presume(self, is_free: bool) -> None:
        """Say whether the zone is free at the place of the next scan."""
        self._may_presume = is_free
        self._started_at = _NOWHERE
        self.reset()

    def doubtful(self, scan: Scan, seen: Sectors | None, clearance: float) -> list[bool]:
        """Return for each beam of a `cleaned` scan whether its +inf may mean "too near"; empty if none can.

        `seen` is the free space before this scan, or None if none is known. A beam with +inf that meets a hidden object
        gets its range, in place.
        """
        least = max(self._model.min_range, scan.range_min)
        radius = least + math.hypot(*self._model.position)  # of the zone about the body's centre
        here = complex(*scan.position[:2])
        is_wide = radius > clearance
        if is_wide:
            self.horizon = radius + self._travel + _STRIDE
            if self._is_reset:
                self._start(here, radius)
        elif self._is_covered(here, least, radius, seen, clearance):
            return []
        known = self._known_space(here, seen)
        self._hidden.update(scan, known, least)
        doubtful = _uncovered(scan, self._open_beams(scan, least), known, least)
        if is_wide:
            self._review(scan, known, least, bool(doubtful.any()))
        return [bool(each) for each in doubtful]

    def _start(self, here: complex, radius: float) -> None:
        """Begin without scans. At a new place, the presumption replaces the one of the last place."""
        self._is_reset = False
        self._earlier = _NOTHING
        self._earlier_at = _NOWHERE
        if abs(here - self._started_at) > _STRIDE:
            self._started_at = here
            self._presumed = _disc(here, radius + _STRIDE) if self._may_presume else _NOTHING
            self.unknown = 0.0 if self._may_presume else radius + _STRIDE

    def _is_covered(self, here: complex, least: float, radius: float, seen: Sectors | None, clearance: float) -> bool:
        """Return whether a small zone is empty and within the clearance. A tracking error can take it beyond."""
        if radius <= self._body or seen is None:
            return True
        self._presumed = _NOTHING
        self._earlier = _NOTHING
        if self._hidden.exist or least + abs(here - complex(seen.x, seen.y)) > clearance:
            return False
        self._hidden.clear()
        return True

    def _known_space(self, here: complex, seen: Sectors | None) -> shapely.Geometry:
        """Return all that is known to be free. Each scan loses a beam at the edge of a shadow, so keep an older one."""
        newest = _NOTHING if seen is None else _polygon(seen)
        known = shapely.union_all([self._presumed, self._earlier, newest])
        shapely.prepare(known)
        if abs(here - self._earlier_at) > _STRIDE:
            self._earlier = newest
            self._earlier_at = here
        return known

    def _open_beams(self, scan: Scan, least: float) -> NDArray[np.bool_]:
        """Return the beams that may have passed something within the minimum range: those with +inf, and their blur."""
        is_beyond: NDArray[np.bool_] = scan.ranges >= least
        if 2.0 * scan.blur * least > self._model.thinnest:  # the sweep may have left out an obstacle, in any direction
            return is_beyond
        is_open: NDArray[np.bool_] = scan.ranges == math.inf
        for _ in range(round(scan.blur / scan.step)):
            is_open |= (np.roll(is_open, 1) | np.roll(is_open, -1)) & is_beyond
        return is_open

    def _review(self, scan: Scan, known: shapely.Geometry, least: float, has_doubts: bool) -> None:
        """Note what this scan says about a start at this place, or where the robot comes to rest."""
        here = complex(*scan.position[:2])
        self._may_presume = not (has_doubts or (scan.ranges < least + self._travel).any())
        sees_around = self._model.field_of_view >= math.tau and not self._model.mask
        self.is_clear = self._may_presume and (sees_around or known.covers(_disc(here, least + self._travel)))
        if not has_doubts or abs(here - self._started_at) > self.unknown:
            self.unknown = 0.0


def _uncovered(scan: Scan, is_open: NDArray[np.bool_], known: shapely.Geometry, least: float) -> NDArray[np.bool_]:
    """Return which of the open beams leave the known space within the minimum range."""
    beams = np.flatnonzero(is_open)
    origins = complex(*scan.position[:2]) + complex(*scan.velocity) * scan.time_increment * beams
    ends = np.column_stack((origins, origins + least * np.exp(1j * scan.angles()[beams])))
    uncovered = np.zeros(len(is_open), dtype=bool)
    uncovered[beams] = ~shapely.covers(known, shapely.linestrings(np.dstack((ends.real, ends.imag))))
    return uncovered


def _disc(centre: complex, radius: float) -> shapely.Polygon:
    return shapely.Point(centre.real, centre.imag).buffer(radius)


def _polygon(sectors: Sectors) -> shapely.Polygon:
    """Return a polygon within the sectors, with a corner on each ray."""
    free = np.array(list(sectors.free))
    lengths = np.maximum(np.minimum(free, np.roll(free, 1)), 1e-3)
    rays = np.column_stack((list(sectors.east), list(sectors.north)))
    return shapely.Polygon((sectors.x, sectors.y) + lengths[:, None] * rays)
