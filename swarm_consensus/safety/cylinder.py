r"""Separation of two robots whose position errors differ horizontally and vertically.

The true offset between the robots lies in a cylinder C about the estimated one, of radius H and half-height V: the sums
of their error bounds. The constraint keeps the estimated offset w at least S from C,

.. math:: f(w) = \sqrt{\max(|w_{xy}| - H, 0)^2 + \max(|w_z| - V, 0)^2} \ge S.

It has the two cases of `separation`, with the same invariance proof:

- *Certificate*, if f >= S + rho: the robot stays in a half-space in which f >= S, whatever the other robot does.
- *Fallback*, otherwise: neither the horizontal nor the vertical distance to any possible position of the other robot
  may shrink. f increases with both distances, so f does not shrink. This rule does not depend on H and V, so robots
  that disagree on the bounds still respect the smaller ones.

A drone that can land by itself keeps its column free with the same constraint, and an infinite V.
"""

from __future__ import annotations

import math
from typing import Any, Final

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.span import RobotPlace, nearest_shares

_EPSILON: Final = 1e-9  # m, avoids division by zero


class Gap:
    """The horizontal and vertical distances between the segments of two robots.

    `radius` and `height` are H and V, m. If `column` is true, the other robot may descend at any time and is treated as
    occupying everything down to the ground. If `is_planar` is true, only the horizontal distance counts towards f.
    """

    def __init__(
        self, own: RobotPlace, other: RobotPlace, radius: float, height: float, column: bool, is_planar: bool = False
    ) -> None:
        self.own = own
        self.other = other
        self.radius = radius
        self.height = height
        ax, ay, bx, by = own.x - own.u, own.y - own.v, other.x - other.u, other.y - other.v
        cx, cy = own.u - other.u, own.v - other.v
        share, theirs = nearest_shares(
            ax * ax + ay * ay, bx * bx + by * by, ax * bx + ay * by, cx * ax + cy * ay, cx * bx + cy * by
        )
        self.fx = other.u + theirs * bx  # m, the other's nearest point in the plane
        self.fy = other.v + theirs * by
        x, y = own.u + share * ax - self.fx, own.v + share * ay - self.fy
        self.across = math.sqrt(x * x + y * y)  # m, horizontal distance
        size = max(self.across, _EPSILON)
        self.nx = x / size  # away from the other; zero where the segments cross
        self.ny = y / size
        self.top = max(other.z, other.w)  # m
        bottom = -math.inf if column else min(other.z, other.w)
        above, below = min(own.z, own.w) - self.top, bottom - max(own.z, own.w)
        self.side = 1.0 if above >= below else -1.0  # 1: this robot is the higher one
        self.edge = self.top if above >= below else bottom  # m, the other's nearest altitude
        self.up = max(above, below, 0.0)  # m, vertical distance
        self.beside = max(self.across - radius, 0.0)  # m, beyond the cylinder
        self.over = 0.0 if is_planar else max(self.up - height, 0.0)
        self.distance = math.sqrt(self.beside * self.beside + self.over * self.over)  # m, a lower bound on f


def keep_outside(into: Constraints, gap: Gap, apart: float, rho: float, gain: float, escapes: bool, limit: Any) -> None:
    """Add the separation constraints for one other robot.

    `escapes` is true if the other robot runs no safety filter, so that it can enclose this one. An enclosed robot may
    move in every direction that does not approach the other's estimated position. The remaining parameters are as in
    `swarm_consensus.safety.separation.keep_apart`.
    """
    if gap.distance - rho - apart >= 0.0:
        _certify(into, gap, apart + rho, gain, limit)
    elif escapes and gap.distance < apart:
        if gap.across > _EPSILON:
            into.add(-gap.nx, -gap.ny, 0.0, 0.0, 0.0, limit)
        if into.flies and gap.up > 0.0:
            into.add(0.0, 0.0, -gap.side, 0.0, 0.0, limit)
    else:
        _retreat(into, gap, rho, limit)


def _certify(into: Constraints, gap: Gap, least: float, gain: float, limit: Any) -> None:
    """Keep the setpoint beyond the supporting plane of the cylinder inflated by `least`, m."""
    own, size = gap.own, max(gap.distance, _EPSILON)
    level, steep = gap.beside / size, gap.over / size
    ahead = level * (gap.nx * (own.x - gap.fx) + gap.ny * (own.y - gap.fy) - gap.radius) - least
    ahead += steep * (gap.side * (own.z - gap.edge) - gap.height)
    x, y, z = level * gap.nx, level * gap.ny, steep * gap.side if into.flies else 0.0
    length = max(math.sqrt(x * x + y * y + z * z), _EPSILON)
    into.add(-x / length, -y / length, -z / length, 0.0, gain * max(ahead, 0.0) / length, limit)


def _retreat(into: Constraints, gap: Gap, rho: float, limit: Any) -> None:
    """Allow only motion that shrinks neither the horizontal nor the vertical distance to any point within rho."""
    own, other = gap.own, gap.other
    into.add_wedge(own.x - other.x, own.y - other.y, rho, limit)
    into.add_wedge(own.x - other.u, own.y - other.v, rho, limit)
    into.add_wedge(own.u - other.x, own.v - other.y, rho, limit)
    into.add_wedge(own.u - other.u, own.v - other.v, rho, limit)
    if into.flies:
        into.add(0.0, 0.0, -gap.side, 0.0, 0.0, limit)
        if gap.up <= rho:  # either of the two may be the higher one
            into.add(0.0, 0.0, gap.side, 0.0, 0.0, limit)
