r"""Announced planes: a robot tells its neighbours on which side of a vertical plane it will stay, and for how long.

Without a plane, robot i must assume that robot j comes at it at top speed. If j has announced

.. math:: n \cdot x \le c \quad\text{for every point } x \text{ of its segment, until tick } e,

then i has a certificate (`separation`) wherever n.x >= c + S, for each command that ends by e. Motion along the plane
is free at any gap. An announcement binds its sender whether or not it arrives, so a lost frame costs time, never
safety, and nothing is acknowledged. docs/specification/collisions.md has the proof.
"""

from __future__ import annotations

import math
from typing import Final

from librt.vecs import vec
from mypy_extensions import i64, mypyc_attr

from swarm_consensus.safety.span import RobotPlace

DIRECTIONS: Final = 256  # of a plane's normal, counter-clockwise from east
MOST_PLANES: Final = 8  # in one announcement
_RENEWAL_S: Final = 0.1  # between two announcements
_TRANSIT_S: Final = 0.2  # for which an announcement outlasts the next one, so that some frames may be lost or late
_COSINES: Final[vec[float]] = vec[float]([math.cos(math.tau * each / DIRECTIONS) for each in range(DIRECTIONS)])
_SINES: Final[vec[float]] = vec[float]([math.sin(math.tau * each / DIRECTIONS) for each in range(DIRECTIONS)])


@mypyc_attr(acyclic=True)
class Plane:
    """A robot keeps its segment where n.x <= `offset`, m, until the tick `until`. n = (x, y) is a unit vector.

    A rover also leaves `relief`, m, of its tracking error bound unused until then (`close_passing`).
    """

    def __init__(self, direction: i64, offset: float, until: i64, relief: float = 0.0) -> None:
        self.direction = direction
        self.x = _COSINES[direction]
        self.y = _SINES[direction]
        self.offset = offset
        self.until = until
        self.relief = relief

    def foremost(self, place: RobotPlace) -> float:
        """Return the greatest n.x of a segment, m."""
        return max(self.x * place.x + self.y * place.y, self.x * place.u + self.y * place.v)

    def hindmost(self, place: RobotPlace) -> float:
        """Return the least n.x of a segment, m."""
        return min(self.x * place.x + self.y * place.y, self.x * place.u + self.y * place.v)


def direction_of(x: float, y: float) -> i64:
    """Return the direction that is nearest to a vector."""
    return round(math.atan2(y, x) * DIRECTIONS / math.tau) % DIRECTIONS


def renewal_ticks(rate: int) -> int:
    """Return the number of ticks between two announcements, at a `rate` of ticks per second."""
    return max(1, round(_RENEWAL_S * rate))


def lifetime_for(timeout: float, rate: int) -> int:
    """Return for how many ticks an announcement binds, given the longest command timeout of any receiver, s."""
    return 1 + math.ceil(timeout * rate) + renewal_ticks(rate) + math.ceil(_TRANSIT_S * rate)
