"""A drone's paths among walls: over those that it cannot fly around, and at an altitude that suits its descent.

The drone climbs vertically to the lowest altitude at which a path to the goal exists, crosses, and descends. Where
walls block the radio, it descends only after its linked neighbours have crossed, to keep line of sight to them.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.free_space import parts_of
from swarm_consensus.motion.planning.level_paths import NOBODY, LevelPaths, PlanningSpace
from swarm_consensus.robot.planning.extensions import Manoeuvres
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array

_SPARE: Final = 0.05  # m, minimum height above the clearance for a path over a wall
_EXTRA_HEIGHT: Final = 0.3  # m, extra height if the ceiling allows, for line of sight with data 0.3 s old
_ALTITUDE_TOLERANCE: Final = 0.05  # m, since the climb converges asymptotically


class FlightManoeuvres(Manoeuvres):
    """Lets a drone cross walls, and sets the altitude of the corners of its paths."""

    def paths(self, space: PlanningSpace, lost: Sequence[Prism]) -> LevelPaths:
        return Overflight(space, lost)

    def aim(self, position: Array, corner: Array, goal: Array, is_among_lost: bool) -> Array:
        """Raise a corner to an even descent, and keep it between the floor and the ceiling above the terrain.

        The drone would otherwise spend its speed on a climb that it may not make, and creep around the corner.
        """
        if self.config.vehicle.trails:
            corner = _on_the_descent(position, corner, goal)
        geofence = self.geofence
        if geofence is None or geofence.height_limits is None:
            return corner
        x, y, z = corner.tolist()
        return np.array((x, y, geofence.above_ground(x, y, z)))


def _on_the_descent(position: Array, corner: Array, goal: Array) -> Array:
    """Raise a corner to an even descent along the path, m. A drone sinks slowly, and would otherwise wait there."""
    x, y, z = position.tolist()
    corner_x, corner_y, corner_z = corner.tolist()
    goal_x, goal_y, goal_z = goal.tolist()
    before = math.hypot(corner_x - x, corner_y - y)
    after = math.hypot(goal_x - corner_x, goal_y - corner_y)
    if goal_z < z and after:
        even = z + (goal_z - z) * before / (before + after)
        return np.array((corner_x, corner_y, max(corner_z, even)))
    return corner


def part_of(parts: Sequence[shapely.Polygon], place: Array) -> int:
    """Return the index of the component that contains, or is nearest to, `place`, (d,) m."""
    point = shapely.Point(place[:2])
    return min(range(len(parts)), key=lambda part: parts[part].distance(point), default=-1)


class FlightLevel(LevelPaths):
    """The paths at one altitude, and which points they join."""

    def __init__(self, space: PlanningSpace, altitude: float, lost: Sequence[Prism]) -> None:
        super().__init__(space, altitude, lost)
        heights = [wall.height for wall in (*space.walls, *space.closed, *lost)]
        # m, of the highest wall that this level clears
        self.cleared: float = max([height for height in heights if height + space.clearance <= altitude], default=0.0)
        self._parts: list[shapely.Polygon] | None = None  # found on first use, as is the next
        self._solid: shapely.Geometry | None = None  # the walls that reach this level

    def _components(self) -> list[shapely.Polygon]:
        if self._parts is None:
            self._parts = parts_of(self.guidance.free)
        return self._parts

    @property
    def is_connected(self) -> bool:
        """Whether the free space is in one piece."""
        return len(self._components()) < 2

    def joins(self, start: Array, end: Array) -> bool:
        """Return whether a path joins two points. None starts above a wall, where a robot cannot descend."""
        if self.is_connected:
            return True
        if self._solid is None:
            self._solid = shapely.union_all([shapely.Polygon(outline) for outline in self.outlines])
        if shapely.contains_xy(self._solid, *start[:2]):
            return False
        parts = self._components()
        return part_of(parts, start) == part_of(parts, end)


class Overflight(FlightLevel):
    """The level of the goals, with higher ones up to the ceiling where walls divide it."""

    def __init__(self, space: PlanningSpace, lost: Sequence[Prism] = ()) -> None:
        super().__init__(space, space.altitude, lost)
        self._higher: list[FlightLevel] = []
        highest: FlightLevel = self
        for top in sorted({wall.height + space.clearance + _SPARE for wall in (*space.walls, *space.closed, *lost)}):
            if space.altitude < top <= space.ceiling and not highest.is_connected:
                highest = FlightLevel(space, min(top + _EXTRA_HEIGHT, space.ceiling), lost)
                self._higher.append(highest)

    def waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        """Return the next waypoint, (3,) m: around the walls, straight up, or across a wall.

        `position` and `goal` have shape (3,), m. The robots at `followers`, (k, 3) m, must cross before this one
        descends.
        """
        level = self._crossing_level([position, *followers], goal) if self._higher else None
        if level is None:
            return super().waypoint(position, goal, followers)
        is_climbing = position[2] < level.altitude - _ALTITUDE_TOLERANCE
        ahead = position if is_climbing else level.waypoint(position, goal)
        return np.array([ahead[0], ahead[1], level.altitude])

    def leads(self, position: Array, goal: Array) -> bool:
        """Return whether a path exists at some level between two points, (d,) m, outside the obstacles."""
        return super().leads(position, goal) or any(level.leads(position, goal) for level in self._higher)

    def rise(self, position: Array, other: Array) -> float:
        altitudes = [level.altitude for level in self._higher if other[2] > level.cleared]
        rise = max(altitudes, default=0.0) - float(position[2])
        return rise if rise > _ALTITUDE_TOLERANCE else 0.0

    def _crossing_level(self, places: Sequence[Array], goal: Array) -> FlightLevel | None:
        """Return the lowest level at which all `places` have a path to the goal; None for this one, or if none has."""
        if all(self.joins(place, goal) for place in places):
            return None
        for level in self._higher:
            if all(level.joins(place, goal) for place in places):
                return level
        return None
