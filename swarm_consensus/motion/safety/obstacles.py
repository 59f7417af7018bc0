"""Walls and the fence as convex prisms, and the limits that keep a robot clear of them.

Everything a robot must not enter (obstacles, and the outside of the fence) is cut into convex pieces once. The limit of
one piece (`walls`) keeps its distance exactly; one row for each piece near by is therefore safe for any polygon, also a
non-convex one.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np
import shapely
from shapely import Polygon, STRtree

from swarm_consensus.arrays import Array, norm
from swarm_consensus.motion.safety.constraints import Constraints
from swarm_consensus.motion.safety.limits import Limit
from swarm_consensus.motion.safety.span import RobotPlace
from swarm_consensus.motion.safety.walls import WallPiece, keep_clear

_NEIGHBOURHOOD: Final = 1.0  # m, beyond what is needed now
_RIM: Final = 1.0  # m, thickness of the wall that stands for the outside of the fence: more than a tick's move


@dataclass(frozen=True, slots=True)
class Prism:
    """An obstacle: a polygon that stands on the ground."""

    polygon: Array  # (m, 2) m, corners in either direction; need not be convex
    height: float  # m


def in_the_way(walls: Sequence[Prism], altitude: float, clearance: float) -> list[Prism]:
    """Return the walls that a reference at an altitude can't pass over, m, with so much kept from their tops, m."""
    return [wall for wall in walls if wall.height + clearance > altitude]


class FreeSpace:
    """The part of the world that robots may use, and what bounds it.

    Parameters
    ----------
    obstacles
        Prisms on the ground.
    fence
        Polygon that no robot leaves, shape (m, 2), m; empty for none.
    """

    def __init__(self, obstacles: Sequence[Prism], fence: Array) -> None:
        shapes = [
            (Polygon(prism.polygon), prism.height, Limit("obstacle", name=f"obstacle {i + 1}"))
            for i, prism in enumerate(obstacles)
        ]
        if len(fence):
            inside = Polygon(fence)
            shapes.append((inside.buffer(_RIM, join_style="mitre").difference(inside), np.inf, Limit("fence")))
        parts = [(piece, height, source) for shape, height, source in shapes for piece in convex_pieces(shape)]
        self._pieces = [WallPiece(_corners(piece), height, source) for piece, height, source in parts]
        self._tree = STRtree([piece for piece, _, _ in parts])
        self._asked = (0.0, 0.0, -1.0)  # where the tree was asked last, m, and for what distance
        self._near: list[WallPiece] = []
        self._free = (0.0, 0.0, 0.0, 0.0)  # where no piece could bind, m, and how far around

    def keep_clear(self, into: Constraints, own: RobotPlace, clearance: float, horizon: float, gain: float) -> None:
        """Add the limits that keep a robot clear of every piece near by.

        Parameters
        ----------
        into
            Limits of this robot; one that flies may pass above.
        own
            Where it is.
        clearance
            Smallest distance allowed from its reference and its tail to any piece, m.
        horizon
            Pieces farther away than this beyond the clearance are left out, m.
        gain
            Share of the slack that may be used up per second, 1/s.
        """
        x, y, z = own.x, own.y, own.z
        at_x, at_y, at_z, around = self._free
        if not own.trails and norm(x - at_x, y - at_y, z - at_z) < around:
            return
        reach = clearance + horizon
        self._look_around(x, y, reach + (norm(x - own.u, y - own.v) if own.trails else 0.0))
        nearest = keep_clear(self._near, into, own, clearance, reach, gain)
        if nearest > reach and self._near and not own.trails:
            asked_x, asked_y, asked = self._asked
            unlisted = asked - norm(x - asked_x, y - asked_y) - reach
            self._free = (x, y, z, min(nearest - reach, unlisted))

    def _look_around(self, x: float, y: float, reach: float) -> None:
        """Note the pieces that may be within reach, in the order of the file.

        The tree is asked again only once the robot has left the neighbourhood of the last answer.
        """
        at_x, at_y, asked = self._asked
        if norm(x - at_x, y - at_y) + reach > asked:
            self._asked = (x, y, reach + _NEIGHBOURHOOD)
            found = self._tree.query(shapely.Point(x, y), predicate="dwithin", distance=self._asked[2])
            self._near = [self._pieces[index] for index in sorted(found.tolist())]


def _corners(piece: Polygon) -> list[tuple[float, float]]:
    return [(x, y) for x, y in shapely.get_coordinates(piece.exterior)[:-1].tolist()]


def convex_pieces(shape: shapely.Geometry) -> list[Polygon]:
    """Cut a shape into convex polygons: itself if it is one, else the triangles of its constrained triangulation."""
    if isinstance(shape, Polygon) and not shape.interiors and shape.convex_hull.equals(shape):
        return [shape]
    return list(shapely.constrained_delaunay_triangles(shape).geoms)


def fence_corners(bounds: Sequence[Sequence[float]]) -> Array:
    """Spell a fence out as a polygon (m, 2): two opposite corners become the rectangle between them."""
    corners = np.array([corner[:2] for corner in bounds], dtype=float)
    if len(corners) != 2:
        return corners
    (west, south), (east, north) = corners.min(axis=0), corners.max(axis=0)
    return np.array([[west, south], [east, south], [east, north], [west, north]])
