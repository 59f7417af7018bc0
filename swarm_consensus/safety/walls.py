"""The control barrier function (CBF) constraint for one convex piece of an obstacle or of the geofence.

Let c be the point of the piece nearest to the setpoint r, and n = (r - c) / ``|r - c|``. The half-space n.(r + v t - c)
>= S guarantees a distance of at least S. For a vehicle with inertia, c is the point nearest to the segment from tail to
setpoint; the whole segment starts in the half-space and stays there (`trail`).
"""

from __future__ import annotations

import math
from typing import Any, Final

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.span import RobotPlace, nearest_shares

_TOUCHING: Final = 1e-9  # m, distance below which a point counts as inside


class WallPiece:
    """A convex prism on the ground.

    `corners` are (x, y), m, in either winding order. `height`, m, is infinite if no robot may pass over the piece.
    `limit` labels its constraint.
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
        self.offset: tuple[float, float, float] = (0.0, 0.0, 0.0)  # m, shortest vector from the piece to the robot
        self._foot: tuple[float, float, float] = (0.0, 0.0, 0.0)  # m, nearest point of the piece

    def measure(self, own: RobotPlace, flies: bool) -> float:
        """Compute the shortest vector from the piece to a robot's segment, and return its length, m."""
        if not own.trails:
            self._measure_point(own.x, own.y, own.z if flies else -math.inf)
        elif not flies or max(own.z, own.w) <= self._height:
            self._measure_beside(own.x, own.y, own.u, own.v)
        elif own.z >= own.w:
            self._measure_over(own.u, own.v, own.w, own.x, own.y, own.z)
        else:
            self._measure_over(own.x, own.y, own.z, own.u, own.v, own.w)
        return _size(self.offset)

    @property
    def distance(self) -> float:
        """The result of the last `measure`, m."""
        return _size(self.offset)

    def keep_clear(self, into: Constraints, own: RobotPlace, clearance: float, gain: float) -> None:
        r"""Add the constraint for the robot last passed to `measure`, with S = `clearance`, m, and gamma = `gain`, 1/s.

        .. math:: -n \cdot v \le \gamma \max(0, n \cdot (r - c) - S)
        """
        distance = _size(self.offset)
        x, y, z = self.offset
        u, v, w = self._foot
        if distance < _TOUCHING:
            into.add(0.0, 0.0, 0.0, 1.0, 0.0, self.limit)  # inside the piece: stop
            return
        x, y, z = x / distance, y / distance, z / distance
        ahead = x * (own.x - u) + y * (own.y - v) - clearance
        if z != 0.0:
            ahead += z * (own.z - w)
        into.add(-x, -y, -z, 0.0, gain * max(ahead, 0.0), self.limit)

    def _measure_point(self, x: float, y: float, z: float) -> None:
        """Measure from a point at altitude z, which is minus infinity for a ground robot."""
        above = max(z - self._height, 0.0)
        if self._contains(x, y):
            self.offset = (0.0, 0.0, above)
            self._foot = (x, y, self._height if above > 0.0 else 0.0)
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
        self.offset = (x - p, y - q, above)
        self._foot = (p, q, self._height if above > 0.0 else 0.0)

    def _contains(self, x: float, y: float) -> bool:
        a, b = self._corners[-1]
        for c, d in self._corners:
            if (c - a) * (y - b) - (d - b) * (x - a) < 0.0:
                return False
            a, b = c, d
        return True

    def _measure_beside(self, x: float, y: float, u: float, v: float) -> None:
        """Measure from a segment in the plane."""
        if self._contains(x, y) or self._contains(u, v):
            self.offset = (0.0, 0.0, 0.0)
            self._foot = (x, y, 0.0)
            return
        self._measure_edges(x, y, 0.0, u, v, 0.0, 0.0)

    def _measure_edges(self, x: float, y: float, z: float, u: float, v: float, w: float, level: float) -> None:
        """Measure from a 3D segment to the polygon's edges at the altitude `level`, m."""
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
            offset = (x + mine * i - foot[0], y + mine * j - foot[1], z + mine * k - level)
            distance2 = offset[0] * offset[0] + offset[1] * offset[1] + offset[2] * offset[2]
            if distance2 < nearest2:
                nearest2 = distance2
                self.offset = offset
                self._foot = foot
            a, b = c, d

    def _measure_over(self, x: float, y: float, z: float, u: float, v: float, w: float) -> None:
        """Measure from a segment whose second end is the higher one and is above the top of the piece."""
        share = min(max((self._height - z) / max(w - z, _TOUCHING), 0.0), 1.0)
        # split the segment where it crosses the height of the piece
        p, q, r = x + share * (u - x), y + share * (v - y), z + share * (w - z)
        if z < self._height:
            self._measure_beside(x, y, p, q)
            offset, foot = self.offset, self._foot
            self._measure_above(p, q, r, u, v, w)
            if _size(offset) <= _size(self.offset):
                self.offset = offset
                self._foot = foot
        else:
            self._measure_above(p, q, r, u, v, w)

    def _measure_above(self, x: float, y: float, z: float, u: float, v: float, w: float) -> None:
        """Measure from a segment that is nowhere lower than the piece; the first end is the lower one."""
        if self._contains(x, y):  # the top is flat, so the lower end is the nearest point
            self.offset = (0.0, 0.0, z - self._height)
            self._foot = (x, y, self._height)
        else:
            self._measure_edges(x, y, z, u, v, w, self._height)


def _size(offset: tuple[float, float, float]) -> float:
    return math.sqrt(offset[0] * offset[0] + offset[1] * offset[1] + offset[2] * offset[2])


def keep_clear(
    pieces: list[WallPiece], into: Constraints, own: RobotPlace, clearance: float, radius: float, gain: float
) -> float:
    """Add the constraints of the pieces within `radius`, m, and return the distance to the nearest piece, m."""
    nearest = math.inf
    for piece in pieces:
        distance = piece.measure(own, into.flies)
        if distance <= radius:
            piece.keep_clear(into, own, clearance, gain)
        nearest = min(nearest, distance)
    return nearest
