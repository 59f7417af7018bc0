"""Obstacle avoidance and the geofence.

Obstacles and the outside of the geofence are decomposed once into convex prisms. One half-space constraint (`walls`)
guarantees the clearance from one prism, so one constraint per nearby prism is safe for non-convex polygons too.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Final

import numpy as np
import shapely
from shapely import Polygon, STRtree

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.walls import WallPiece, keep_clear
from swarm_consensus.utilities.arrays import Array, norm

_NEIGHBOURHOOD: Final = 1.0  # m, extra radius of a spatial query; it covers the rounding of its centre
_CACHED: Final = 4096  # most query results per map
_RIM: Final = 1.0  # m, thickness of the wall that represents the geofence; more than a robot moves in a tick
_ON_FENCE: Final = 1e-6  # m; from nearer, the direction away from the fence is not defined


@dataclass(frozen=True, slots=True)
class Prism:
    """An obstacle: a polygon extruded upwards from the ground."""

    polygon: Array  # (m, 2) m, corners in either direction; need not be convex
    height: float  # m


def blocking_walls(walls: Sequence[Prism], altitude: float, clearance: float) -> list[Prism]:
    """Return the walls that a setpoint at `altitude`, m, cannot pass over with the given `clearance`, m."""
    return [wall for wall in walls if wall.height + clearance > altitude]


class Decomposition:
    """The convex `pieces` of polygons and of a wall around a geofence, with a spatial index.

    `sources` gives the index of each piece's polygon, or the number of polygons for the geofence.
    """

    def __init__(self, polygons: Sequence[Array], fence: Array) -> None:
        shapes: list[shapely.Geometry] = [Polygon(polygon) for polygon in polygons]
        if len(fence):
            inside = Polygon(fence)
            shapes.append(inside.buffer(_RIM, join_style="mitre").difference(inside))
        parts = [(piece, source) for source, shape in enumerate(shapes) for piece in convex_pieces(shape)]
        self.pieces: list[Polygon] = [piece for piece, _ in parts]
        self.sources: list[int] = [source for _, source in parts]
        self.tree = STRtree(self.pieces)
        self._near: dict[tuple[int, int, int], list[int]] = {}

    def near(self, cell: tuple[int, int, int]) -> list[int]:
        """Return the indices of the pieces within a disc (x, y, radius), m, in order."""
        if cell not in self._near:
            if len(self._near) >= _CACHED:
                self._near.clear()
            found = self.tree.query(shapely.Point(cell[:2]), predicate="dwithin", distance=cell[2])
            self._near[cell] = sorted(found.tolist())
        return self._near[cell]


def decomposed(walls: Sequence[Prism], fence: Array) -> Decomposition:
    """Return the decomposition of a map, shared by all robots of a process. `fence` is (m, 2) m, and may be empty."""
    outlines = [fence, *[wall.polygon for wall in walls]]
    return _decomposed(tuple([np.asarray(corners, dtype=float).tobytes() for corners in outlines]))


@lru_cache(maxsize=8)
def _decomposed(outlines: tuple[bytes, ...]) -> Decomposition:
    polygons = [np.frombuffer(corners).reshape(-1, 2) for corners in outlines]
    return Decomposition(polygons[1:], polygons[0])


class Enclosure:
    """Tells on which side of a fence, (m, 2) m, a segment is. An empty fence encloses everything."""

    def __init__(self, fence: Array) -> None:
        self._inside = Polygon(fence) if len(fence) else None
        self._holds = True  # the last answer
        self._around: float = 0.0 if len(fence) else np.inf  # m, its radius of validity
        self._ends = (0.0, 0.0, 0.0, 0.0)  # m, of the segment that it was for

    def holds(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether the whole segment between two points, m, is inside."""
        a, b, c, d = self._ends
        if self._inside is not None and max(norm(x - a, y - b), norm(u - c, v - d)) >= self._around:
            segment = shapely.LineString([(x, y), (u, v)])
            self._ends = (x, y, u, v)
            self._around = float(self._inside.exterior.distance(segment)) - _ON_FENCE
            self._holds = self._around > 0.0 and bool(shapely.contains_xy(self._inside, x, y))
        return self._holds


