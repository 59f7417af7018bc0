"""Selects the wall pieces that a physics engine needs. PyBullet's time per step grows with every body, even at rest."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
import shapely

from swarm_consensus.safety.obstacles import Prism, decomposed
from swarm_consensus.scenario import Obstacle

FEW = 300  # pieces of a map that is built at once
_STRIDE = 0.5  # m that a robot moves between two searches


class NearbyWalls:
    """Hands out each convex piece of the solid obstacles once, before a robot can touch it. `radii` are in m."""

    def __init__(self, obstacles: Sequence[Obstacle], radii: Sequence[float]) -> None:
        prisms = [Prism(np.array(obstacle.polygon_m), obstacle.height_m) for obstacle in obstacles]
        self._map = decomposed(prisms, np.zeros((0, 2)))
        self._left = {piece for piece, source in enumerate(self._map.sources) if not obstacles[source].keep_out}
        self._is_small = len(self._left) <= FEW
        self._radii = radii
        self._searched = [(math.inf, math.inf)] * len(radii)  # m, where each robot was at its last search

    def reached(self, states: Sequence[Sequence[float]]) -> list[tuple[int, shapely.Polygon]]:
        """Return the new pieces near the robots, each with its obstacle's index. A state begins with x and y, m."""
        if self._is_small or not self._left:
            return self.rest()
        found: set[int] = set()
        for robot, state in enumerate(states):
            place = state[0], state[1]
            if math.dist(place, self._searched[robot]) > _STRIDE:
                self._searched[robot] = place
                within = self._radii[robot] + 2.0 * _STRIDE  # the second stride is for the next step
                found.update(self._map.tree.query(shapely.Point(place), predicate="dwithin", distance=within).tolist())
        return self._taken(found & self._left)

    def rest(self) -> list[tuple[int, shapely.Polygon]]:
        """Return all pieces that were not handed out yet, as for a picture."""
        return self._taken(self._left)

    def _taken(self, pieces: set[int]) -> list[tuple[int, shapely.Polygon]]:
        found = [(self._map.sources[piece], self._map.pieces[piece]) for piece in sorted(pieces)]
        self._left -= pieces
        return found
