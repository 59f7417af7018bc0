"""Where a surveying robot cannot go because of lost robots, and which stretches of its lane that closes."""

from __future__ import annotations

import math

import numpy as np
import shapely

from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.rules.territories.border import segment_of
from swarm_consensus.utilities.arrays import Array

_BORDER = 10.0  # m around a lost robot's region, within which the border of a territory counts as part of it


class ClosedSpace:
    """Regions of lost robots that have stopped, each with a `margin`, m. One wider than `widest`, m, does not count."""

    def __init__(self, robot: RobotContext, margin: float, widest: float) -> None:
        self._excursion = robot.planner.excursion
        self._margin = margin
        self._widest = widest
        self.shape: shapely.Geometry = shapely.Polygon()  # m

    def look(self, context: TickContext, here: Array) -> None:
        """Update `shape` for a setpoint, (d,) m."""
        shape = shapely.union_all([self._region(context, robot, here) for robot in context.neighbours.lost])
        excursion = self._excursion
        if not excursion.longest and not excursion.area.is_empty:  # a territory leaves lost robots more room
            outside = shape.buffer(_BORDER).difference(excursion.area)
            shape = shape.union(outside.buffer(self._margin, quad_segs=2))
        self.shape = shape

    def _region(self, context: TickContext, robot: int, here: Array) -> shapely.Geometry:
        known, excursion = context.neighbours, self._excursion
        if robot in excursion.abandoned and not excursion.longest:
            return excursion.abandoned[robot].buffer(excursion.clearance + self._margin, quad_segs=4)
        if robot not in known.placed:
            return shapely.Polygon()
        kept = known.closed_radius(robot) + self._margin
        other = known.places.span(robot).other
        rise = 0.0 if len(here) == 2 or known.keeps_column(robot) else max(float(here[2]) - max(other.z, other.w), 0.0)
        is_known = rise < kept < self._widest and known.is_stationary(robot)
        return segment_of(other).buffer(math.sqrt(kept * kept - rise * rise)) if is_known else shapely.Polygon()

    def is_free(self, start: Array, end: Array) -> bool:
        """Return whether the straight way between two points, (2,) m, avoids it."""
        return bool(self.shape.is_empty or not self.shape.intersects(shapely.LineString((start, end))))

    def stretches(self, origin: Array, along: Array, length: float) -> list[tuple[float, float]]:
        """Return where a lane's line enters and leaves it, in order, as distances from the lane's `origin`; m."""
        if self.shape.is_empty:
            return []
        extent = math.dist(self.shape.bounds[:2], self.shape.bounds[2:])  # so that the line has no end inside
        line = shapely.LineString(origin + np.outer((-extent, length + extent), along))
        parts = shapely.get_parts(shapely.line_merge(self.shape.intersection(line)))
        distances = [(shapely.get_coordinates(part) - origin) @ along for part in parts if not part.is_empty]
        return sorted([(float(each.min()), float(each.max())) for each in distances])

    def way_around(self, start: Array, end: Array) -> Array:
        """Return the shorter way along its edge between two points of that edge, (2,) m; (n, 2) m."""
        part = min(shapely.get_parts(self.shape).tolist(), key=shapely.Point(start).distance)
        edge = part.exterior
        corners = shapely.get_coordinates(edge)[:-1]
        first, last = edge.project(shapely.points(np.array((start, end))))
        beyond, span = (edge.project(shapely.points(corners)) - first) % edge.length, (last - first) % edge.length
        order = np.argsort(beyond)
        between = order[beyond[order] < span] if span <= 0.5 * edge.length else order[beyond[order] > span][::-1]
        return np.array([start, *corners[between], end])