class FreeSpace:
    """The space inside the geofence and outside the obstacles. `fence` has shape (m, 2), m, and may be empty.

    The geofence constrains only a segment that is inside, and so keeps it there. One that was put outside may come in.
    """

    def __init__(self, obstacles: Sequence[Prism], fence: Array, name: str = "obstacle") -> None:
        self._enclosure = Enclosure(fence)
        self._is_fenced = True
        self._name = name  # of the obstacles in the labels of constraints
        self._map = decomposed(obstacles, fence)
        self._heights: list[float] = [float(prism.height) for prism in obstacles]
        self._pieces: dict[int, WallPiece] = {}  # created on first use; each robot has its own, since they hold state
        self._query = (0.0, 0.0, -1.0)  # x, y and radius of the last tree query, m
        self._near: list[WallPiece] = []
        self._free = (0.0, 0.0, 0.0, 0.0)  # centre and radius of a ball in which no constraint can be active, m

    def keep_clear(self, into: Constraints, own: RobotPlace, clearance: float, horizon: float, gain: float) -> None:
        """Add a constraint for each nearby piece. An aerial robot may pass above obstacles.

        `clearance` is the minimum distance from the robot's segment to a piece, m. Pieces more than `horizon`, m,
        beyond the clearance are omitted. `gain` is the CBF gain, 1/s.
        """
        self._locate(own)
        x, y, z = own.x, own.y, own.z
        at_x, at_y, at_z, around = self._free
        if not own.trails and norm(x - at_x, y - at_y, z - at_z) < around:
            return
        radius = clearance + horizon
        self._update_nearby(x, y, radius + (norm(x - own.u, y - own.v) if own.trails else 0.0))
        nearest = keep_clear(self._near, into, own, clearance, radius, gain)
        if nearest > radius and self._near and not own.trails:
            queried_x, queried_y, queried = self._query
            unlisted = queried - norm(x - queried_x, y - queried_y) - radius
            self._free = (x, y, z, min(nearest - radius, unlisted))

    def within(self, own: RobotPlace, radius: float) -> list[WallPiece]:
        """Return the pieces within `radius`, m, of a ground robot's segment, each measured from it."""
        self._locate(own)
        self._update_nearby(own.x, own.y, radius + norm(own.x - own.u, own.y - own.v))
        return [piece for piece in self._near if piece.measure(own, False) <= radius]

    def is_clear(self, own: RobotPlace, clearance: float) -> bool:
        """Return whether a ground robot's segment is inside the fence, and over `clearance`, m, from all walls."""
        return not self.within(own, clearance) and self._is_fenced

    def nearest_obstacle(self, own: RobotPlace, radius: float, flies: bool) -> WallPiece | None:
        """Return the nearest piece of an obstacle within `radius`, m, measured from a robot's segment; or None."""
        self._locate(own)
        self._update_nearby(own.x, own.y, radius + norm(own.x - own.u, own.y - own.v))
        found: WallPiece | None = None
        for piece in self._near:
            if piece.limit.kind == "obstacle" and piece.measure(own, flies) < radius:
                found, radius = piece, piece.distance
        return found

    def _locate(self, own: RobotPlace) -> None:
        u, v = (own.u, own.v) if own.trails else (own.x, own.y)
        if self._enclosure.holds(own.x, own.y, u, v) != self._is_fenced:
            self._is_fenced = not self._is_fenced
            self._query = (0.0, 0.0, -1.0)
            self._free = (0.0, 0.0, 0.0, 0.0)

    def _update_nearby(self, x: float, y: float, radius: float) -> None:
        """Cache the pieces that may be within `radius`, in file order, unless the last query still covers them."""
        at_x, at_y, queried = self._query
        if norm(x - at_x, y - at_y) + radius > queried:
            cell = (round(x), round(y), math.ceil(radius + _NEIGHBOURHOOD))  # whole metres, so that results are shared
            self._query = (float(cell[0]), float(cell[1]), float(cell[2]))
            pieces = [self._piece(index) for index in self._map.near(cell)]
            self._near = [piece for piece in pieces if self._is_fenced or piece.limit.kind != "fence"]

    def _piece(self, index: int) -> WallPiece:
        piece = self._pieces.get(index)
        if piece is None:
            source, corners = self._map.sources[index], _corners(self._map.pieces[index])
            if source < len(self._heights):
                piece = WallPiece(corners, self._heights[source], Limit("obstacle", name=f"{self._name} {source + 1}"))
            else:
                piece = WallPiece(corners, np.inf, Limit("fence"))
            self._pieces[index] = piece
        return piece


def _corners(piece: Polygon) -> list[tuple[float, float]]:
    return [(x, y) for x, y in shapely.get_coordinates(piece.exterior)[:-1].tolist()]


def convex_pieces(shape: shapely.Geometry) -> list[Polygon]:
    """Decompose a shape into convex polygons, by constrained Delaunay triangulation unless it is convex."""
    if isinstance(shape, Polygon) and not shape.interiors and shape.convex_hull.equals(shape):
        return [shape]
    return list(shapely.get_parts(shapely.constrained_delaunay_triangles(shape)))


def fence_corners(bounds: Sequence[Sequence[float]]) -> Array:
    """Return the geofence as a polygon, shape (m, 2). Two points are opposite corners of a rectangle."""
    corners = np.array([corner[:2] for corner in bounds], dtype=float)
    if len(corners) != 2:
        return corners
    (west, south), (east, north) = corners.min(axis=0), corners.max(axis=0)
    return np.array([[west, south], [east, south], [east, north], [west, north]])
