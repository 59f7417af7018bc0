"""Tells from the scans whether a robot that cannot be heard is using a station."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext

_RETURNS: Final = 3  # of one scan, that show a body
_LEAVING_S: Final = 4.0  # after the last such scan, in which that robot gets clear of the area


class StationLookout:
    """A robot with a scanner watches an `area`. Its map tells which returns are those of known walls."""

    def __init__(self, robot: RobotContext, area: shapely.Geometry) -> None:
        config = robot.config
        site = robot.planner.map
        assert site is not None
        self._site = site
        self._area = area
        shapely.prepare(self._area)
        self._leaving = _LEAVING_S * config.rate  # ticks
        self._seen = -math.inf  # tick

    def sees_a_body(self, context: TickContext) -> bool:
        """Call it in each tick in which the answer matters."""
        for scan in context.scans:
            points = scan.points()
            inside = points[shapely.contains_xy(self._area, points)] @ np.array((1.0, 1.0j))
            if np.count_nonzero(~self._site.static.explains(inside)) >= _RETURNS:
                self._seen = context.tick
        return context.tick - self._seen < self._leaving
