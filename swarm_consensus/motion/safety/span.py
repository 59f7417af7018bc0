"""Two robots beside each other: how near and how far apart they are, with bodies that trail behind their references.

The segment that keeps a robot's distances goes from its tail m to its reference r (`trail`). Without inertia it is a
point, the reference.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.arrays import Array

_POINT: Final = 1e-12  # m^2, keeps quotients finite


class RobotPlace:
    """Where a robot is: its reference (x, y, z), and the tail (u, v, w) of its body, m, world frame."""

    __slots__ = ("trails", "u", "v", "w", "x", "y", "z")

    def __init__(self, x: float, y: float, z: float) -> None:
        self.x = self.u = x
        self.y = self.v = y
        self.z = self.w = z
        self.trails = False  # its body has inertia

    def move(self, x: float, y: float, z: float) -> None:
        """Put the reference elsewhere, and with it the tail of a body without inertia."""
        self.x, self.y, self.z = x, y, z
        if not self.trails:
            self.u, self.v, self.w = x, y, z

    def trail(self, u: float, v: float, w: float) -> None:
        """Put the tail elsewhere, of a body with inertia."""
        self.trails = True
        self.u, self.v, self.w = u, v, w

    @property
    def points(self) -> tuple[Array, Array]:
        """The reference and the tail, (3,) m each."""
        return np.array([self.x, self.y, self.z]), np.array([self.u, self.v, self.w])


class Span:
    """What is between a robot and another one, as `measure` found it last."""

    __slots__ = ("distance", "far", "fx", "fy", "fz", "gap", "other", "own", "wx", "wy", "wz")

    def __init__(self, own: RobotPlace, other: RobotPlace) -> None:
        self.own = own
        self.other = other
        self.distance = 0.0  # m, between the references
        self.gap = 0.0  # m, between the nearest points of both segments
        self.far = 0.0  # m, greatest distance of two ends
        self.wx = self.wy = self.wz = 0.0  # m, to the own nearest point from the other's
        self.fx = self.fy = self.fz = 0.0  # m, that point of the other's

    def measure(self) -> None:
        """Take where both are now."""
        own, other = self.own, self.other
        x, y, z = own.x - other.x, own.y - other.y, own.z - other.z
        self.distance = self.gap = self.far = math.sqrt(x * x + y * y + z * z)
        if own.trails or other.trails:
            self._measure_segments()

    def point_out(self) -> None:
        """Find the nearest points, which only those need that are near each other."""
        own, other = self.own, self.other
        if not (own.trails or other.trails):  # else `measure` has found them
            self.wx, self.wy, self.wz = own.x - other.x, own.y - other.y, own.z - other.z
            self.fx, self.fy, self.fz = other.x, other.y, other.z

    def _measure_segments(self) -> None:
        own, other = self.own, self.other
        # from tail to reference of either, and between the tails
        ax, ay, az = own.x - own.u, own.y - own.v, own.z - own.w
        bx, by, bz = other.x - other.u, other.y - other.v, other.z - other.w
        cx, cy, cz = own.u - other.u, own.v - other.v, own.w - other.w
        a, b = ax * ax + ay * ay + az * az, bx * bx + by * by + bz * bz
        c = ax * bx + ay * by + az * bz
        along, across = cx * ax + cy * ay + cz * az, cx * bx + cy * by + cz * bz
        share, theirs = nearest_shares(a, b, c, along, across)
        self.fx, self.fy, self.fz = other.u + theirs * bx, other.v + theirs * by, other.w + theirs * bz
        self.wx, self.wy, self.wz = (
            own.u + share * ax - self.fx,
            own.v + share * ay - self.fy,
            own.w + share * az - self.fz,
        )
        self.gap = math.sqrt(self.wx * self.wx + self.wy * self.wy + self.wz * self.wz)
        ahead = max(self.distance, _distance(own.x, own.y, own.z, other.u, other.v, other.w))
        behind = max(math.sqrt(cx * cx + cy * cy + cz * cz), _distance(own.u, own.v, own.w, other.x, other.y, other.z))
        self.far = max(ahead, behind)


def nearest_shares(a: float, b: float, c: float, along: float, across: float) -> tuple[float, float]:
    """Return how far along two segments, p + s u and q + t v, their nearest points are: s and t in 0 to 1.

    Parameters
    ----------
    a, b, c
        u.u, v.v and u.v, m^2.
    along, across
        (p - q).u and (p - q).v, m^2.
    """
    a, b = max(a, _POINT), max(b, _POINT)
    # the best point of the one for the other's line, the best of the other for that, and the best of the one again:
    # exact, also where they are parallel and the first is anywhere
    share = _cut((c * across - b * along) / max(a * b - c * c, _POINT))
    other = _cut((c * share + across) / b)
    return _cut((c * other - along) / a), other


def _distance(x: float, y: float, z: float, u: float, v: float, w: float) -> float:
    x, y, z = x - u, y - v, z - w
    return math.sqrt(x * x + y * y + z * z)


def _cut(share: float) -> float:
    return min(max(share, 0.0), 1.0)
