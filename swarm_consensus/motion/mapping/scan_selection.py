"""Selects what is worth mapping in a scan.

A scan that shows only known walls and teammates adds nothing but free space, which path planning does not need.
"""

from __future__ import annotations

import math
from itertools import product
from typing import Final

import numpy as np

from swarm_consensus.motion.mapping.observations import RANGE, free_range, off_robots, returns_of
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import CELL, OCCUPIED, SIDE, Points
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array

_EXAMINED: Final = 0.19  # s between the scans that are compared with the map, while they agree
_EVERY: Final = 1.7  # s between those that are mapped; a far wall needs returns that are at most 2 s apart
_STRIDE: Final = 0.5  # share of the range of free space that a scanner may move, so that the map has no holes
_LINGERS: Final = 0.5  # s after a change, in which the cells that a passer-by has left are cleared
_SIDES: Final = np.array([[-1.0], [0.0], [1.0]])  # of an obstacle, in multiples of the scanner's error


class ScanSelection:
    """Maps the scans of one scanner that disagree with the map, and a few of the others."""

    def __init__(self, site: SiteMap, model: ScannerModel) -> None:
        self._site = site
        self._model = model
        self._free_range = free_range(model)  # m
        self._agreed = -math.inf  # s, of the last scan that was examined, if it agreed with the map
        self._changed = -math.inf  # s, of the last scan that may have changed the free space
        self._time = -math.inf  # s, of the last scan that was mapped in full
        self._place = (0.0, 0.0, 0.0)  # m, of the same

    def is_due(self, scan: Scan) -> bool:
        """Return whether to `add` a scan."""
        return self._site.own.is_due(scan) and abs(scan.time - self._agreed) >= _EXAMINED

    def add(self, scan: Scan, robots: Array) -> None:
        """Map what is new in a cleaned scan. `robots` are as in `off_robots`."""
        site, model = self._site, self._model
        if site.needs_free_space:
            site.own.add(scan, model, robots)
            return
        points = returns_of(scan)
        points = off_robots(points[~site.static.explains(points)], robots, model.error)
        is_near = len(points) > 0 and abs(points[-1] - complex(*scan.position[:2])) <= self._free_range
        if is_near or self._passes_obstacle(scan):
            self._changed = scan.time
        is_changing = abs(scan.time - self._changed) <= _LINGERS
        self._agreed = -math.inf if is_changing or len(points) else scan.time
        has_moved = math.dist(scan.position, self._place) >= _STRIDE * self._free_range
        if is_changing or has_moved or abs(scan.time - self._time) >= _EVERY:
            self._time, self._place = scan.time, scan.position
            site.own.add(scan, model, robots)
        else:
            site.own.add_returns(points, scan, model)

    def _passes_obstacle(self, scan: Scan) -> bool:
        """Return whether the beams go through a mapped obstacle, so that the scan may remove it."""
        obstacles, (x, y, _) = self._site.obstacles, scan.position
        if not obstacles:
            return False
        sides = [range(math.floor((at - RANGE) / SIDE), math.floor((at + RANGE) / SIDE) + 1) for at in (x, y)]
        near = [obstacles[key].points for key in product(*sides) if key in obstacles]
        if not near:
            return False
        points = np.concatenate(near)
        offsets, error = points - complex(x, y), self._model.error
        distances = np.abs(offsets)
        angles = np.angle(offsets) + _SIDES * (error / np.maximum(distances, error))
        beams = ((angles - scan.heading - scan.angle_min + 0.5 * scan.step) % math.tau / scan.step).astype(np.intp)
        ranges = np.append(np.minimum(scan.ranges, scan.range_max), math.nan).take(beams, mode="clip")
        is_passed = np.fmin.reduce(ranges) > distances + error  # NaN: invalid, or outside the field of view
        if not is_passed.any():
            return False
        return bool(distances[is_passed].min() <= self._free_range or self._has_mapped(points[is_passed]))

    def _has_mapped(self, points: Points) -> bool:
        """Return whether one of the points is this robot's own obstacle. Only free space removes a teammate's."""
        i, j = np.floor(np.array((points.real, points.imag)) / CELL).astype(np.intp)
        west, south = int(i.min()), int(j.min())
        cells = self._site.own.window(west, south, int(i.max()) - west + 1, int(j.max()) - south + 1)
        return bool((cells[i - west, j - south] == OCCUPIED).any())
