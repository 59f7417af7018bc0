"""Tells from the scans whether a robot that cannot be heard is using a station."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.corridor import ApproachCorridor

_RETURNS: Final = 3  # of one scan, that show a body
_LEAVING_S: Final = 4.0  # after the last such scan, in which that robot gets clear of the entrance
_WALL: Final = 0.1  # m beyond the position error, within which a return is that of a mapped wall


class CorridorLookout:
    def __init__(self, config: AgentConfig, corridor: ApproachCorridor) -> None:
        way_in = shapely.linestrings([corridor.point(-corridor.length), corridor.point(0.0)])
        area = way_in.buffer(config.vehicle.radius, cap_style="flat").union(shapely.get_point(way_in, 0).buffer(0.3))
        walls = np.array([shapely.Polygon(each.polygon) for each in config.obstacles], dtype=object)
        margin = _WALL + config.vehicle.uncertainty
        self._area = area.difference(shapely.union_all(walls[shapely.dwithin(area, walls, margin)]).buffer(margin))
        shapely.prepare(self._area)
        self._leaving = _LEAVING_S * config.rate  # ticks
        self._seen = -math.inf  # tick

    def sees_a_body(self, context: TickContext) -> bool:
        """Call it in each tick in which the answer matters."""
        if any(shapely.contains_xy(self._area, scan.points()).sum() >= _RETURNS for scan in context.scans):
            self._seen = context.tick
        return context.tick - self._seen < self._leaving
