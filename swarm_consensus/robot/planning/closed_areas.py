"""The areas that are closed to a robot for a while, as walls for its path planner."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.clearances import parking_clearance
from swarm_consensus.safety.obstacles import Prism, convex_pieces
from swarm_consensus.utilities.arrays import Array

TOLERANCE: Final = 0.05  # m by which paths keep wider than the safety filter, and by which a goal may lie nearer


class ClosedAreas:
    """The parking areas while they are closed, and one further region, for paths with a `clearance`, m, from walls.

    Attributes
    ----------
    parking
        The parking areas as walls; none while they are open.
    """

    def __init__(self, config: AgentConfig, clearance: float) -> None:
        self._config = config
        self._clearance = clearance
        self._parking_areas = [shapely.Polygon(area.polygon) for area in config.parking]
        self._parking_clearance = 0.0  # m, from those; 0 while they are open
        self.parking: tuple[Prism, ...] = ()
        self._region: shapely.Geometry = shapely.Polygon()  # where the setpoint may not be
        self._region_walls: tuple[Prism, ...] = ()
        self._region_name = ""

    def follow_site(self) -> None:
        """Take over the parking areas of the configuration. They are open until `set_parking` closes them."""
        self._parking_areas = [shapely.Polygon(area.polygon) for area in self._config.parking]
        self._parking_clearance = 0.0
        self.parking = ()

    @property
    def has_parking(self) -> bool:
        return bool(self._parking_areas)

    @property
    def walls(self) -> tuple[Prism, ...]:
        """All closed areas as walls."""
        return (*self.parking, *self._region_walls)

    def set_parking(self, is_closed: bool) -> bool:
        """Close or open the parking areas, and return whether that is a change."""
        clearance = parking_clearance(self._config) if is_closed else 0.0
        if clearance == self._parking_clearance:
            return False
        self._parking_clearance = clearance
        margin = clearance - self._clearance + TOLERANCE
        closed = self._parking_areas if is_closed else []
        self.parking = tuple([_column(area.buffer(margin, quad_segs=4).exterior) for area in closed])
        return True

    def set_region(self, region: shapely.Geometry, clearance: float, name: str) -> bool:
        """Replace the closed region, to which paths keep a clearance, m. Return whether the walls may have changed."""
        if region.is_empty and not self._region_walls:
            return False
        self._region = region.buffer(clearance - TOLERANCE, quad_segs=4)
        self._region_name = name
        wall = self.as_wall(region, clearance + TOLERANCE)
        self._region_walls = () if wall.is_empty else _columns(wall)
        return True

    def as_wall(self, region: shapely.Geometry, clearance: float) -> shapely.Geometry:
        """Return the wall that keeps paths at a clearance, m, from a region."""
        return region.buffer(max(clearance - self._clearance, 0.0), join_style="mitre", mitre_limit=1.2)

    def name_at(self, x: float, y: float) -> str:
        """Name the closed area that keeps the robot from a point, m; '' if none does."""
        if self._region_walls and shapely.intersects_xy(self._region, x, y):
            return self._region_name
        if self.parking:
            point = shapely.Point(x, y)
            for number, area in enumerate(self._parking_areas):
                if area.distance(point) < self._parking_clearance - TOLERANCE:
                    return f"parking area {number + 1}"
        return ""


def fence_as_walls(config: AgentConfig, fence: Array) -> tuple[Array, tuple[Prism, ...]]:
    """Return a fence and walls that together bound the same area as an ordered `fence`, (m, 2) m.

    On a site with walls, these are the world's fence and what the order closes of it, so that the map is reused.
    """
    if not config.obstacles or np.array_equal(fence, config.fence):  # without walls a new map is cheap
        return fence, ()
    outside = shapely.Polygon(config.fence).difference(shapely.Polygon(fence))
    return config.fence, _columns(outside)


def _columns(region: shapely.Geometry) -> tuple[Prism, ...]:
    return tuple([_column(piece) for piece in convex_pieces(region)])


def _column(outline: shapely.Geometry) -> Prism:
    """Return a wall that closes an outline without holes at all altitudes."""
    return Prism(shapely.get_coordinates(outline)[:-1], math.inf)
