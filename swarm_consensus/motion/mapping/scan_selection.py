"""Selects the scans that are worth mapping.

A scan that shows only known walls and teammates adds nothing but free space, which path planning does not need.
"""

from __future__ import annotations

import math
from itertools import product
from typing import Final

import numpy as np

from swarm_consensus.motion.mapping.observations import RANGE, free_range, off_robots
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import SIDE
from swarm_consensus.safety.sensing.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array

_EVERY: Final = 1.8  # s; a far wall is mapped only if its returns are at most 2 s apart
_STRIDE: Final = 0.5  # share of the range of free space that a scanner may move, so that the map has no holes
_LINGERS: Final = 0.5  # s after a disagreement, in which the cells that a passer-by has left are cleared


class ScanSelection:
    """Selects among the scans of one scanner: all that disagree with the map, and a few of the others."""

    def __init__(self, site: SiteMap, model: ScannerModel) -> None:
        self._site = site
        self._error = model.error
        self._stride = _STRIDE * free_range(model)  # m
        self._disagreed = -math.inf  # s
        self._time = -math.inf  # s, of the last selected scan
        self._place = (0.0, 0.0, 0.0)  # m, of the same

    def selects(self, scan: Scan, robots: Array) -> bool:
        """Return whether to map a cleaned scan. `robots` are as in `off_robots`."""
        if self._shows_obstacle(scan, robots) or self._passes_obstacle(scan):
            self._disagreed = scan.time
        is_due = abs(scan.time - self._time) >= _EVERY or math.dist(scan.position, self._place) >= self._stride
        if not is_due and abs(scan.time - self._disagreed) > _LINGERS:
            return False
        self._time, self._place = scan.time, scan.position
        return True

    def _shows_obstacle(self, scan: Scan, robots: Array) -> bool:
        """Return whether a beam ends on neither a known wall nor a robot."""
        points = scan.points().view(complex)[:, 0][scan.ranges <= RANGE]
        return len(off_robots(points[~self._site.static.explains(points)], robots, self._error)) > 0

    def _passes_obstacle(self, scan: Scan) -> bool:
        """Return whether a beam goes through an obstacle that this robot or a teammate has mapped."""
        obstacles, (x, y, _) = self._site.obstacles, scan.position
        if not obstacles:
            return False
        sides = [range(math.floor((at - RANGE) / SIDE), math.floor((at + RANGE) / SIDE) + 1) for at in (x, y)]
        near = [obstacles[key].points for key in product(*sides) if key in obstacles]
        if not near:
            return False
        offsets = np.concatenate(near) - complex(x, y)
        turned = (np.angle(offsets) - scan.heading - scan.angle_min + 0.5 * scan.step) % math.tau
        ranges = np.append(np.minimum(scan.ranges, scan.range_max), math.nan)  # NaN outside the field of view
        return bool((ranges.take((turned / scan.step).astype(np.intp), mode="clip") > np.abs(offsets)).any())
