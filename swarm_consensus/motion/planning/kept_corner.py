r"""Heading for one corner after another without looking for the whole way at each tick.

A way that was the shortest from where it was looked for, p, round a corner c, stays so on the line from p to c. Beside
that line, at q, another way may be shorter, but by no more than |q - p| + |q - c| - |p - c|: it would lead on from p,
too. So a robot keeps a corner as long as it sees it, has to bend there, and loses no more than `NOTICED` by it. That
depends on where the robot has been, and on no clock.

Whether it sees a place is not asked at each tick either. Where nothing stands in the hull of that place and a square
about the robot, it sees it from all of the square.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.arrays import Array, norm, spatial, vector
from swarm_consensus.motion.planning.path_planner import HAIR, ShortestPaths

NOTICED: Final = 0.001  # m, by which a way may be longer than the shortest
STRAIGHT: Final = 10.0 * HAIR  # m, off the line to what comes after a corner: so near to it a way hardly bends
GOALS: Final = 4  # at a time whose corners are kept
AROUND: Final = 0.25  # m, half the side of the square from which a place is seen at once


class _Leg:
    """A straight part of a way, (2,) m each: where it begins, the corner at its end, and where it leads on to."""

    def __init__(self, corners: Array) -> None:
        points: list[list[float]] = corners.tolist()
        begin, at, following = points
        self.x, self.y, self.at_x, self.at_y = begin[0], begin[1], at[0], at[1]
        self._whole = norm(self.at_x - self.x, self.at_y - self.y)
        self._on_x, self._on_y = following[0] - self.at_x, following[1] - self.at_y
        self._on = norm(self._on_x, self._on_y)
        self._turned = (self.at_x - self.x) * self._on_y - (self.at_y - self.y) * self._on_x

    def serves(self, x: float, y: float) -> bool:
        """Tell whether a way from a place, m, bends round the corner, and is nearly as short as any."""
        left = norm(self.at_x - x, self.at_y - y)
        if norm(x - self.x, y - self.y) + left - self._whole > NOTICED:
            return False
        turn = (self.at_x - x) * self._on_y - (self.at_y - y) * self._on_x
        # where it hardly bends, what comes after the corner may be in sight
        return turn * self._turned > 0.0 and abs(turn) > STRAIGHT * (left + self._on)


class _Heading:
    """What a robot heads for on its way to one goal.

    Parameters
    ----------
    ways
        In its map.
    place
        That it heads for, shape (2,), m.
    leg
        Of its way; None: that is the goal itself, in sight.
    """

    def __init__(self, ways: ShortestPaths, place: Array, leg: _Leg | None) -> None:
        self.leg = leg
        self._ways, self.place = ways, place
        self._x = self._y = math.inf  # m, the middle of the last square
        self._free = False

    def is_seen(self, x: float, y: float) -> bool:
        """Tell whether a position, m, is in a square where there is room, and from all of which the place is seen."""
        if abs(x - self._x) > AROUND or abs(y - self._y) > AROUND:
            self._x, self._y, self._free = x, y, self._ways.overlooks(x, y, AROUND, self.place)
        return self._free


class KeptCorner:
    """What one robot heads for on its ways round walls.

    Parameters
    ----------
    ways
        In its map.
    """

    def __init__(self, ways: ShortestPaths) -> None:
        self._ways, self._open = ways, ways.open
        self._headings: dict[tuple[float, float], _Heading] = {}  # by the goal

    def waypoint(self, position: Array, goal: Array) -> Array:
        """Return where to head for, as `ShortestPaths.waypoint`, on a way that is longer by `NOTICED` at most.

        Parameters
        ----------
        position, goal
            Shape (d,), d 2 or 3, m.
        """
        if self._open:
            return goal
        to = spatial(goal)
        key = (to[0], to[1])
        heading = self._headings.get(key)
        if heading is None or not self._leads_on(heading, position):
            heading = self._anew(key, position, goal)
        leg = heading.leg
        return goal if leg is None else vector(leg.at_x, leg.at_y, to[2], len(goal))

    def _anew(self, key: tuple[float, float], position: Array, goal: Array) -> _Heading:
        """Look for the way."""
        self._headings.pop(key, None)
        corners = self._ways.next_corners(position, goal)
        if len(self._headings) == GOALS:
            del self._headings[next(iter(self._headings))]
        if len(corners) > 1:
            heading = _Heading(self._ways, corners[1], _Leg(corners))
        else:
            heading = _Heading(self._ways, self._ways.room_at(goal), None)
        self._headings[key] = heading
        return heading

    def _leads_on(self, heading: _Heading, position: Array) -> bool:
        here, leg = spatial(position), heading.leg
        if heading.is_seen(here[0], here[1]):
            return leg is None or leg.serves(here[0], here[1])
        room = self._ways.room_at(position)
        here = spatial(room)
        return (leg is None or leg.serves(here[0], here[1])) and self._ways.is_free(room, heading.place)
