"""Draws the polygon that a robot claims: the places that it must reach, and corridors to them past all others."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.safety.rules.territories.border import footprint, segment_of
from swarm_consensus.safety.territory import CORNERS
from swarm_consensus.utilities.work import Work

AT_PAD: Final = 1.0  # m from its pad, within which a drone that is cut off lands where it should
_GAP: Final = 0.03  # m from what the polygon must not touch, for the rounding to centimetres
_SEAM: Final = 0.01  # m between two territories; a robot that stands at a border must still fit into its own
_WIDE: Final = 15.0  # m, as the region of a lost drone
_ATTEMPT: Final = 4000  # units of the planner's `Budget`, for drawing one polygon
_PIECES: Final = 16  # of an area, to each of which a corridor is planned


class TerritoryShapes:
    def __init__(self, config: AgentConfig, neighbours: Neighbours, planner: PathPlanner) -> None:
        me = config.roster[config.index]
        self._config = config
        self._neighbours = neighbours
        self._planner = planner
        # m, to each side of a path; a robot with a scanner must get past what is not on the map
        self._leeway = max(0.5 * (footprint(me) + CLEARANCE), 0.5) * (3.0 if me.sees else 1.0)

    @property
    def clearance(self) -> float:
        """The distance that the shield keeps from a border, m. It grows with the reported position error."""
        return self._neighbours.margins.footprint(self._config.index) + CLEARANCE

    def inner(self, shape: shapely.Geometry) -> shapely.Geometry:
        """Return where the setpoint may go in a territory."""
        return shape.buffer(-self.clearance, quad_segs=4)

    def around(
        self,
        area: shapely.Geometry,
        partly: bool,
        closed: shapely.Geometry,
        home: tuple[float, float] | None = None,
        spared: shapely.Geometry | None = None,
        needed: shapely.Geometry | None = None,
    ) -> Work[shapely.Polygon | None]:
        """Return a territory for an area, or None if there is none in which the robot can reach all of `needed`.

        If possible it includes the way to `home`, and leaves the other robots' homes and `spared` free. All are in m.
        """
        config, known, places = self._config, self._neighbours, self._neighbours.places
        gap = 3.0 * _GAP if partly else _GAP  # robots that part together each need room for a territory

        def reach(robot: int) -> float:
            return known.margins.footprint(robot) + (places.rho[robot] if robot in known.lost else 0.0)

        robots = [_wider(segment_of(places.span(robot).other), reach(robot) + gap) for robot in known.placed]
        taken = shapely.union_all([closed.buffer(_SEAM, join_style="mitre"), *robots])
        others = {index: peer.home for index, peer in enumerate(config.roster) if index != config.index and peer.flies}
        pads = [
            _wider(shapely.Point(pad[:2]), known.margins.footprint(index) + 0.3) for index, pad in others.items() if pad
        ]
        avoided, homes = shapely.union_all([taken, *pads]), [] if home is None else [shapely.Point(home)]
        best = avoided if spared is None else avoided.union(_wider(spared, self.clearance + self._leeway))
        planners: dict[shapely.Geometry, ShortestPaths] = {}  # by the region that they avoid
        for blocked, extra in dict.fromkeys([(best, (*homes,)), (avoided, (*homes,)), (avoided, ()), (taken, ())]):
            if blocked not in planners:
                planners[blocked] = yield from self._planner.past(blocked, self.clearance + 3.0 * _GAP)
            for leeway in (self._leeway, 5.0 * self._leeway):  # a winding corridor needs room to lose corners
                shape = self._joined(area, partly, blocked, planners[blocked], extra, self.clearance + leeway, needed)
                if shape is not None:
                    return shape
                yield _ATTEMPT
        return None

    def _joined(
        self,
        area: shapely.Geometry,
        partly: bool,
        blocked: shapely.Geometry,
        paths: ShortestPaths,
        extra: Sequence[shapely.Point],
        width: float,
        needed: shapely.Geometry | None,
    ) -> shapely.Polygon | None:
        here = segment_of(self._neighbours.here)
        free = area.difference(_wider(blocked, self.clearance + _GAP)) if partly else area
        if partly and area.distance(here) < width:  # leeway would shut in the robots that part with it
            free, width = free if area.area else _wider(here, _GAP).envelope, self.clearance + 4.0 * _GAP
        if free.is_empty:
            return None
        start = self._neighbours.here.points[0][:2]
        stops = sorted(shapely.get_parts(free).tolist(), key=here.distance)[:_PIECES]
        ends = [shapely.get_coordinates(shapely.shortest_line(each, here))[0] for each in (*stops, *extra)]
        ways = [paths.way(start, end) for end in ends if paths.leads(start, end) or not partly]
        lines = shapely.union_all([here, *[shapely.LineString(way) for way in ways if np.ptp(way, axis=0).any()]])
        margin = max(width - self._leeway, self.clearance) + _GAP
        padded = free.buffer(margin, join_style="mitre", mitre_limit=1.3) if partly else _wider(free, width)
        shape = self._own_part(padded.union(_wider(lines, width)).difference(blocked))
        if shape is None:
            return None
        inner = [part.buffer(_GAP) for part in shapely.get_parts(self.inner(shape))]
        reached = shapely.union_all([part for part in inner if part.intersects(here)])
        is_enough = reached.intersects(free) if partly else reached.covers(free)
        required = extra if needed is None else (*extra, needed)
        return shape if is_enough and all(reached.covers(each) for each in required) else None

    def ahead(self, shape: shapely.Polygon, goal: tuple[float, float] | None) -> shapely.Polygon | None:
        """Return the part of a territory that the robot needs on its way to a goal, m, or to stay where it is.

        Each such part is a little narrower than the last. None if it would no longer lead there.
        """
        here = self._neighbours.here
        way = [] if goal is None else [shapely.LineString(self._planner.way(here.points[0][:2], np.array(goal)))]
        needed = _wider(shapely.union_all([segment_of(here), *way]), self.clearance + 2.0 * self._leeway)
        part = self._own_part(needed.intersection(shape.buffer(-0.5 * _GAP, join_style="mitre")))
        if part is None or goal is None:
            return part
        planned = max(self.clearance + _GAP, self._planner.clearance)  # m, that its paths keep from a border
        passable = shapely.get_parts(part.buffer(-planned - _GAP, quad_segs=4))
        reached = shapely.union_all(passable[shapely.dwithin(passable, segment_of(here), self._leeway)])
        target = shapely.Point(goal)
        return part if reached.distance(target) <= self.inner(shape).distance(target) + self._leeway else None

    def clear_of_lost(self, area: shapely.Geometry, place: tuple[float, float]) -> tuple[float, float] | None:
        """Return the point of an area nearest to a place that is well outside the regions of all lost robots, m."""
        known, places = self._neighbours, self._neighbours.places
        lost = [robot for robot in known.placed if known.is_stationary(robot)]
        regions = [_wider(segment_of(places.span(each).other), known.closed_radius(each) + 0.3) for each in lost]
        free = area.buffer(-0.1).difference(shapely.union_all([shapely.Polygon(), *regions]))
        return None if free.is_empty else shapely.shortest_line(free, shapely.Point(place)).coords[0]

    def beside_lost(self, pad: tuple[float, float]) -> tuple[float, float]:
        """Return a pad, m, or the nearest point to it if a lost robot closes it."""
        if not len(self._config.fence):
            return pad
        inside = self.inner(shapely.Polygon(self._config.fence)).union(shapely.Point(pad).buffer(AT_PAD))
        return self.clear_of_lost(inside, pad) or pad

    def _own_part(self, shape: shapely.Geometry) -> shapely.Polygon | None:
        """Return the polygon of a shape that contains the robot, reduced from inside until the radio can carry it."""
        here = segment_of(self._neighbours.here)
        near = _wider(here, self.clearance + _GAP).intersection(shape)
        for tolerance in (0.0, *[0.05 * 2.0**step for step in range(8)]):
            reduced = (
                shape.buffer(-tolerance, join_style="mitre").simplify(tolerance).union(near) if tolerance else shape
            )
            for part in shapely.get_parts(reduced.simplify(0.002)).tolist():
                rings = shapely.get_rings(part)
                if (
                    part.contains(here)
                    and 0 < len(rings) <= 8
                    and shapely.count_coordinates(part) <= CORNERS + len(rings)
                ):
                    return part
        return None


def _wider(shape: shapely.Geometry, distance: float) -> shapely.Geometry:
    """Return a polygon with few corners that contains all points within a distance of a shape, m."""
    if distance > _WIDE:  # an octagon would reach metres further, and enclose a robot that passes there
        return shape.buffer(1.005 * distance, quad_segs=8)
    return shape.buffer(1.09 * distance, quad_segs=2)  # 1 / cos(22.5 degrees), and a little more
