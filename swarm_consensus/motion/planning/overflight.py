"""Over walls: the way of a robot that flies, where none leads round them.

At the altitude of its goal a wall may close the way from fence to fence. Then the robot climbs where it is, to the
lowest altitude at which a way leads to its goal, goes on up there, and comes down on the far side. Where walls block
the radio it comes down only once those are across whose link it holds: only up there do they see it over the wall.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import numpy as np
import shapely

from swarm_consensus.arrays import Array
from swarm_consensus.motion.planning.kept_corner import KeptCorner
from swarm_consensus.motion.planning.path_planner import guidance_among, guidance_past
from swarm_consensus.motion.safety.obstacles import Prism, in_the_way

_SPARE: Final = 0.05  # m, above what must be kept from the top of a wall: without it there is no way over
_ROOM: Final = 0.3  # m, above that, if the ceiling allows: others see it over the wall even on news 0.3 s old
NOBODY: Final = np.zeros((0, 3))
_NEARLY: Final = 0.05  # m, below its altitude at which a robot goes on: it nears it ever more slowly


def free_parts(polygons: Sequence[Array], fence: Array, clearance: float) -> list[shapely.Polygon]:
    """Return the parts of the plane in which a robot can move, and between which no way leads.

    Parameters
    ----------
    polygons
        Corners of each wall, shape (m, 2), m.
    fence
        Corners of the fence, shape (m, 2), m.
    clearance
        Smallest distance at which it passes a wall and the fence, m.
    """
    walls = shapely.union_all([shapely.Polygon(polygon) for polygon in polygons]).buffer(clearance)
    free = shapely.Polygon(fence).buffer(-clearance).difference(walls)
    return [part for part in shapely.get_parts(free) if not part.is_empty]


def part_of(parts: Sequence[shapely.Polygon], place: Array) -> int:
    """Return which part a place (d,), m, is in, or the nearest to it."""
    point = shapely.Point(place[:2])
    return min(range(len(parts)), key=lambda part: parts[part].distance(point), default=-1)


class Level:
    """The ways at one altitude.

    Parameters
    ----------
    altitude
        Of the robot's reference, m.
    walls, fence, clearance
        What is in its way, and how near it passes that.
    dead
        Robots that lie there, as walls: a change of the map, which costs less than a new one.
    """

    def __init__(
        self, altitude: float, walls: Sequence[Prism], fence: Array, clearance: float, dead: Sequence[Prism] = ()
    ) -> None:
        self.altitude = altitude
        lasting, more = ([wall.polygon for wall in in_the_way(some, altitude, clearance)] for some in (walls, dead))
        walls, blocking = (*walls, *dead), [*lasting, *more]
        self.passed = max([wall.height for wall in walls if wall.height + clearance <= altitude], default=0.0)
        self.guidance = guidance_past(guidance_among(lasting, fence, clearance), more)
        self.waypoint = KeptCorner(self.guidance).waypoint
        self._parts = free_parts(blocking, fence, clearance)
        self._walls = shapely.union_all([shapely.Polygon(polygon) for polygon in blocking])

    @property
    def whole(self) -> bool:
        """Whether a way leads from everywhere to everywhere."""
        return len(self._parts) < 2

    def joins(self, start: Array, end: Array) -> bool:
        """Tell whether a way leads from one place to another; above a wall none begins, since nobody can sink there."""
        if self.whole:
            return True
        above = shapely.contains_xy(self._walls, *start[:2])
        return not above and part_of(self._parts, start) == part_of(self._parts, end)


class Overflight:
    """Ways of one robot to goals at one altitude; one on the ground has a ceiling of 0, and goes round.

    Parameters
    ----------
    altitude
        Of the goals, m.
    ceiling
        Highest altitude of its reference, m.
    walls, fence, clearance, dead
        As for `Level`.
    """

    def __init__(
        self,
        altitude: float,
        ceiling: float,
        walls: Sequence[Prism],
        fence: Array,
        clearance: float,
        dead: Sequence[Prism] = (),
    ) -> None:
        self._levels = [Level(altitude, walls, fence, clearance, dead)]
        for top in sorted({wall.height + clearance + _SPARE for wall in (*walls, *dead)}):
            if altitude < top <= ceiling and not self._levels[-1].whole:
                self._levels.append(Level(min(top + _ROOM, ceiling), walls, fence, clearance, dead))

    def waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        """Return where to head for, shape (3,), m: as `Guidance.waypoint`, or up, or on over a wall.

        Parameters
        ----------
        position, goal
            Shape (3,), m.
        followers
            Robots that must come across before this one comes down, (k, 3) m.
        """
        lowest = self._levels[0]
        level = lowest if len(self._levels) == 1 else self._level([position, *followers], goal)
        if level is lowest:
            return level.waypoint(position, goal)
        ahead = position if position[2] < level.altitude - _NEARLY else level.waypoint(position, goal)
        return np.array([ahead[0], ahead[1], level.altitude])

    def leads(self, position: Array, goal: Array) -> bool:
        """Tell whether a way is known between two places, (d,) m, of which neither is in what blocks it."""
        return any(level.guidance.leads(position, goal) for level in self._levels)

    def rise(self, position: Array, other: Array) -> float:
        """Return how far a robot has to climb, m, to be above the walls in its way that another one is above.

        Parameters
        ----------
        position, other
            Shape (3,), m.
        """
        passed = [level.altitude for level in self._levels[1:] if other[2] > level.passed]
        rise = max(passed, default=0.0) - float(position[2])
        return rise if rise > _NEARLY else 0.0

    def _level(self, places: Sequence[Array], goal: Array) -> Level:
        """Return the lowest level at which ways lead from all places to the goal; if there is none, the lowest."""
        fit = (level for level in self._levels if all(level.joins(place, goal) for place in places))
        return next(fit, self._levels[0])
