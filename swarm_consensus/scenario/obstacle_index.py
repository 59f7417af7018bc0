"""A spatial index of a scenario's obstacles, so that checks do not compare every position with every obstacle."""

from __future__ import annotations

from collections.abc import Iterator

import shapely

from swarm_consensus.scenario import Obstacle, Scenario
from swarm_consensus.scenario.partly import sure


class ObstacleIndex:
    """The obstacles of a scenario, which may be partly read: those with an invalid polygon are left out."""

    def __init__(self, scenario: Scenario) -> None:
        self._obstacles = [*sure(lambda: scenario.obstacles)]
        self._tree = shapely.STRtree([next(sure(_shape, obstacle), None) for obstacle in self._obstacles])

    def near(self, x: float, y: float, distance: float) -> list[tuple[int, Obstacle]]:
        """Return the obstacles within a distance of a point, m, each with its index, in the order of the file."""
        found = self._tree.query(shapely.Point(x, y), predicate="dwithin", distance=distance)
        return [(index, self._obstacles[index]) for index in sorted(found.tolist())]


def _shape(obstacle: Obstacle) -> Iterator[shapely.Polygon]:
    yield shapely.Polygon(obstacle.polygon_m)
