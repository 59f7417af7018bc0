"""A stand-in for a user's navigation program: a grid planner and a pure-pursuit follower.

Both ignore other robots and import nothing from swarm_consensus. Positions are in m in the world frame.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
import shapely
from numpy.typing import ArrayLike, NDArray
from scipy.ndimage import uniform_filter1d
from scipy.sparse import csr_array
from scipy.sparse.csgraph import dijkstra

STEP = 0.05  # m between the poses of a path
_SEARCHED = 3.0  # m of path in which the follower looks for the nearest pose, so that it does not skip a loop
_ON_THE_SPOT = math.pi / 4.0  # rad, heading error above which it turns without driving
_CELL = 0.1  # m
_INFLATION = 0.5  # m beyond the robot's radius in which a wall raises the cost


class Twist(NamedTuple):
    forward: float = 0.0  # m/s
    left: float = 0.0  # m/s
    yaw_rate: float = 0.0  # rad/s


def path_through(points: ArrayLike) -> NDArray[np.float64]:
    """Return poses `STEP` apart, (k, 2), along straight lines through some points."""
    line = shapely.segmentize(shapely.LineString(np.asarray(points, dtype=float)), STEP)
    return shapely.get_coordinates(line)


class GridPlanner:
    """Plans to one goal on a costmap of polygonal walls within `bounds` (two corners), for a robot of a `radius`."""

    def __init__(self, walls: Sequence[ArrayLike], bounds: ArrayLike, radius: float, goal: ArrayLike) -> None:
        low, high = np.asarray(bounds, dtype=float)
        grid = np.stack(np.meshgrid(*map(np.arange, low + _CELL / 2.0, high, (_CELL, _CELL)), indexing="ij"), axis=-1)
        self._cells, self._goal = grid.reshape(-1, 2), np.asarray(goal, dtype=float)
        solid = shapely.union_all([shapely.box(*low, *high).exterior, *map(shapely.Polygon, walls)])
        room = shapely.distance(solid, shapely.points(self._cells)) - radius
        cost = np.where(room < 0.0, 1e4, 1.0 + 10.0 * np.maximum(1.0 - room / _INFLATION, 0.0) ** 2)
        index = np.arange(len(cost)).reshape(grid.shape[:2])
        first = np.concatenate([each.ravel() for each in (index[1:], index[:, 1:], index[1:, 1:], index[1:, :-1])])
        second = np.concatenate([each.ravel() for each in (index[:-1], index[:, :-1], index[:-1, :-1], index[:-1, 1:])])
        weight = np.linalg.norm(self._cells[first] - self._cells[second], axis=1) * (cost[first] + cost[second])
        graph = csr_array((weight, (first, second)), (len(cost), len(cost)))
        self._next = dijkstra(graph, directed=False, indices=self._cell(self._goal), return_predecessors=True)[1]

    def _cell(self, position: ArrayLike) -> int:
        return int(np.abs(self._cells - position).sum(axis=1).argmin())

    def plan(self, position: ArrayLike) -> NDArray[np.float64]:
        """Return the path from a position to the goal, (k, 2)."""
        cells = [self._cell(position)]
        while self._next[cells[-1]] >= 0:
            cells.append(self._next[cells[-1]])
        return path_through([position, *uniform_filter1d(self._cells[cells], 5, axis=0)[2:-2], self._goal])


class PurePursuit:
    """Follows a path at `speed`, m/s, and stops within `tolerance` of its end.

    It steers for the first pose that is `lookahead` away, and turns on the spot if that is far off its heading. A
    `holonomic` robot moves straight towards that pose and keeps its heading.
    """

    def __init__(
        self,
        path: ArrayLike,
        speed: float,
        yaw_rate: float = 1.0,
        lookahead: float = 0.5,
        tolerance: float = 0.15,
        holonomic: bool = False,
    ) -> None:
        self.path = np.asarray(path, dtype=float)  # the part that is left; assign a new plan to it
        self.arrived = False  # once set, it commands zero for good
        self._speed, self._yaw_rate, self._lookahead = speed, yaw_rate, lookahead
        self._tolerance, self._holonomic = tolerance, holonomic

    def command(self, x: float, y: float, heading: float) -> Twist:
        """Return the velocity for a robot at a pose; `heading` is in rad, counter-clockwise from east."""
        away = np.linalg.norm(self.path[: round(_SEARCHED / STEP)] - (x, y), axis=1)
        nearest = int(away.argmin())
        self.path, away = self.path[nearest:], away[nearest:]
        left = STEP * (len(self.path) - 1) + away[0]
        self.arrived = self.arrived or bool(len(away) == len(self.path) and away.max() < self._tolerance)
        if self.arrived:
            return Twist()
        beyond = np.flatnonzero(away >= self._lookahead)
        u, v = (self.path[beyond[0] if len(beyond) else len(away) - 1] - (x, y)).tolist()
        angle = math.remainder(math.atan2(v, u) - heading, math.tau)
        speed = min(self._speed, max(float(left), 0.1))
        if self._holonomic:
            return Twist(speed * math.cos(angle), speed * math.sin(angle))
        if abs(angle) > _ON_THE_SPOT:
            return Twist(yaw_rate=math.copysign(self._yaw_rate, angle))
        curvature = 2.0 * math.sin(angle) / math.hypot(u, v)
        speed = min(speed, self._yaw_rate / max(abs(curvature), 1e-9))
        return Twist(forward=speed, yaw_rate=speed * curvature)
