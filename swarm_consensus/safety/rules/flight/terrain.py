"""The heights of the ground, and the constraint that keeps a drone between its floor and its ceiling (S15).

Let B be the bounding box of the drone's segment in the plane, grown by the body's size, its error bounds and the travel
on one command. The *floor* is the highest ground over B, plus the least height and the vertical error bounds. The
*ceiling* is the lowest ground over B, plus the greatest height, less those bounds. At a cliff the floor has priority.

- While the whole segment is between them, the setpoint stays there. It then stays in a convex set that is neither too
  low nor too high, and so does the segment (`trail`).
- Otherwise the setpoint moves only vertically. It may not sink while a part of the segment is below the floor, nor
  climb while one is above the ceiling.

A drone that lands moves only vertically.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import VehicleModel

SPARE: Final = 0.5  # m from the floor or the ceiling, at which a drone can move without being stopped by it
_FLOOR: Final = Limit("floor")
_CEILING: Final = Limit("ceiling")


@dataclass(frozen=True, slots=True)
class Terrain:
    """A grid of ground heights in the world frame. It is bilinear between its points, and level beyond its edges."""

    west: float  # m, of the first point of each row
    south: float  # m, of the first row
    cell: float  # m between neighbouring points
    rows: tuple[tuple[float, ...], ...]  # m, at least 2 by 2
    error: float  # m by which the true ground may be higher
    clearance: float  # m, least height of a drone's centre above the ground in flight
    ceiling: float = math.inf  # m, its greatest height above the grid

    def height(self, x: float, y: float) -> float:
        """Return the altitude of the ground at a point, m."""
        column, east = _cell((x - self.west) / self.cell, len(self.rows[0]))
        row, north = _cell((y - self.south) / self.cell, len(self.rows))
        below, above = _along(self.rows[row], column, east), _along(self.rows[row + 1], column, east)
        return below + north * (above - below)

    def top(self, west: float, south: float, east: float, north: float) -> float:
        """Return an altitude that the true ground does not exceed in a box, m."""
        return self.relief(west, south, east, north)[1] + self.error

    def relief(self, west: float, south: float, east: float, north: float) -> tuple[float, float]:
        """Return the lowest and the highest altitude of the grid in a box, m.

        A bilinear surface has its extremes over a rectangle at corners, so it suffices to visit the crossings of the
        grid's lines and the box's sides. The work is bounded by the size of the grid.
        """
        first, start = _cell((west - self.west) / self.cell, len(self.rows[0]))
        last, end = _cell((east - self.west) / self.cell, len(self.rows[0]))
        lowest, below = _cell((south - self.south) / self.cell, len(self.rows))
        highest, above = _cell((north - self.south) / self.cell, len(self.rows))
        lines = [
            (_along(row, first, start), _along(row, last, end), *row[first + 1 : last + 1])
            for row in self.rows[lowest : highest + 2]
        ]
        heights = _between(lines[0], lines[1], below) + _between(lines[-2], lines[-1], above)
        for line in lines[1:-1]:
            heights.extend(line)
        return min(heights), max(heights)


def _cell(place: float, count: int) -> tuple[int, float]:
    """Return the cell that contains a position along `count` points, and the share of the cell before it."""
    place = min(place, count - 1.0) if place > 0.0 else 0.0
    cell = min(int(place), count - 2)
    return cell, place - cell


def _along(row: tuple[float, ...], cell: int, share: float) -> float:
    return row[cell] + share * (row[cell + 1] - row[cell])


def _between(first: tuple[float, ...], second: tuple[float, ...], share: float) -> list[float]:
    """Return the heights on a line that lies at a `share` of the way between two lines."""
    return [one + share * (other - one) for one, other in zip(first, second, strict=True)]


class GroundRule:
    """The constraint of one drone, whose speed limit is `speed`, m/s, and whose tick lasts `period`, s.

    `lands` is true while the drone may descend to the ground.
    """

    def __init__(self, terrain: Terrain, vehicle: VehicleModel, speed: float, period: float) -> None:
        self._terrain = terrain
        self._beside: float = vehicle.radius + vehicle.reach + vehicle.localisation[0]
        self._beside += speed * (period + vehicle.silence)
        self._above: float = terrain.error + terrain.clearance + vehicle.headroom
        self._below: float = terrain.ceiling - vehicle.headroom
        self._wider = 0.0  # m, of errors beyond the world file's bounds
        self._higher = 0.0
        self.lands = False

    def widen(self, horizontal: float, vertical: float) -> None:
        """Allow for errors beyond the bounds of the world file, m."""
        self._wider = horizontal
        self._higher = vertical

    def limits(self, x: float, y: float, u: float, v: float) -> tuple[float, float]:
        """Return the floor of a segment between two points in the plane, and the ceiling that the ground sets; m."""
        beside = self._beside + self._wider
        low, high = self._terrain.relief(min(x, u) - beside, min(y, v) - beside, max(x, u) + beside, max(y, v) + beside)
        return high + self._above + self._higher, low + self._below - self._higher

    def band(self, x: float, y: float, u: float, v: float) -> tuple[float, float]:
        """Return `limits`, with a ceiling that leaves room to move above the floor."""
        floor, ceiling = self.limits(x, y, u, v)
        return floor, max(ceiling, floor + 2.0 * SPARE)

    def nearest(self, x: float, y: float, altitude: float) -> float:
        """Return the nearest altitude at which a start or a goal at a point may be, m."""
        floor, ceiling = self.band(x, y, x, y)
        return max(min(altitude, ceiling - SPARE), floor + SPARE)

    def keep(self, into: Constraints, own: RobotPlace, gain: float) -> None:
        """Add the constraint for the segment `own`. `gain` is the share of the slack that may be used per second."""
        floor, ceiling = self.band(own.x, own.y, own.u, own.v)
        is_low, is_high = self.lands or min(own.z, own.w) < floor, max(own.z, own.w) > ceiling
        if is_low or is_high:
            into.add_stop(_FLOOR if is_low else _CEILING)
        if not self.lands:
            into.add(0.0, 0.0, -1.0, 0.0, 0.0 if is_low else gain * (own.z - floor), _FLOOR)
        if ceiling < math.inf:
            into.add(0.0, 0.0, 1.0, 0.0, 0.0 if is_high else gain * (ceiling - own.z), _CEILING)
