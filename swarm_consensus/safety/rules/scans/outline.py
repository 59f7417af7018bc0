"""The boundary of the space that is known to be free, and its constraints.

Each edge gets the constraint of a wall (`safety.walls`). The robot's segment therefore stays inside the outline
until the next one replaces it, or for ever: no scan needs to arrive.
"""

from __future__ import annotations

import math
from typing import Final

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import UNSEEN, Limit
from swarm_consensus.safety.rules.scans.sectors import COUNT, Sectors
from swarm_consensus.safety.span import RobotPlace, nearest_shares
from swarm_consensus.safety.wall_rule import SensedWalls

SCAN: Final = Limit("scan", name="scanned obstacle")
_SKIPPED: Final = 8  # at the horizon, one ray in so many has a corner
_SAMPLED: Final = 4  # one edge in so many is among the `offsets`
_TOUCHING: Final = 1e-9  # m


def offset_from_edge(own: RobotPlace, x: float, y: float, u: float, v: float) -> tuple[float, float, float, float]:
    """Return the shortest horizontal vector from the edge (x, y), (u, v) to a robot's segment, and its start; m."""
    ax, ay, bx, by, cx, cy = own.x - own.u, own.y - own.v, u - x, v - y, own.u - x, own.v - y
    mine, theirs = nearest_shares(
        ax * ax + ay * ay, bx * bx + by * by, ax * bx + ay * by, cx * ax + cy * ay, cx * bx + cy * by
    )
    x, y = x + theirs * bx, y + theirs * by
    return own.u + mine * ax - x, own.v + mine * ay - y, x, y


class FreeOutline(SensedWalls):
    """A polygon that contains no obstacle. In each tick, call `measure` and then `keep_clear`."""

    def __init__(self) -> None:
        self._corners: i64 = 0
        self._xs: vec[float] = vec[float]([0.0] * COUNT)
        self._ys: vec[float] = vec[float]([0.0] * COUNT)
        self._lengths: vec[float] = vec[float]([0.0] * COUNT)  # m, of the edge that ends at each corner
        self._unseen: vec[bool] = vec[bool]([False] * COUNT)  # that edge borders space that no scanner covers
        # The edges that `measure` has found near the robot:
        self._near: i64 = 0
        self._edges: vec[i64] = vec[i64]([0] * COUNT)
        self._east: vec[float] = vec[float]([0.0] * COUNT)  # unit normal, towards the robot
        self._north: vec[float] = vec[float]([0.0] * COUNT)
        self._distances: vec[float] = vec[float]([0.0] * COUNT)  # m, to the segment
        self._ahead: vec[float] = vec[float]([0.0] * COUNT)  # m, to the setpoint along the normal

    def trace(self, sectors: Sectors) -> None:
        """Put a corner on each ray."""
        open_range, free, unseen = sectors.open_range, sectors.free, sectors.unseen
        count: i64 = 0
        before: i64 = COUNT - 1
        for ray in range(i64(COUNT)):
            after = ray + 1 - COUNT  # counted from the end
            beam_range, is_unseen = min(free[before], free[ray]), unseen[before] or unseen[ray] or unseen[before - 1]
            is_far = beam_range >= sectors.horizon and min(free[before - 1], free[after]) >= sectors.horizon
            # An edge must lie wholly in what was seen, or wholly in the robot's own clearance.
            if beam_range < open_range[ray] or beam_range < max(open_range[before], open_range[after]):
                beam_range = open_range[ray]
            if not is_far or ray % _SKIPPED == 0:
                self._xs[count] = sectors.x + beam_range * sectors.east[ray]
                self._ys[count] = sectors.y + beam_range * sectors.north[ray]
                self._unseen[count] = is_unseen
                count += 1
            before = ray
        self._corners, before = count, count - 1
        for corner in range(count):
            x, y = self._xs[corner] - self._xs[before], self._ys[corner] - self._ys[before]
            self._lengths[corner], before = math.sqrt(x * x + y * y), corner

    def corners(self) -> tuple[list[float], list[float]]:
        """Return x and y, m."""
        return list(self._xs[: self._corners]), list(self._ys[: self._corners])

    def measure(self, own: RobotPlace, radius: float) -> float:
        """Find the edges within `radius` of a robot's segment, and return the least distance, at most that; m."""
        xs, ys, nearest = self._xs, self._ys, radius
        middle_x, middle_y = 0.5 * (own.x + own.u), 0.5 * (own.y + own.v)
        around = radius + math.sqrt((own.x - middle_x) * (own.x - middle_x) + (own.y - middle_y) * (own.y - middle_y))
        near: i64 = 0
        for edge in range(self._corners):
            x, y, within = xs[edge] - middle_x, ys[edge] - middle_y, around + self._lengths[edge]
            if x * x + y * y > within * within:
                continue
            before = edge - 1 if edge else self._corners - 1
            x, y, u, v = offset_from_edge(own, xs[before], ys[before], xs[edge], ys[edge])
            distance = math.sqrt(x * x + y * y)
            if distance <= radius:
                x, y = x / max(distance, _TOUCHING), y / max(distance, _TOUCHING)
                self._edges[near], self._east[near], self._north[near] = edge, x, y
                self._distances[near], self._ahead[near] = distance, x * (own.x - u) + y * (own.y - v)
                near, nearest = near + 1, min(nearest, distance)
        self._near = near
        return nearest

    def keep_clear(self, into: Constraints, clearance: float, gain: float) -> None:
        """Add the constraint of each measured edge, for a `clearance`, m, and a CBF `gain`, 1/s."""
        for near in range(self._near):
            limit = UNSEEN if self._unseen[self._edges[near]] else SCAN
            if self._distances[near] < _TOUCHING:
                into.add_stop(limit)
            else:
                bound = gain * max(self._ahead[near] - clearance, 0.0)
                into.add(-self._east[near], -self._north[near], 0.0, 0.0, bound, limit)

    def offsets(self) -> list[tuple[float, float, float]]:
        """Return the shortest vectors to the robot from a sample of the measured edges in view, m."""
        found: list[tuple[float, float, float]] = []
        for near in range(0, self._near, _SAMPLED):
            if not self._unseen[self._edges[near]]:
                distance = self._distances[near]
                found.append((distance * self._east[near], distance * self._north[near], 0.0))
        return found
