r"""One convex piece of a wall, or of what is outside the fence, and the limit that keeps a robot clear of it.

With nearest point c to the reference r, the half-space n.(r + v t - c) >= S, n = (r - c) / ``|r - c|``, keeps a
distance of at least S exactly. A body with inertia keeps the whole segment from its tail to its reference beyond that
plane, through the piece's nearest point to it, where it stays (`trail`).
"""

from __future__ import annotations

import math
from typing import Any, Final

from swarm_consensus.motion.safety.constraints import Constraints
from swarm_consensus.motion.safety.span import RobotPlace, nearest_shares

_TOUCHING: Final = 1e-9  # m, nearer than this is inside


class WallPiece:
    """A prism on the ground.

    Parameters
    ----------
    corners
        x and y of each, m, in either direction round a convex polygon.
    height
        m; infinite for what nobody passes over.
    limit
        What it is a piece of.
    """

    def __init__(self, corners: list[tuple[float, float]], height: float, limit: Any) -> None:
        corners = [corner for i, corner in enumerate(corners) if corner != corners[i - 1]]
        area = 0.0
        for i in range(len(corners)):
            (x, y), (u, v) = corners[i - 1], corners[i]
            area += x * v - y * u
        self._corners = corners if area > 0.0 else corners[::-1]  # counter-clockwise
        self._height = height
        self.limit = limit
        self._way: tuple[float, float, float] = (0.0, 0.0, 0.0)  # m, from the piece to the robot, and
        self._foot: tuple[float, float, float] = (0.0, 0.0, 0.0)  # where that begins

    def measure(self, own: RobotPlace, flies: bool) -> float:
        """Find the shortest way from the piece to a robot's segment; return its length, m."""
        if not own.trails:
            self._measure_point(own.x, own.y, own.z if flies else -math.inf)
        elif not flies or max(own.z, own.w) <= self._height:
            self._measure_beside(own.x, own.y, own.u, own.v)
        elif own.z >= own.w:
            self._measure_over(own.u, own.v, own.w, own.x, own.y, own.z)
        else:
            self._measure_over(own.x, own.y, own.z, own.u, own.v, own.w)
        return _size(self._way)

    def keep_clear(self, into: Constraints, own: RobotPlace, clearance: float, gain: float) -> None:
        r"""Add the limit for a robot from which the way was measured.

        .. math:: -n \cdot v \le \gamma \max(0, n \cdot (r - c) - S)

        Parameters
        ----------
        into
            Limits of this robot.
        own
            Where it is.
        clearance
            S, smallest distance allowed, m.
        gain
            gamma, share of the slack that may be used up per second, 1/s.
        """
        distance = _size(self._way)
        (x, y, z), (u, v, w) = self._way, self._foot
        if distance < _TOUCHING:
            into.add(0.0, 0.0, 0.0, 1.0, 0.0, self.limit)  # inside: hold still
            return
        x, y, z = x / distance, y / distance, z / distance
        ahead = x * (own.x - u) + y * (own.y - v) - clearance
        if z != 0.0:
            ahead += z * (own.z - w)
        into.add(-x, -y, -z, 0.0, gain * max(ahead, 0.0), self.limit)

    def _measure_point(self, x: float, y: float, z: float) -> None:
        """Measure from a point; z is its altitude, minus infinity in the plane."""
        above = max(z - self._height, 0.0)
        if self._holds(x, y):
            self._way, self._foot = (0.0, 0.0, above), (x, y, self._height if above > 0.0 else 0.0)
            return
        nearest2, p, q = math.inf, 0.0, 0.0
        a, b = self._corners[-1]
        for c, d in self._corners:
            share = ((x - a) * (c - a) + (y - b) * (d - b)) / ((c - a) * (c - a) + (d - b) * (d - b))
            share = min(max(share, 0.0), 1.0)
            u, v = a + share * (c - a), b + share * (d - b)
            distance2 = (x - u) * (x - u) + (y - v) * (y - v)
            if distance2 < nearest2:
                nearest2, p, q = distance2, u, v
            a, b = c, d
        self._way, self._foot = (x - p, y - q, above), (p, q, self._height if above > 0.0 else 0.0)

    def _holds(self, x: float, y: float) -> bool:
        """Tell whether a place in the plane is inside."""
        a, b = self._corners[-1]
        for c, d in self._corners:
            if (c - a) * (y - b) - (d - b) * (x - a) < 0.0:
                return False
            a, b = c, d
        return True

    def _measure_beside(self, x: float, y: float, u: float, v: float) -> None:
        """Measure from a segment in the plane."""
        if self._holds(x, y) or self._holds(u, v):
            self._way, self._foot = (0.0, 0.0, 0.0), (x, y, 0.0)
            return
        self._measure_edges(x, y, 0.0, u, v, 0.0, 0.0)

    def _measure_edges(self, x: float, y: float, z: float, u: float, v: float, w: float, level: float) -> None:
        """Measure from a segment in space to the polygon's edges, at a level, m."""
        nearest2 = math.inf
        i, j, k = u - x, v - y, w - z
        a, b = self._corners[-1]
        for c, d in self._corners:
            e, f = c - a, d - b
            p, q, r = x - a, y - b, z - level
            mine, share = nearest_shares(
                i * i + j * j + k * k, e * e + f * f, i * e + j * f, p * i + q * j + r * k, p * e + q * f
            )
            foot = (a + share * e, b + share * f, level)
            way = (x + mine * i - foot[0], y + mine * j - foot[1], z + mine * k - level)
            distance2 = way[0] * way[0] + way[1] * way[1] + way[2] * way[2]
            if distance2 < nearest2:
                nearest2, self._way, self._foot = distance2, way, foot
            a, b = c, d

    def _measure_over(self, x: float, y: float, z: float, u: float, v: float, w: float) -> None:
        """Measure from a segment that is above the piece with its second end, the higher one."""
        share = min(max((self._height - z) / max(w - z, _TOUCHING), 0.0), 1.0)
        # up to there the segment is beside the piece, and beyond it above
        p, q, r = x + share * (u - x), y + share * (v - y), z + share * (w - z)
        if z < self._height:
            self._measure_beside(x, y, p, q)
            way, foot = self._way, self._foot
            self._measure_above(p, q, r, u, v, w)
            if _size(way) <= _size(self._way):
                self._way, self._foot = way, foot
        else:
            self._measure_above(p, q, r, u, v, w)

    def _measure_above(self, x: float, y: float, z: float, u: float, v: float, w: float) -> None:
        """Measure from a segment that is nowhere lower than the piece; the first end is the lower one."""
        if self._holds(x, y):  # the top is flat, so nothing of the segment is nearer
            self._way, self._foot = (0.0, 0.0, z - self._height), (x, y, self._height)
        else:
            self._measure_edges(x, y, z, u, v, w, self._height)


def _size(way: tuple[float, float, float]) -> float:
    return math.sqrt(way[0] * way[0] + way[1] * way[1] + way[2] * way[2])


def keep_clear(
    pieces: list[WallPiece], into: Constraints, own: RobotPlace, clearance: float, reach: float, gain: float
) -> float:
    """Add the limits of those pieces that a robot has within reach, m; return how near the nearest is, m."""
    nearest = math.inf
    for piece in pieces:
        distance = piece.measure(own, into.flies)
        if distance <= reach:
            piece.keep_clear(into, own, clearance, gain)
        nearest = min(nearest, distance)
    return nearest
