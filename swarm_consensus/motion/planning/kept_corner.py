"""Waypoint caching: follow a path corner by corner without replanning at every tick.

A shortest path from p via the corner c stays shortest along the segment from p to c. From a point q beside that
segment, another path is shorter by at most ``|q - p| + |q - c| - |p - c|``, since it could also be taken from p. A
robot keeps its corner while the corner is visible, the path bends there, and this bound is at most `NOTICED`. The
result depends only on the robot's past positions, not on time.

Visibility is cached too. If the convex hull of the corner and a square around the robot is free, the corner is visible
from the whole square.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.motion.planning.path_planner import HAIR, ShortestPaths
from swarm_consensus.utilities.arrays import Array, norm, spatial, vector

NOTICED: Final = 0.001  # m, allowed excess over the shortest path
STRAIGHT: Final = 10.0 * HAIR  # m, offset from the next segment below which the path counts as straight
GOALS: Final = 4  # number of goals with a cached corner
AROUND: Final = 0.25  # m, half the side of the visibility square


class _Leg:
    """A path segment, given by its start, its end corner and the following point, (2,) m each."""

    def __init__(self, corners: Array) -> None:
        points: list[list[float]] = corners.tolist()
        begin, at, following = points
        self.x, self.y, self.at_x, self.at_y = begin[0], begin[1], at[0], at[1]
        self._whole = norm(self.at_x - self.x, self.at_y - self.y)
        self._on_x, self._on_y = following[0] - self.at_x, following[1] - self.at_y
        self._on = norm(self._on_x, self._on_y)
        self._turned = (self.at_x - self.x) * self._on_y - (self.at_y - self.y) * self._on_x

    def serves(self, x: float, y: float) -> bool:
        """Return whether a path from (x, y), m, bends at the corner and is nearly shortest."""
        left = norm(self.at_x - x, self.at_y - y)
        if norm(x - self.x, y - self.y) + left - self._whole > NOTICED:
            return False
        turn = (self.at_x - x) * self._on_y - (self.at_y - y) * self._on_x
        # if the path is nearly straight, the following point may already be visible
        return turn * self._turned > 0.0 and abs(turn) > STRAIGHT * (left + self._on)


class _Heading:
    """The cached waypoint `place`, (2,) m, for one goal. `leg` is None if the waypoint is the goal itself."""

    def __init__(self, planner: ShortestPaths, place: Array, leg: _Leg | None) -> None:
        self.leg = leg
        self._planner, self.place = planner, place
        self._x = self._y = math.inf  # m, centre of the last square
        self._free = False

    def is_seen(self, x: float, y: float) -> bool:
        """Return whether (x, y), m, lies in a free square from all of which the waypoint is visible."""
        if abs(x - self._x) > AROUND or abs(y - self._y) > AROUND:
            self._x, self._y, self._free = x, y, self._planner.overlooks(x, y, AROUND, self.place)
        return self._free


class WaypointCache:
    """One robot's waypoint cache for a path planner."""

    def __init__(self, planner: ShortestPaths) -> None:
        self._planner, self._open = planner, planner.open
        self._headings: dict[tuple[float, float], _Heading] = {}  # by goal

    def waypoint(self, position: Array, goal: Array) -> Array:
        """Return the next waypoint like `ShortestPaths.waypoint`, on a path at most `NOTICED` longer."""
        if self._open:
            return goal
        if self._planner.zoned is not None:  # a visible goal need not be the best waypoint
            return self._planner.waypoint(position, goal)
        to = spatial(goal)
        key = (to[0], to[1])
        heading = self._headings.get(key)
        if heading is None or not self._leads_on(heading, position):
            heading = self._replan(key, position, goal)
        leg = heading.leg
        return goal if leg is None else vector(leg.at_x, leg.at_y, to[2], len(goal))

    def _replan(self, key: tuple[float, float], position: Array, goal: Array) -> _Heading:
        self._headings.pop(key, None)
        corners = self._planner.next_corners(position, goal)
        if len(self._headings) == GOALS:
            del self._headings[next(iter(self._headings))]
        if len(corners) > 1:
            heading = _Heading(self._planner, corners[1], _Leg(corners))
        else:
            heading = _Heading(self._planner, self._planner.nearest_free_point(goal), None)
        self._headings[key] = heading
        return heading

    def _leads_on(self, heading: _Heading, position: Array) -> bool:
        here, leg = spatial(position), heading.leg
        if heading.is_seen(here[0], here[1]):
            return leg is None or leg.serves(here[0], here[1])
        nearest_free = self._planner.nearest_free_point(position)
        here = spatial(nearest_free)
        return (leg is None or leg.serves(here[0], here[1])) and self._planner.is_free(nearest_free, heading.place)
