"""Paths around walls at one altitude."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

import numpy as np

from swarm_consensus.motion.planning.kept_corner import WaypointCache
from swarm_consensus.motion.planning.robot_planners import RobotPlanners
from swarm_consensus.safety.obstacles import Prism, blocking_walls
from swarm_consensus.utilities.arrays import Array

NOBODY: Final = np.zeros((0, 3))


class PlanningSpace(NamedTuple):
    """Where one robot plans its paths."""

    altitude: float  # m, of its goals; 0 for a ground robot
    ceiling: float  # m, up to which it may climb; 0 for a ground robot
    walls: tuple[Prism, ...]  # of the site
    closed: tuple[Prism, ...]  # walls that were added during the run, which is cheaper than building a new map
    fence: Array  # (m, 2) m
    clearance: float  # m, from the setpoint to walls and the fence
    planners: RobotPlanners


def outlines_at(walls: Sequence[Prism], altitude: float, clearance: float) -> list[Array]:
    """Return the corners, (m, 2) m, of each wall that a setpoint at an altitude cannot pass with a clearance, m."""
    return [wall.polygon for wall in blocking_walls(walls, altitude, clearance)]


class LevelPaths:
    """The paths of a setpoint that stays at an `altitude`, m. `lost` are the lost robots as walls."""

    def __init__(self, space: PlanningSpace, altitude: float, lost: Sequence[Prism]) -> None:
        lasting = outlines_at(space.walls, altitude, space.clearance)
        added = outlines_at((*space.closed, *lost), altitude, space.clearance)
        self.altitude = altitude
        self.outlines = [*lasting, *added]
        self.guidance = space.planners.among(lasting, added, space.fence, space.clearance)
        self._cache = WaypointCache(self.guidance)

    def waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        """Return the next waypoint, (d,) m; the goal itself if it is visible or unreachable.

        `followers`, (k, 3) m, are the robots that must keep this one in sight. They matter only to paths over walls.
        """
        return self._cache.waypoint(position, goal)

    def leads(self, position: Array, goal: Array) -> bool:
        """Return whether a path joins two points, (d,) m, outside the obstacles."""
        return self.guidance.leads(position, goal)

    def rise(self, position: Array, other: Array) -> float:
        """Return the climb, m, needed to clear the blocking walls that `other` is above. Positions are (3,) m."""
        return 0.0
