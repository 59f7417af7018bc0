"""Paths around lost robots.

The position of a lost robot is uncertain, so the safety filter keeps a wide distance from it. A robot within that
distance can only back away. A lost robot can block a passage, so the planner treats it as a wall wherever a path around
it exists. Where none exists, the planner ignores it, and robots wait in front of it, where an operator can see what
blocks them.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import Any, Final, NamedTuple

import numpy as np
import shapely

from swarm_consensus.motion.planning.level_paths import NOBODY, LevelPaths, PlanningSpace
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.extensions import Manoeuvres
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

_GRAIN: Final = 0.05  # m; positions of lost robots are rounded to this, so that robots of one process share a map
_SLACK: Final = 0.1  # m of extra distance, for the rounding, and because a path along the constraint's edge is slow
_RIM: Final = 1.0  # m outside a lost robot's wall, whose sides are chords of the true region
_HOVERING: Final = 0.05  # m/s, horizontal speed below which a drone rests


class _Capsule(NamedTuple):
    """The points within a `radius` of the segment from (x, y) to (u, v), at the altitude z; m."""

    x: float
    y: float
    z: float  # infinite if the capsule closes all altitudes
    radius: float
    u: float
    v: float


class PathsAroundLost:
    """One robot's paths in a space, which change only when robots are lost or return.

    Attributes
    ----------
    plain
        The paths that ignore lost robots.
    walls
        The lost robots as walls.
    """

    def __init__(self, space: PlanningSpace, manoeuvres: Manoeuvres) -> None:
        self._space = space
        self.manoeuvres = manoeuvres
        self.plain = manoeuvres.paths(space, ())
        self.walls: tuple[Prism, ...] = ()
        self._capsules: tuple[_Capsule, ...] = ()  # from which those were made
        self._avoiding: LevelPaths | None = None  # the paths around them; None while no robot is lost
        self._columns: shapely.Geometry = shapely.Polygon()  # that lost robots close at all altitudes
        self._rim: shapely.Geometry = shapely.LineString()  # a little outside those

    def update(
        self, neighbours: Neighbours, leeway: float, prepare: Callable[[Sequence[Prism]], Work[None]]
    ) -> Work[None]:
        """Update the positions of the lost robots, once `prepare` has added them to the map.

        Passing a running drone needs `leeway` beyond the separation, m.
        """
        # a robot that is away has no position, and none is near a robot that has left the others
        lost = [robot for robot in neighbours.lost if robot in neighbours.placed and not neighbours.is_apart]
        if not lost and not self._capsules:
            return
        capsules = _around_lost(neighbours, lost)
        capsules += _across_narrows(neighbours, capsules, leeway)
        if capsules == self._capsules:
            return
        walls = tuple([_wall_of(capsule, self._space.clearance) for capsule in capsules])
        yield from prepare(walls)
        self._capsules = capsules
        self.walls = walls
        self._avoiding = self.manoeuvres.paths(self._space, walls) if walls else None
        self._outline_columns()

    def _outline_columns(self) -> None:
        clearance = self._space.clearance
        unbounded = [shapely.Polygon(wall.polygon) for wall in self.walls if wall.height == math.inf]
        columns = shapely.union_all(unbounded).buffer(clearance)
        room = shapely.Polygon(self._space.fence).buffer(-clearance - _SLACK)
        self._rim = columns.buffer(_RIM).boundary.intersection(room)
        self._columns = shapely.Polygon() if self._rim.is_empty else columns

    def waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        """Return the next waypoint, as `LevelPaths.waypoint` does."""
        if self._avoiding is not None:
            start = self.outside_columns(position)
            end = self.outside_columns(goal)
            if self._avoiding.leads(start, end):
                return self._avoiding.waypoint(start, end, followers)
        return self.plain.waypoint(position, goal, followers)

    def outside_columns(self, point: Array) -> Array:
        """Move a drone's start or goal, m, to the nearest free point if it is in the column of a lost robot."""
        if len(point) == 2 or not shapely.contains_xy(self._columns, point[0], point[1]):
            return point
        x, y = shapely.shortest_line(self._rim, shapely.Point(point[:2])).coords[0]
        return np.array((x, y, point[2]))

    def cut_off(self, position: Array, goal: Array) -> bool:
        """Return whether lost robots block every path between two free points, (d,) m."""
        avoiding = self._avoiding
        if avoiding is None or avoiding.leads(position, goal):
            return False
        are_ends_free = avoiding.leads(position, position) and avoiding.leads(goal, goal)
        return are_ends_free and self.plain.leads(position, goal)


def _around_lost(neighbours: Neighbours, lost: list[int]) -> tuple[_Capsule, ...]:
    """Return the region that the safety filter closes around each lost robot."""
    places = neighbours.places
    positions = _rounded(neighbours.positions(lost))
    radii = _rounded(np.array([neighbours.closed_radius(robot) for robot in lost]))
    tails = _rounded(np.array([(places.u[robot], places.v[robot]) for robot in lost]))
    capsules: list[_Capsule] = []
    for row, robot in enumerate(lost):
        x, y, z = positions[row]
        u, v = tails[row]
        capsules.append(_Capsule(x, y, math.inf if neighbours.keeps_column(robot) else z, radii[row], u, v))
    return tuple(capsules)


def _rounded(lengths: Array) -> Any:
    """Round lengths to the grain, m, and return them as nested lists."""
    return (np.round(lengths / _GRAIN) * _GRAIN).tolist()


def _across_narrows(neighbours: Neighbours, lost: tuple[_Capsule, ...], leeway: float) -> tuple[_Capsule, ...]:
    """Return a capsule from each resting drone to each lost robot that leaves no way between the two."""
    found: list[_Capsule] = []
    for robot in neighbours.census.running:
        hovers = not neighbours.pushes(robot) and math.hypot(*neighbours.velocity(robot)[:2]) < _HOVERING
        if not (hovers or neighbours.is_grounded(robot)) or not neighbours.keeps_column(robot):
            continue
        x = round(neighbours.places.x[robot], 1)
        y = round(neighbours.places.y[robot], 1)
        separation = round(neighbours.margins.apart[robot], 1)
        for other in lost:
            distance = shapely.LineString([(other.x, other.y), (other.u, other.v)]).distance(shapely.Point(x, y))
            if other.z == math.inf and distance < other.radius + separation + leeway:
                found.append(_Capsule(x, y, math.inf, separation, other.x, other.y))
    return tuple(found)


def _wall_of(capsule: _Capsule, clearance: float) -> Prism:
    """Return a wall that keeps paths with a clearance, m, out of a capsule."""
    segment = shapely.MultiPoint([(capsule.x, capsule.y), (capsule.u, capsule.v)]).convex_hull
    outline = segment.buffer(capsule.radius + _SLACK - clearance, quad_segs=4)
    return Prism(shapely.get_coordinates(outline)[:-1], capsule.z + capsule.radius - clearance)
