"""Tells the returns from mapped walls from all others."""

from __future__ import annotations

from functools import partial
from typing import Final

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.sensing.scan import Scan

_AIM: Final = 0.01  # rad, heading error that a return on a wall may have


def _outlines(config: SafetyConfig) -> shapely.Geometry:
    outlines = shapely.MultiLineString([shapely.LinearRing(wall.polygon) for wall in config.walls])
    shapely.prepare(outlines)
    return outlines


class WallReturns:
    def __init__(self, config: SafetyConfig) -> None:
        vehicle = config.vehicle
        self._tolerances = [model.error + vehicle.uncertainty for model in vehicle.scanners]  # m
        self._walls = PerSite(config, partial(_outlines, config))

    @property
    def is_empty(self) -> bool:
        return bool(self._walls().is_empty)

    def among(self, scan: Scan, radius: float) -> NDArray[np.bool_]:
        """Return for each beam whether it ends on a wall of the map within `radius`, m."""
        near, walls = scan.ranges < radius, self._walls()
        found = np.zeros(len(near), dtype=bool)
        if not walls.is_empty:
            tolerances = self._tolerances[scan.scanner] + _AIM * scan.ranges[near]
            found[near] = shapely.dwithin(walls, shapely.points(scan.points()[near]), tolerances)
        return found
