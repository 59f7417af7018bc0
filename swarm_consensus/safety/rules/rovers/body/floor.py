"""The floor that a rover in creep mode knows to be free. Points are complex numbers, m.

The outline of S11 does not serve here. It starts from a disc that is not free in a passage, it allows for a return's
error only along its beam, and it forgets the aisle through which a rover with a blind sector must back out.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.rules.scans.view import ScanView
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import ScannerModel

_INTERVAL_S: Final = 0.29  # between two scans of one scanner that extend the floor
_EARLIER: Final = 32  # scans that wait for creep mode, of scanners with a blind sector
_SMOOTH: Final = 0.004  # m, by which an outline is simplified
_CHORD: Final = math.cos(math.pi / 16)  # least share of a buffer's distance, with 8 segments per quadrant
_MOST_CORNERS: Final = 4000
_KEPT: Final = 60.0  # m about the rover, when the floor has more corners


class SeenFloor:
    """Scans count up to `radius` from their scanner, m.

    Attributes
    ----------
    free
        A region without stationary obstacles.
    """

    def __init__(self, models: Sequence[ScannerModel], radius: float) -> None:
        self._models = models
        self._radius = radius
        self._scans: dict[int, Scan] = {}  # the newest of each scanner
        self._added: dict[int, float] = {}  # s, of each scanner's last scan that was used
        self._earlier: deque[Scan] = deque(maxlen=_EARLIER)  # they show the floor beside and behind the rover
        self.error = max(model.error for model in models)  # m
        self._returns: NDArray[np.complex128] | None = None  # a cache
        self.restart(shapely.Polygon())

    @property
    def has_scans(self) -> bool:
        return len(self._scans) == len(self._models)

    def forget(self) -> None:
        self._scans = {}
        self._earlier.clear()
        self._returns = None
        self.restart(shapely.Polygon())

    def restart(self, free: shapely.Geometry) -> None:
        """Begin with a region that is known to be free."""
        self._added = {}
        self._set(free)

    def receive(self, scans: Sequence[Scan]) -> None:
        """Take the `cleaned` scans of this tick."""
        self._scans.update({scan.scanner: scan for scan in scans})
        self._returns = None

    @property
    def returns(self) -> NDArray[np.complex128]:
        """Where the beams of each scanner's newest scan end, (k,). One that is too short ends at its limit."""
        if self._returns is None:
            found = [np.zeros((0, 2))]
            for scan in self._scans.values():
                limited = replace(scan, ranges=np.maximum(scan.ranges, scan.range_min))
                found.append(limited.points()[scan.ranges < self._radius])
            self._returns = np.concatenate(found) @ np.array((1.0, 1.0j))
        return self._returns

    def returns_about(self, own: RobotPlace, radius: float) -> NDArray[np.complex128]:
        """Return the `returns` within a `radius` of a robot's segment, m."""
        tail, along = complex(own.u, own.v), complex(own.x - own.u, own.y - own.v)
        offsets = self.returns - tail
        if along:
            offsets -= along * np.clip((offsets / along).real, 0.0, 1.0)
        return self.returns[np.abs(offsets) < radius]

    def remember(self) -> None:
        """Keep the newest scans for later. Call it instead of `extend` while `free` is not needed."""
        self._earlier.extend([scan for scan in self._due() if self._models[scan.scanner].field_of_view < math.tau])

    def extend(self) -> None:
        """Add the newest scans to `free`, or else one earlier scan."""
        for scan in self._due() or ([self._earlier.pop()] if self._earlier else []):
            newest = self._scans[scan.scanner]
            if newest.time - scan.time <= self._models[scan.scanner].memory:
                self._set(_bounded(self.free.union(self._shown(scan)), *newest.position[:2]))

    def _due(self) -> list[Scan]:
        added = self._added
        due = [scan for key, scan in self._scans.items() if abs(scan.time - added.get(key, -math.inf)) > _INTERVAL_S]
        added.update({scan.scanner: scan.time for scan in due})
        return due

    def contains(self, shape: shapely.Geometry, margin: float, presumed: shapely.Geometry | None = None) -> bool:
        """Return whether all within a `margin` of a shape, m, is free, or in a region that is `presumed` to be."""
        if self.free.contains(shape) and not shapely.dwithin(self._edge, shape, margin):
            return True
        if presumed is None:
            return False
        rest = shape.buffer(margin / _CHORD, quad_segs=8).difference(presumed)
        return bool(rest.is_empty or self.free.contains(rest))

    def _set(self, free: shapely.Geometry) -> None:
        self.free = free
        self._edge = free.boundary
        shapely.prepare([self.free, self._edge])

    def _shown(self, scan: Scan) -> shapely.Geometry:
        """Return the free polygon of an exact scan, less the scanner's error in every direction."""
        model = self._models[scan.scanner]
        scan = scan.widened(_SMOOTH, self._radius) if scan.blur else scan
        view = ScanView(scan, replace(model, error=0.0), self._radius, [], [])
        corners = np.column_stack((list(view.xs), list(view.ys)))
        return _shrunk(shapely.Polygon(corners if len(corners) > 2 else None), model.error)


def _shrunk(region: shapely.Geometry, distance: float) -> shapely.Geometry:
    simple = shapely.make_valid(shapely.simplify(region, _SMOOTH))
    return simple.buffer(-(distance + _SMOOTH) / _CHORD, quad_segs=8)


def _bounded(free: shapely.Geometry, x: float, y: float) -> shapely.Geometry:
    """Return a part of a region about a point that has at most `_MOST_CORNERS`."""
    half = _KEPT
    while shapely.get_num_coordinates(free) > _MOST_CORNERS:
        free, half = free.intersection(shapely.box(x - half, y - half, x + half, y + half)).buffer(0.0), 0.7 * half
    return free
