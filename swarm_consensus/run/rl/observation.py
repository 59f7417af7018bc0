"""What a policy observes, and what its action means. The environment and the robot both use this code.

An observation is built from one robot's setpoint, its neighbour table and its map, and from nothing else.
`policy.ObservationParts` documents the layout.
"""

from __future__ import annotations

import math
from typing import Any, Final

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.motion.behaviour import Briefing
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.planning.lazy_situation import LazySituation
from swarm_consensus.utilities.arrays import Array, Vector, norm, spatial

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


class ObservationBuilder:
    """Builds one robot's observations, with its nearest `neighbours` and with `rays` distances to walls.

    An observation is written over zeros: call `begin`, `rank` for every known robot, and then `describe`.
    """

    def __init__(self, briefing: Briefing | AgentConfig, neighbours: int, rays: int) -> None:
        self.size: i64 = OWN + PER_NEIGHBOUR * neighbours + rays
        self.nearest = vec[i64]([0] * (neighbours + 1))  # robot indices; the last entry takes the overflow
        self.count: i64 = 0  # of the entries in use
        self._distances = vec[float]([0.0] * (neighbours + 1))  # m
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
        context, goal, out = situation.context, situation.goal, vec[float]([0.0] * self.size)
        table, here, places = context.neighbours, context.here.numbers, context.neighbours.places
        self.begin(out, 0, here, context.moves, NO_GOAL if goal is None else spatial(goal))
        for robot in table.heard:
            self.rank(robot, places.distance[robot])
        for rank in range(self.count):
            robot = self.nearest[rank]
            offset = (places.x[robot] - here[0], places.y[robot] - here[1], places.z[robot] - here[2])
            age = context.tick - table.newest(robot)
            self.describe(out, 0, rank, offset, table.velocity(robot), age, table.links.holds[robot])
        return np.array(out, dtype=np.float32)

    def begin(self, out: vec[float], at: i64, here: Vector, moves: Vector, goal: Vector) -> None:
        """Write the robot's own state and its rays into the observation that starts at `out[at]`."""
        x, y, z = here
        self.count = 0
        put(out, at, x, y, z)
        put(out, at + 3, moves[0], moves[1], moves[2])
        if not math.isnan(goal[0]):
            put(out, at + 6, goal[0] - x, goal[1] - y, goal[2] - z if self._flies else 0.0)
            out[at + 9] = 1.0
        self._write_rays(out, at + self.size - len(self._east), x, y, z if self._flies else -math.inf)

    def rank(self, robot: i64, distance: float) -> None:
        """Insert a robot among the `nearest`, which is faster than sorting all of them."""
        nearest, distances, rank = self.nearest, self._distances, self.count
        while rank and distance < distances[rank - 1]:
            nearest[rank], distances[rank] = nearest[rank - 1], distances[rank - 1]
            rank -= 1
        nearest[rank], distances[rank], self.count = robot, distance, min(self.count + 1, len(nearest) - 1)

    def describe(
        self, out: vec[float], at: i64, rank: i64, offset: Vector, moves: Vector, age: i64, linked: bool
    ) -> None:
        """Write the state of one of the `nearest` robots, which is `age` ticks old."""
        at += OWN + PER_NEIGHBOUR * rank
        put(out, at, 1.0, offset[0], offset[1])
        put(out, at + 3, offset[2], moves[0], moves[1])
        put(out, at + 6, moves[2], self._period * float(max(age, 0)), 1.0 if linked else 0.0)

    def _write_rays(self, out: vec[float], at: i64, x: float, y: float, z: float) -> None:
        if norm(x - self._selected_at[0], y - self._selected_at[1]) > _REUSE:
            self._selected_at = (x, y)
            self.near = [edge for edge in self._edges if edge.distance(x, y) <= RAY_RANGE + _REUSE]
        easts, norths = self._east, self._north
        for ray in range(len(easts)):
            out[at + ray] = RAY_RANGE
        for edge in self.near:
            p, q, u, v = edge.x - x, edge.y - y, edge.u, edge.v
            area = p * v - q * u  # the distance from the edge's line, times the edge's length
            is_seen = edge.height >= z and area * area <= RAY_RANGE * RAY_RANGE * (u * u + v * v)
            for ray in range(len(easts) if is_seen else 0):
                east, north = easts[ray], norths[ray]
                across = east * v - north * u
                ahead = area / across if across * area >= 0.0 and across else RAY_RANGE
                if ahead < out[at + ray] and -_CORNER <= (p * north - q * east) / across <= 1.0 + _CORNER:
                    out[at + ray] = ahead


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
