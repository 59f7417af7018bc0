"""Moving objects that have vanished into a scanner's near zone.

Each stays an obstacle there, until a beam passes through it or the robot has left. This is a precaution: S11 covers
only stationary obstacles. Points in the plane are complex numbers, in m.
"""

from __future__ import annotations

import math
from typing import Final, TypeAlias

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel

_FASTEST: Final = 2.0  # m/s, of something that enters the zone
_GRAIN: Final = 0.03  # m, spacing of the points at which it may be
_Points: TypeAlias = NDArray[np.complex128]


class HiddenObjects:
    def __init__(self, model: ScannerModel) -> None:
        self._error = model.error
        self._moving: _Points = np.zeros(0, dtype=complex)  # the last scan's returns in space that was free before
        self._hidden: _Points = np.zeros(0, dtype=complex)  # where an object may be now
        self._time = -math.inf  # s, of the last scan

    @property
    def exist(self) -> bool:
        return len(self._hidden) > 0

    def clear(self) -> None:
        self._moving = self._moving[:0]
        self._hidden = self._hidden[:0]

    def update(self, scan: Scan, known: shapely.Geometry, least: float) -> None:
        """Give a range to each beam with +inf that meets a hidden object, in place.

        `known` is the space that was free before this scan, and `least` the minimum range, m.
        """
        if least <= _GRAIN:
            return
        here, returns = complex(*scan.position[:2]), scan.points() @ np.array([1.0, 1.0j])
        points = np.unique(np.concatenate((self._hidden, self._entered(scan, least))))
        beams = np.round((np.angle(points - here) - scan.heading - scan.angle_min) % math.tau / scan.step).astype(int)
        is_passed = np.isin(beams, np.flatnonzero(np.isfinite(scan.ranges)))  # a return shows that its beam is free
        is_hidden = (np.abs(points - here) < least) & ~is_passed
        self._hidden = points[is_hidden]
        _block(scan, beams[is_hidden], np.abs(self._hidden - here), least)
        self._moving = returns[self._is_inside(scan, returns, known)]
        self._time = scan.time

    def _entered(self, scan: Scan, least: float) -> _Points:
        """Return the points of the zone's outer half that lie towards a moving return which could have reached it."""
        here = complex(*scan.position[:2])
        offsets = self._moving - here
        offsets = offsets[np.abs(offsets) < least + _FASTEST * (scan.time - self._time)]
        depths = np.arange(least - _GRAIN, 0.5 * least, -_GRAIN)
        points = here + np.outer(np.exp(1j * np.angle(offsets)), depths).ravel()
        return np.asarray(_GRAIN * np.round(points / _GRAIN))

    def _is_inside(self, scan: Scan, returns: _Points, known: shapely.Geometry) -> NDArray[np.bool_]:
        """Return which returns are in the known space, even with an error across their beams."""
        error = self._error + scan.blur * np.nan_to_num(scan.ranges, posinf=0.0)
        across = 1j * np.exp(1j * scan.angles()) * error
        places = returns + np.outer((-1.0, 0.0, 1.0), across)
        return np.asarray(shapely.contains_xy(known, places.real, places.imag).all(axis=0))


def _block(scan: Scan, beams: NDArray[np.int_], distances: NDArray[np.float64], least: float) -> None:
    """End the beams with +inf at points that lie on or beside them. Each point has a beam and a distance, m."""
    aside = math.ceil(_GRAIN / least / scan.step)  # beams on either side that a point covers
    covered = (beams[:, None] + np.arange(-aside, aside + 1)) % round(math.tau / scan.step)
    point, column = np.nonzero(np.isin(covered, np.flatnonzero(scan.ranges == math.inf)))
    np.minimum.at(scan.ranges, covered[point, column], distances[point])
