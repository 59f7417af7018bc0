"""Lower bounds on the distance to the next contact, which let most steps skip collision checks."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.scenario import Obstacle
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import is_present, is_temporary, roof_of
from swarm_consensus.utilities.arrays import Array, length

_ROUNDED = 1e-9  # m, allowance for rounding errors in accumulated distances


class Clearance:
    """Gaps between the robots' bounding spheres, and between those spheres and the obstacles."""

    def __init__(self, robots: Sequence[PlacedRobot], obstacles: Sequence[Obstacle]) -> None:
        self.apart = 0.0  # m, combined travel that two robots need before they can touch
        self.from_walls = 0.0  # m, travel that a robot needs before it can touch an obstacle
        self.pairs = np.triu_indices(len(robots), 1)
        self._radius = np.array([robot.model.radius for robot in robots])
        self._reach: Array = self._radius[self.pairs[0]] + self._radius[self.pairs[1]]  # m
        self._heights: Array = np.zeros(0)  # m; -inf for what is not solid or not there
        self.set_obstacles(obstacles)

    def set_obstacles(self, obstacles: Sequence[Obstacle]) -> None:
        """Replace the obstacles; see `World.set_obstacles`. New ones are present until the next `switched`."""
        self._walls = np.array([shapely.Polygon(obstacle.polygon_m) for obstacle in obstacles], dtype=object)
        added = [-np.inf if each.keep_out else roof_of(each) for each in obstacles[len(self._heights) :]]
        self._heights, self.from_walls = np.append(self._heights, added), 0.0
        shapely.prepare(self._walls)
        self._temporary = [(index, obstacle) for index, obstacle in enumerate(obstacles) if is_temporary(obstacle)]

    def switched(self, time: float) -> list[tuple[int, bool]]:
        """Put down and take away the obstacles that are due at a time, s; return each index, and if it is present."""
        changes = []
        for index, obstacle in self._temporary:
            present = is_present(obstacle, time)
            if present != (self._heights[index] > -np.inf):
                self._heights[index], self.from_walls = roof_of(obstacle) if present else -np.inf, 0.0
                changes.append((index, present))
        return changes

    def go(self, distance: float) -> None:
        """Reduce the bounds after a step in which no robot moved farther than the given distance, m."""
        self.apart -= 2.0 * distance
        self.from_walls -= distance

    def between(self, position: Array) -> Array:
        """Measure the gaps between the robots of all `pairs`, (p,) m, at their positions, (n, 3) m."""
        first, second = self.pairs
        gaps = length(position.take(first, axis=0) - position.take(second, axis=0)) - self._reach
        self.apart = float(gaps.min(initial=np.inf)) - _ROUNDED
        return np.asarray(gaps)

    def touches(self, outline: shapely.Polygon, obstacle: int) -> bool:
        return bool(self._walls[obstacle].intersects(outline))

    def to_walls(self, position: Array, counts: NDArray[np.bool_]) -> Array:
        """Measure the robot-obstacle gaps, (n, m) m, and set `from_walls` from the robots in the mask `counts`."""
        points = shapely.points(position[:, :2])
        across = shapely.distance(points[:, None], self._walls[None])
        above = np.maximum(position[:, 2:] - self._heights[None], 0.0)
        gaps = np.hypot(across, above) - self._radius[:, None]
        self.from_walls = float(gaps[counts].min(initial=np.inf))
        return np.asarray(gaps)
