"""Distances between two robots, each a segment from its tail to its setpoint (`trail`), or a point without inertia."""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.utilities.arrays import Array

_POINT: Final = 1e-12  # m^2, avoids division by zero


class RobotPlace:
    """A robot's setpoint (x, y, z) and tail (u, v, w), m, world frame."""

    __slots__ = ("trails", "u", "v", "w", "x", "y", "z")

    def __init__(self, x: float, y: float, z: float) -> None:
        self.x = x
        self.u = x
        self.y = y
        self.v = y
        self.z = z
        self.w = z
        self.trails = False  # whether the vehicle has inertia

    def move(self, x: float, y: float, z: float) -> None:
        """Set the setpoint, and also the tail if the vehicle has no inertia."""
        self.x = x
        self.y = y
        self.z = z
        if not self.trails:
            self.u = x
            self.v = y
            self.w = z

    def trail(self, u: float, v: float, w: float) -> None:
        """Set the tail, and mark the vehicle as having inertia."""
        self.trails = True
        self.u = u
        self.v = v
        self.w = w

    @property
    def points(self) -> tuple[Array, Array]:
        """The setpoint and the tail, (3,) m each."""
        return np.array([self.x, self.y, self.z]), np.array([self.u, self.v, self.w])


class Span:
    """The geometry of a pair of robots at the last call of `measure`."""

    __slots__ = ("distance", "far", "fx", "fy", "fz", "gap", "other", "own", "wx", "wy", "wz")

    def __init__(self, own: RobotPlace, other: RobotPlace) -> None:
        self.own = own
        self.other = other
        self.distance = 0.0  # m, between the setpoints
        self.gap = 0.0  # m, between the nearest points of both segments
        self.far = 0.0  # m, largest distance between an end of each segment
        self.wx = 0.0  # m, from the other robot's nearest point to this robot's
        self.wy = 0.0
        self.wz = 0.0
        self.fx = 0.0  # m, the other robot's nearest point
        self.fy = 0.0
        self.fz = 0.0

    def measure(self) -> None:
        """Update the distances from the current positions."""
        own, other = self.own, self.other
        x, y, z = own.x - other.x, own.y - other.y, own.z - other.z
        self.distance = math.sqrt(x * x + y * y + z * z)
        self.gap = self.distance
        self.far = self.distance
        if own.trails or other.trails:
            self._measure_segments()

    def find_nearest_points(self) -> None:
        """Compute the nearest points. This is separate from `measure` because only close pairs need them."""
        own, other = self.own, self.other
        if not (own.trails or other.trails):  # else `measure` has found them
            self.wx = own.x - other.x
            self.wy = own.y - other.y
            self.wz = own.z - other.z
            self.fx = other.x
            self.fy = other.y
            self.fz = other.z

    def _measure_segments(self) -> None:
        own, other = self.own, self.other
        # a and b lead from each tail to its setpoint, c from one tail to the other
        ax, ay, az = own.x - own.u, own.y - own.v, own.z - own.w
        bx, by, bz = other.x - other.u, other.y - other.v, other.z - other.w
        cx, cy, cz = own.u - other.u, own.v - other.v, own.w - other.w
        a, b = ax * ax + ay * ay + az * az, bx * bx + by * by + bz * bz
        c = ax * bx + ay * by + az * bz
        along, across = cx * ax + cy * ay + cz * az, cx * bx + cy * by + cz * bz
        share, theirs = nearest_shares(a, b, c, along, across)
        self.fx = other.u + theirs * bx
        self.fy = other.v + theirs * by
        self.fz = other.w + theirs * bz
        self.wx = own.u + share * ax - self.fx
        self.wy = own.v + share * ay - self.fy
        self.wz = own.w + share * az - self.fz
        self.gap = math.sqrt(self.wx * self.wx + self.wy * self.wy + self.wz * self.wz)
        ahead = max(self.distance, _distance(own.x, own.y, own.z, other.u, other.v, other.w))
        behind = max(math.sqrt(cx * cx + cy * cy + cz * cz), _distance(own.u, own.v, own.w, other.x, other.y, other.z))
        self.far = max(ahead, behind)


def nearest_shares(a: float, b: float, c: float, along: float, across: float) -> tuple[float, float]:
    """Return the parameters s and t, in [0, 1], of the nearest points of the segments p + s u and q + t v.

    `a`, `b` and `c` are u.u, v.v and u.v; `along` and `across` are (p - q).u and (p - q).v; all in m^2.
    """
    a, b = max(a, _POINT), max(b, _POINT)
    # Optimise s against the other segment's line, then t for that s, then s again. This is exact even for parallel
    # segments, where the first s is arbitrary.
    share = _clamp((c * across - b * along) / max(a * b - c * c, _POINT))
    other = _clamp((c * share + across) / b)
    return _clamp((c * other - along) / a), other


def _distance(x: float, y: float, z: float, u: float, v: float, w: float) -> float:
    x, y, z = x - u, y - v, z - w
    return math.sqrt(x * x + y * y + z * z)


def _clamp(share: float) -> float:
    return min(max(share, 0.0), 1.0)
