"""What a policy observes, and what its action means. The environment and the robot both use this code.

An observation is built from one robot's setpoint, its neighbour table and its map, and from nothing else.
`policy.ObservationParts` documents the layout.
"""

from __future__ import annotations

import math
from typing import Any, Final, cast

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.arrays import Array, Vector, norm, spatial
from swarm_consensus.motion.behaviour import Briefing
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.planning.lazy_situation import LazySituation
from swarm_consensus.safety.peer_table import PeerTable

OWN: Final = 10  # numbers about the robot itself
PER_NEIGHBOUR: Final = 9
RAY_RANGE: Final = 5.0  # m
NO_GOAL: Vector = (math.nan, math.nan, math.nan)
_REUSE: Final = 1.0  # m that the robot may move before the nearby edges are selected again
_CORNER: Final = 1e-9  # share by which edges are extended, so that rounding lets no ray through a corner


class MapEdge:
    """One side of an obstacle or of the geofence, from (x, y) to (x + u, y + v), m."""

    def __init__(self, x: float, y: float, u: float, v: float, height: float) -> None:
        self.x, self.y, self.u, self.v, self.height = x, y, u, v, height

    def distance(self, x: float, y: float) -> float:
        """Return the horizontal distance from a point, m."""
        x, y, u, v = x - self.x, y - self.y, self.u, self.v
        share = min(max((x * u + y * v) / (u * u + v * v), 0.0), 1.0)
        return norm(x - share * u, y - share * v)

    def hit(self, x: float, y: float, east: float, north: float) -> float:
        """Return the distance from a point along a unit vector to this edge, m; `RAY_RANGE` if the ray misses it."""
        across = east * self.v - north * self.u
        if across == 0.0:
            return RAY_RANGE
        x, y = self.x - x, self.y - y
        ahead, share = (x * self.v - y * self.u) / across, (x * north - y * east) / across
        return ahead if ahead >= 0.0 and -_CORNER <= share <= 1.0 + _CORNER else RAY_RANGE


class ObservationBuilder:
    """Builds one robot's observations, with its nearest `neighbours` and with `rays` distances to walls."""

    def __init__(self, briefing: Briefing | AgentConfig, neighbours: int, rays: int) -> None:
        self.size: i64 = OWN + PER_NEIGHBOUR * neighbours + rays
        self._nearest = vec[i64]([0] * (neighbours + 1))  # robot indices; the last entry takes the overflow
        self._period = float(briefing.period)
        self._flies = bool(briefing.dims == 3)
        self._east = vec[float]([math.cos(math.tau * ray / rays) for ray in range(rays)])
        self._north = vec[float]([math.sin(math.tau * ray / rays) for ray in range(rays)])
        self._edges = _edges(briefing.fence, math.inf)
        for wall in briefing.obstacles:
            self._edges += _edges(wall.polygon, float(wall.height))
        self.near: list[MapEdge] = []  # at least those within `RAY_RANGE` of the last observation
        self._selected_at = (math.inf, math.inf)  # m

    def observe(self, situation: LazySituation) -> Any:
        """Return the observation, a new float32 array."""
        context, goal, numbers = situation.context, situation.goal, vec[float]([0.0] * self.size)
        table = context.neighbours
        velocities = vec[float]([part for robot in range(table.places.count) for part in table.velocity(robot)])
        aim = NO_GOAL if goal is None else spatial(goal)
        self.write(numbers, 0, table, context.tick, context.here.numbers, context.moves, aim, velocities)
        return np.array(numbers, dtype=np.float32)

    def write(
        self,
        out: vec[float],
        at: i64,
        table: PeerTable,
        tick: i64,
        here: Vector,
        moves: Vector,
        goal: Vector,
        velocities: vec[float],
    ) -> None:
        """Write an observation over the zeros from `out[at]` on. `velocities` has three numbers per robot, m/s."""
        x, y, z, places = here[0], here[1], here[2], table.places
        put(out, at, x, y, z)
        put(out, at + 3, moves[0], moves[1], moves[2])
        if not math.isnan(goal[0]):
            put(out, at + 6, goal[0] - x, goal[1] - y, goal[2] - z if self._flies else 0.0)
            out[at + 9] = 1.0
        for rank in range(self._find_nearest(table)):
            robot, row = self._nearest[rank], at + OWN + PER_NEIGHBOUR * rank
            out[row] = 1.0
            put(out, row + 1, places.x[robot] - x, places.y[robot] - y, places.z[robot] - z)
            put(out, row + 4, velocities[3 * robot], velocities[3 * robot + 1], velocities[3 * robot + 2])
            out[row + 7] = self._period * float(max(tick - places.ticks[robot], 0))
            out[row + 8] = 1.0 if table.links.holds[robot] else 0.0
        self._write_rays(out, at + self.size - len(self._east), x, y, z if self._flies else -math.inf)

    def _find_nearest(self, table: PeerTable) -> i64:
        """List the nearest robots with a known state and return their number. Insertion is faster than sorting."""
        distance, nearest, heard = table.places.distance, self._nearest, cast(list[int], table.heard)
        count: i64 = 0
        for index in range(len(heard)):
            robot: i64 = heard[index]
            rank = count
            while rank and distance[robot] < distance[nearest[rank - 1]]:
                nearest[rank] = nearest[rank - 1]
                rank -= 1
            nearest[rank], count = robot, min(count + 1, len(nearest) - 1)
        return count

    def _write_rays(self, out: vec[float], at: i64, x: float, y: float, z: float) -> None:
        if norm(x - self._selected_at[0], y - self._selected_at[1]) > _REUSE:
            self._selected_at = (x, y)
            self.near = [edge for edge in self._edges if edge.distance(x, y) <= RAY_RANGE + _REUSE]
        east, north = self._east, self._north
        for ray in range(len(east)):
            out[at + ray] = RAY_RANGE
        for edge in self.near:
            if edge.height >= z:
                for ray in range(len(east)):
                    out[at + ray] = min(out[at + ray], edge.hit(x, y, east[ray], north[ray]))


def put(out: vec[float], at: i64, x: float, y: float, z: float) -> None:
    """Write three numbers from `out[at]` on."""
    out[at], out[at + 1], out[at + 2] = x, y, z


def velocity_of(action: Any, speed: float, dims: int) -> Vector:
    """Return the velocity, m/s, for an action: (east, north, up) as shares of `speed`, shortened to at most that.

    A ground robot ignores the third number. Non-finite numbers stay non-finite, which stops the robot.

    Raises
    ------
    ValueError
        If the action is not three real numbers.
    """
    try:
        shares: Any = np.asarray(action, dtype=float)
    except (TypeError, ValueError):
        shares = None
    if shares is None or shares.shape != (3,):
        raise ValueError(f"the action is {action!r}, must be 3 numbers: east, north and up, each from -1 to 1")
    return scaled(spatial(shares), speed, dims)


def scaled(shares: Vector, speed: float, dims: int) -> Vector:
    """Return `velocity_of` an action that is known to be three numbers."""
    x, y, z = shares[0], shares[1], shares[2] if dims == 3 else 0.0
    scale = speed / max(norm(x, y, z), 1.0)
    return scale * x, scale * y, scale * z


def _edges(polygon: Array, height: float) -> list[MapEdge]:
    corners: list[list[float]] = np.asarray(polygon, dtype=float).tolist()
    edges = []
    for index, corner in enumerate(corners):
        before = corners[index - 1]
        if corner != before:
            edges.append(MapEdge(before[0], before[1], corner[0] - before[0], corner[1] - before[1], height))
    return edges
