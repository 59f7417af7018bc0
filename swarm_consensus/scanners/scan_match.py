"""Compares a scan with the known walls, to test the pose that has placed it."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.odometry_checks import position_error
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.scan import Scan

CONTRADICTED: Final = 0.2  # share of the beams that reach a known wall; a few may pass through glass or an open door
_FEWEST: Final = 0.04  # share of a full turn that these beams must cover
_HEADING: Final = 0.05  # rad, heading error of a working localiser
_MAP: Final = 0.05  # m, error of the map
_FARTHEST: Final = 8.0  # m; beyond it, dark walls give no return
_BEAMS: Final = 120  # at most this many of a scan are tested


class ScanMatch:
    def __init__(self, config: AgentConfig) -> None:
        self._config = config
        self._error = position_error(config.vehicle)  # m
        self._walls = PerSite(config, lambda: shapely.STRtree([shapely.Polygon(e.polygon) for e in config.walls]))

    def confirms(self, scan: Scan) -> bool:
        """Return whether most returns of a scan lie on known walls, and hardly a beam passes through one."""
        reached, passed = self.crossings(scan)
        returns = int((scan.ranges[:: _stride(scan)] < min(scan.range_max, _FARTHEST)).sum())
        is_seen = is_evidence(reached - passed, scan) and 2 * (reached - passed) > returns
        return is_seen and passed < 0.5 * CONTRADICTED * reached

    def crossings(self, scan: Scan) -> tuple[int, int]:
        """Return how many of the tested beams reach a known wall, and how many of these certainly pass through it."""
        vehicle, stride = self._config.vehicle, _stride(scan)
        ranges, angles = scan.ranges[::stride], scan.angles()[::stride]
        is_valid = ~np.isnan(ranges)
        ranges, angles = np.minimum(ranges[is_valid], min(scan.range_max, _FARTHEST)), angles[is_valid]
        error = self._error + vehicle.scanners[scan.scanner].error + _MAP
        height = scan.position[2] + vehicle.headroom if vehicle.dims == 3 else vehicle.height
        origin, ahead = complex(scan.position[0], scan.position[1]), np.exp(1j * angles)
        passes = ranges > error
        for side in (-1.0, -0.5, 0.0, 0.5, 1.0):  # all rays that the errors of the pose could make of the beam
            start = origin + 1j * side * error * ahead
            passes &= self._hit(start, start + (ranges - error) * ahead * np.exp(1j * side * _HEADING), height)
        reaches = self._hit(np.full(len(ranges), origin), origin + (ranges + error) * ahead, height)
        # many drivers report a wall within the minimum range as no return, as they do at a station
        near = vehicle.scanners[scan.scanner].min_range + error
        is_seen = ~self._hit(np.full(len(ranges), origin), origin + near * ahead, height)
        return int((reaches & is_seen).sum()), int((passes & is_seen).sum())

    def _hit(self, starts: NDArray[np.complex128], ends: NDArray[np.complex128], height: float) -> NDArray[np.bool_]:
        """Return which segments, between complex points in m, meet a known wall that is higher than `height`, m."""
        points = np.stack((starts, ends), axis=1)
        lines, walls = self._walls().query(shapely.linestrings(points.real, points.imag), predicate="intersects")
        hit = np.zeros(len(starts), dtype=bool)
        hit[lines[[self._config.walls[wall].height > height for wall in walls.tolist()]]] = True
        return hit


def is_evidence(beams: int, scan: Scan) -> bool:
    """Return whether so many of the tested beams cover a wide enough angle."""
    return beams * _stride(scan) * scan.step >= _FEWEST * math.tau


def _stride(scan: Scan) -> int:
    return math.ceil(len(scan.ranges) / _BEAMS)
