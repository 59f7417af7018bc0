"""Allows for teammates that are wider than they show, because the scan plane cuts them above or below their centre."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Final

import numpy as np

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rules.scans.mapped_walls import WallReturns
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.settings.teammates import VISIBLE, section

_NEGLIGIBLE: Final = 0.001  # m


def shows(config: SafetyConfig, robot: int) -> bool:
    """Return whether this robot's scanner shows another one. That takes two rovers of similar heights.

    A rectangle must see all round, since the other may have parked within the circle in which it turns.
    """
    vehicle, peer = config.vehicle, config.roster[robot]
    is_cut = section(peer.radius, peer.height - vehicle.height) >= VISIBLE * peer.radius
    sees = bool(vehicle.scanners) and (vehicle.footprint is None or vehicle.sees_around)
    return sees and vehicle.dims == 2 and not peer.flies and is_cut


class Overhang:
    """For a rover that relies on its scans alone to avoid teammates that are switched off."""

    def __init__(self, config: SafetyConfig) -> None:
        self._config = config
        self._walls = WallReturns(config)
        self._count = 0  # of the roster, which may grow
        self._distance = 0.0  # m, by which a teammate can reach beyond its returns

    def grown(self, scan: Scan, reach: float) -> Scan:
        """Return a scan in which everything within `reach`, m, is wider by the overhang, except mapped walls."""
        config = self._config
        if self._count != len(config.roster):
            self._count = len(config.roster)
            seen = [peer for robot, peer in enumerate(config.roster) if shows(config, robot)]
            height = config.vehicle.height
            self._distance = max([0.0, *[each.radius - section(each.radius, each.height - height) for each in seen]])
        distance = self._distance
        if distance < _NEGLIGIBLE:
            return scan
        unmapped = np.where(self._walls.among(scan, reach), math.inf, scan.ranges)
        wider = replace(scan, ranges=unmapped, blur=0.0, spare=0.0).widened(distance, reach)
        return replace(scan, ranges=np.minimum(scan.ranges, np.maximum(wider.ranges - distance, _NEGLIGIBLE)))
