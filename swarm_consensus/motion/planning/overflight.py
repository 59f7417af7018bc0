"""Paths over walls, for an aerial robot that has no path around them.

The robot climbs vertically to the lowest altitude at which a path to the goal exists, crosses, and descends. Where
walls block the radio, it descends only after its linked neighbours have crossed, to keep line of sight to them.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.free_space import parts_of
from swarm_consensus.motion.planning.kept_corner import WaypointCache
from swarm_consensus.motion.planning.robot_planners import RobotPlanners
from swarm_consensus.safety.obstacles import Prism, blocking_walls
from swarm_consensus.utilities.arrays import Array

_SPARE: Final = 0.05  # m, minimum height above the clearance for a path over a wall
_EXTRA_HEIGHT: Final = 0.3  # m, extra height if the ceiling allows, for line of sight with data 0.3 s old
NOBODY: Final = np.zeros((0, 3))
_NEARLY: Final = 0.05  # m, altitude tolerance, since the climb converges asymptotically


def part_of(parts: Sequence[shapely.Polygon], place: Array) -> int:
    """Return the index of the component that contains, or is nearest to, `place`, (d,) m."""
    point = shapely.Point(place[:2])
    return min(range(len(parts)), key=lambda part: parts[part].distance(point), default=-1)


class Level:
    """The path planner at one setpoint `altitude`, m.

    `dead` are lost robots as obstacles. They are added incrementally, which is cheaper than building a new map.
    """

    def __init__(
        self,
        altitude: float,
        walls: Sequence[Prism],
        fence: Array,
        clearance: float,
        dead: Sequence[Prism],
        planners: RobotPlanners,
    ) -> None:
        self.altitude = altitude
        lasting, more = ([wall.polygon for wall in blocking_walls(some, altitude, clearance)] for some in (walls, dead))
        walls, blocking = (*walls, *dead), [*lasting, *more]
        self.passed = max([wall.height for wall in walls if wall.height + clearance <= altitude], default=0.0)
        self.guidance = planners.among(lasting, more, fence, clearance)
        self.waypoint = WaypointCache(self.guidance).waypoint
        self._blocking = blocking
        self._parts: list[shapely.Polygon] | None = None  # found on first use, which a ground robot never makes
        self._walls: shapely.Geometry | None = None

    def _components(self) -> list[shapely.Polygon]:
        if self._parts is None:
            self._parts = parts_of(self.guidance.free)
        return self._parts

    @property
    def whole(self) -> bool:
        """Whether the free space is connected."""
        return len(self._components()) < 2

    def joins(self, start: Array, end: Array) -> bool:
        """Return whether a path joins two points. None starts above a wall, where a robot cannot descend."""
        if self.whole:
            return True
        if self._walls is None:
            self._walls = shapely.union_all([shapely.Polygon(polygon) for polygon in self._blocking])
        parts = self._components()
        above = shapely.contains_xy(self._walls, *start[:2])
        return not above and part_of(parts, start) == part_of(parts, end)


class Overflight:
    """Path planning to goals at one `altitude`, m, using higher levels up to `ceiling`, m, where needed.

    A ground robot has a ceiling of 0. The other parameters are as in `Level`. Without `planners`, searches have no
    budget.
    """

    def __init__(
        self,
        altitude: float,
        ceiling: float,
        walls: Sequence[Prism],
        fence: Array,
        clearance: float,
        dead: Sequence[Prism] = (),
        planners: RobotPlanners | None = None,
    ) -> None:
        planners = planners or RobotPlanners(Budget())
        self._levels = [Level(altitude, walls, fence, clearance, dead, planners)]
        for top in sorted({wall.height + clearance + _SPARE for wall in (*walls, *dead)}):
            if altitude < top <= ceiling and not self._levels[-1].whole:
                self._levels.append(Level(min(top + _EXTRA_HEIGHT, ceiling), walls, fence, clearance, dead, planners))

    def waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        """Return the next waypoint, (3,) m: around the walls, straight up, or across a wall.

        `position` and `goal` have shape (3,), m. The robots at `followers`, (k, 3) m, must cross before this one
        descends.
        """
        lowest = self._levels[0]
        level = lowest if len(self._levels) == 1 else self._level([position, *followers], goal)
        if level is lowest:
            return level.waypoint(position, goal)
        ahead = position if position[2] < level.altitude - _NEARLY else level.waypoint(position, goal)
        return np.array([ahead[0], ahead[1], level.altitude])

    def leads(self, position: Array, goal: Array) -> bool:
        """Return whether a path exists at some level between two points, (d,) m, outside the obstacles."""
        return any(level.guidance.leads(position, goal) for level in self._levels)

    def rise(self, position: Array, other: Array) -> float:
        """Return the climb, m, needed to clear the blocking walls that `other` is above. Positions are (3,) m."""
        passed = [level.altitude for level in self._levels[1:] if other[2] > level.passed]
        rise = max(passed, default=0.0) - float(position[2])
        return rise if rise > _NEARLY else 0.0

    def _level(self, places: Sequence[Array], goal: Array) -> Level:
        """Return the lowest level at which all `places` have a path to the goal, or else the lowest level."""
        fit = (level for level in self._levels if all(level.joins(place, goal) for place in places))
        return next(fit, self._levels[0])
