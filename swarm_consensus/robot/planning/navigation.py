"""One robot's path planning: around or over walls, and around sensed obstacles, closed areas and lost robots.

The position of a lost robot is uncertain, so the safety filter keeps a wide distance from it. A robot within that
distance can only back away. A lost robot can block a passage, so the planner treats it as a wall wherever a path around
it exists. Where none exists, the planner ignores it, and robots wait in front of it, where an operator can see what
blocks them.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

import numpy as np
import shapely

from swarm_consensus.motion.behaviour import Aside, Rise, Task, Way, level, straight
from swarm_consensus.motion.deadlock.homotopy import HomotopyAlignment
from swarm_consensus.motion.excursion import Excursion
from swarm_consensus.motion.planning.budget import PER_TICK, Budget, resume
from swarm_consensus.motion.planning.overflight import NOBODY, Overflight
from swarm_consensus.motion.planning.passage import planning_walls
from swarm_consensus.motion.planning.path_guide import PathGuide, forwarding
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.motion.planning.robot_planners import RobotPlanners
from swarm_consensus.motion.planning.slow_areas import slow_areas
from swarm_consensus.motion.planning.wide_corners import WideCorners, widest_offset
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic, layout_of
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.clearances import parking_clearance
from swarm_consensus.safety.obstacles import Prism, blocking_walls, convex_pieces
from swarm_consensus.safety.rules.rovers.zones import zone_clearance
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.site_map import SiteMap
    from swarm_consensus.robot.planning.mapper import Mapper

GRAIN: Final = 0.05  # m; positions of lost robots are rounded to this, so that robots of one process share a map
SLACK: Final = 0.1  # m of extra distance, for the rounding, and because a path along the constraint's edge is slow
_RIM: Final = 1.0  # m outside such a wall, whose sides are chords of the true region


class PathsAroundFailed:
    """Paths in a map that changes only when robots are lost.

    `closed` are parking areas and what operators have closed, as walls. The other arguments are those of `Overflight`.
    """

    def __init__(
        self,
        altitude: float,
        ceiling: float,
        walls: Sequence[Prism],
        fence: Array,
        clearance: float,
        closed: Sequence[Prism] = (),
        planners: RobotPlanners | None = None,
    ) -> None:
        self._clearance = clearance
        self._closed = tuple(closed)
        self._among = partial(Overflight, altitude, ceiling, tuple(walls), fence, clearance, planners=planners)
        self._plain = self._among(self._closed)
        self._dead: tuple[tuple[float, ...], ...] = ()  # of each lost robot: x, y, z, the distance to keep, its tail; m
        self._past: Overflight | None = None  # the planner with lost robots as walls
        self.dead: tuple[Prism, ...] = ()  # these walls
        self._fence = fence
        self._columns: shapely.Geometry = shapely.Polygon()  # that lost robots close at all altitudes
        self._rim: shapely.Geometry = shapely.LineString()  # a little outside those

    def mind(
        self, neighbours: Neighbours, leeway: float, prepare: Callable[[Sequence[Prism]], Work[None]]
    ) -> Work[None]:
        """Update the positions of the lost robots, once `prepare` has added them to the map.

        Passing a running drone needs `leeway` beyond the separation, m.
        """
        # one that is away has no position, and none is in this robot's territory
        lost = [robot for robot in neighbours.lost if robot in neighbours.placed and not neighbours.is_apart]
        if not lost and not self._dead:
            return
        distance = np.array([neighbours.closed_radius(robot) for robot in lost])[:, None]
        points = np.round(np.hstack((neighbours.positions(lost), distance)) / GRAIN) * GRAIN
        places = neighbours.places
        tails = np.round(np.array([(places.u[robot], places.v[robot]) for robot in lost]) / GRAIN) * GRAIN
        dead: tuple[tuple[float, ...], ...] = tuple(
            [
                (x, y, math.inf if neighbours.keeps_column(robot) else z, kept, u, v)
                for robot, (x, y, z, kept), (u, v) in zip(lost, points.tolist(), tails.tolist(), strict=True)
            ]
        )
        dead += _narrows(neighbours, dead, leeway)
        if dead != self._dead:
            as_walls = tuple(map(self._wall, dead))
            yield from prepare(as_walls)
            self._dead = dead
            self.dead = as_walls
            self._past = self._among((*self._closed, *self.dead)) if dead else None
            walls = shapely.union_all([shapely.Polygon(wall.polygon) for wall in self.dead if wall.height == math.inf])
            columns = walls.buffer(self._clearance)
            room = shapely.Polygon(self._fence).buffer(-self._clearance - SLACK)
            self._rim = columns.buffer(_RIM).boundary.intersection(room)
            self._columns = shapely.Polygon() if self._rim.is_empty else columns

    def _wall(self, dead: tuple[float, ...]) -> Prism:
        """Return a wall that keeps paths as far from a lost robot as the safety filter does."""
        x, y, z, distance, u, v = dead
        around = shapely.MultiPoint([(x, y), (u, v)]).convex_hull.buffer(
            distance + SLACK - self._clearance, quad_segs=4
        )
        return Prism(shapely.get_coordinates(around)[:-1], z + distance - self._clearance)

    def waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        """Return the next waypoint, as `Overflight.waypoint` does."""
        if self._past is not None:
            start, end = self.outside(position), self.outside(goal)
            if self._past.leads(start, end):
                return self._past.waypoint(start, end, followers)
        return self._plain.waypoint(position, goal, followers)

    def outside(self, point: Array) -> Array:
        """Move a drone's start or goal, m, to the nearest free point if it is in the column of a lost robot."""
        if len(point) == 2 or not shapely.contains_xy(self._columns, point[0], point[1]):
            return point
        x, y = shapely.shortest_line(self._rim, shapely.Point(point[:2])).coords[0]
        return np.array((x, y, point[2]))

    def past_walls(self, position: Array, goal: Array) -> Array:
        """Return the next waypoint, ignoring lost robots."""
        return self._plain.waypoint(position, goal)

    def rise(self, position: Array, other: Array) -> float:
        """Return the climb that clears the walls towards another robot, as `Overflight.rise` does."""
        return self._plain.rise(position, other)

    def leads(self, position: Array, goal: Array) -> bool:
        """Return whether a path exists, ignoring lost robots."""
        return self._plain.leads(position, goal)

    def cut_off(self, position: Array, goal: Array) -> bool:
        """Return whether lost robots block every path between two free points, (d,) m."""
        past = self._past
        if past is None or past.leads(position, goal):
            return False
        return past.leads(position, position) and past.leads(goal, goal) and self._plain.leads(position, goal)


def _narrows(
    neighbours: Neighbours, dead: tuple[tuple[float, ...], ...], leeway: float
) -> tuple[tuple[float, ...], ...]:
    """Return a wall, in the form of `dead`, from each resting drone to a lost robot that leaves no way between them."""
    found: list[tuple[float, ...]] = []
    for robot in neighbours.census.running:
        hovers = not neighbours.pushes(robot) and math.hypot(*neighbours.velocity(robot)[:2]) < GRAIN
        if (hovers or neighbours.is_grounded(robot)) and neighbours.keeps_column(robot):
            east, north = round(neighbours.places.x[robot], 1), round(neighbours.places.y[robot], 1)
            apart = round(neighbours.margins.apart[robot], 1)
            for x, y, z, kept, u, v in dead:
                distance = shapely.LineString([(x, y), (u, v)]).distance(shapely.Point(east, north))
                if z == math.inf and distance < kept + apart + leeway:
                    found.append((east, north, z, apart, x, y))
    return tuple(found)


def _on_the_descent(position: Array, corner: Array, goal: Array) -> Array:
    """Raise a corner to an even descent along the path, m. A drone sinks slowly, and would otherwise wait there."""
    (x, y, z), (u, v, w), (east, north, level) = position.tolist(), corner.tolist(), goal.tolist()
    before, after = math.hypot(u - x, v - y), math.hypot(east - u, north - v)
    return np.array((u, v, max(w, z + (level - z) * before / (before + after)))) if level < z and after else corner


class PathPlanner:
    """Plans one robot's paths to its goal, to docks and to other robots. `clearance` from walls is in m.

    With a `geofence`, the corners of a drone's path lie between the floor and the ceiling above the terrain. The drone
    would otherwise spend its speed on a climb that it may not make, and creep around them.
    """

    def __init__(self, config: AgentConfig, clearance: float, geofence: Geofence | None = None) -> None:
        self._config = config
        self._geofence = geofence
        self.clearance = clearance
        self.budget = Budget(PER_TICK)  # of all searches of this robot
        self._planners = RobotPlanners(self.budget, _traffic_of(config))
        self._dims = config.vehicle.dims
        self._walls = planning_walls(config)
        self._back: PathGuide | None = None
        self._change: Work[None] | None = None  # of the map; the old paths serve until it has ended
        self.asked: Array | None = None  # (d,) m, the last goal given to `ahead`: where a behaviour may be heading
        self._parking_clearance = 0.0  # m, from the parking areas; 0 while they are open
        self._parking: tuple[Prism, ...] = ()  # the closed ones as walls
        self.excursion = Excursion(config.apart)
        self._off_limits: shapely.Geometry = shapely.Polygon()  # that the territories close to the setpoint
        self._borders: tuple[Prism, ...] = ()  # the same as walls
        self._areas = [shapely.Polygon(area.polygon) for area in config.parking]
        self.map: SiteMap | None = None  # None if no robot has a scanner
        self._mapper: Mapper | None = None
        if any(peer.sees for peer in config.roster):
            from swarm_consensus.robot.planning import mapper  # noqa: PLC0415 - other worlds start faster without it

            self._mapper = mapper.Mapper(config, clearance, self.budget, self.zones)
            self.map = self._mapper.site

    @property
    def zones(self) -> ZoneTraffic | None:
        """The state of the zones; None in a world without zones or `slow_areas`."""
        return self._planners.zones

    def follow_site(self) -> None:
        """Take over the map and the zones that the configuration has now. Call `reconfigure` next."""
        config = self._config
        self._planners = RobotPlanners(self.budget, _traffic_of(config))
        self._walls = planning_walls(config)
        self._back = None
        self._parking_clearance = 0.0
        self._parking = ()
        self._areas = [shapely.Polygon(area.polygon) for area in config.parking]
        if self._mapper is not None:
            self._mapper.zones = self.zones

    def reconfigure(self, task: Task, fence: Array, ceiling: float) -> None:
        """Reconfigure for a task, a fence (m, 2) m and a ceiling, m."""
        config, altitude = self._config, _altitude(self._config, task)
        mapper, ordered = self._mapper, fence
        self._settings = task, fence, ceiling
        self._change = None
        fence, closed = self._changes(fence)
        closed = (*closed, *self._parking, *self._borders)
        known = self._known = self._guidance(task, fence, closed)
        offset = widest_offset(config.vehicle, config.roster[config.index].speed)
        self._corners = WideCorners(known, offset) if offset else None
        sensed = (
            None if mapper is None else mapper.reconfigure(known, altitude, ordered, (*self._parking, *self._borders))
        )
        self.guidance: PathGuide = known if sensed is None else sensed
        highest = ceiling - config.vehicle.headroom if self._dims == 3 else 0.0
        walled = config.obstacles or not known.open  # concave corners of a fence are walls too
        self._among_dead = partial(
            PathsAroundFailed, altitude, highest, self._walls, fence, self.clearance, closed, self._planners
        )
        self._paths = self._among_dead() if walled else None
        blocks = bool(config.blocking) or (sensed is not None and config.walls_block)
        is_through = not blocks or bool(config.wall_ranges)
        is_patient = task.behaviour == "go_to" and not is_through and sensed is None
        self._company = HomotopyAlignment(config.index, known, config.obstacles, is_through, sensed, is_patient)

    @property
    def lasting_guidance(self) -> PathGuide:
        """`guidance` for a behaviour, which keeps it while parking areas and territories close and open."""
        return forwarding(self, "guidance") if self._areas or self._config.apart else self.guidance

    def close(self, region: shapely.Geometry, clearance: float) -> None:
        """Plan at this clearance, m, from the region that the territories close."""
        if region.is_empty and not self._borders:
            return
        self._off_limits, wider = (
            region.buffer(clearance - GRAIN, quad_segs=4),
            self._as_wall(region, clearance + GRAIN),
        )
        pieces = [] if wider.is_empty else convex_pieces(wider)
        self._borders = tuple([Prism(shapely.get_coordinates(piece)[:-1], math.inf) for piece in pieces])
        self._change = self._closing()
        self._resume_change()

    @property
    def is_changing(self) -> bool:
        """Whether the paths do not know the latest closed areas or lost robots yet."""
        return self._change is not None

    def _closing(self) -> Work[None]:
        yield from self._preparing(())
        task, fence, ceiling = self._settings
        self.reconfigure(task, fence, ceiling)

    def _preparing(self, dead: Sequence[Prism]) -> Work[None]:
        return self.preparing(self._settings[0], self._settings[1], dead)

    def preparing(self, task: Task, ordered: Array, dead: Sequence[Prism] = ()) -> Work[None]:
        """Build the map for a task and a fence, with all closed areas and these lost robots, for a later use."""
        (fence, closed), altitude = self._changes(ordered), _altitude(self._config, task)
        lasting, added = [
            [wall.polygon for wall in blocking_walls(some, altitude, self.clearance)]
            for some in (self._walls, (*closed, *self._parking, *self._borders, *dead))
        ]
        yield from self._planners.preparing(lasting, added, fence, self.clearance)

    def _resume_change(self) -> None:
        if self._change is not None and resume(self._change, self.budget):
            self._change = None

    def _as_wall(self, region: shapely.Geometry, clearance: float) -> shapely.Geometry:
        return region.buffer(max(clearance - self.clearance, 0.0), join_style="mitre", mitre_limit=1.2)

    def past(self, region: shapely.Geometry, clearance: float) -> Work[ShortestPaths]:
        """Return the paths among the known walls that also keep a clearance, m, from a region."""
        while self._change is not None:  # not `yield from`, which would end the change if this work is dropped
            cost = next(self._change, None)
            if cost is None:
                self._change = None
            else:
                yield cost
        if region.is_empty:
            return self._known
        return (yield from self._known.adding(self._as_wall(region, clearance)))

    def pay_for_goal(self) -> bool:
        """Charge the search for a new goal; return False if this tick has no time for another."""
        has_time = self.budget.has_share
        self.budget.spent += self._known.goal_cost
        return has_time

    def way(self, position: Array, goal: Array) -> Array:
        """Return the path among the known walls, (k, 2) m."""
        return self._known.way(position, goal)

    def distance(self, position: Array, goal: Array) -> float:
        """Return the length of a path, m; while none is known, twice the straight distance."""
        found: float = self.guidance.distance(position[: self._dims], goal[: self._dims])
        return found if math.isfinite(found) else 2.0 * math.dist(position[:2], goal[:2])

    def _mind_parking(self, is_closed: bool) -> None:
        """Plan around the parking areas while they are closed, as far from them as the safety filter stays."""
        clearance = parking_clearance(self._config) if is_closed else 0.0
        if clearance == self._parking_clearance:
            return
        wider = [area.buffer(clearance - self.clearance + GRAIN, quad_segs=4) for area in self._areas if is_closed]
        self._parking = tuple([Prism(shapely.get_coordinates(area.exterior)[:-1], math.inf) for area in wider])
        self._parking_clearance = clearance
        self._back = None
        self._change = self._closing()

    def closed_at(self, x: float, y: float) -> str:
        """Name the closed parking area, zone or territory that keeps the robot from a point, m; '' if none does."""
        if self._borders and shapely.intersects_xy(self._off_limits, x, y):
            return "a territory"
        if self._parking:
            point = shapely.Point(x, y)
            for number, area in enumerate(self._areas):
                if area.distance(point) < self._parking_clearance - GRAIN:
                    return f"parking area {number + 1}"
        zones = self.zones
        return "" if zones is None else zones.closed_at(x, y)

    def floor_at(self, x: float, y: float) -> float:
        """Return the lowest altitude at which a setpoint above a point, m, clears the mapped walls, m."""
        point, floor = shapely.Point(x, y), 0.0
        for wall in self._walls:
            if shapely.Polygon(wall.polygon).distance(point) < self.clearance:
                floor = max(floor, float(wall.height) + self.clearance + GRAIN)
        return floor

    def above_walls(self, goal: Array, level: Callable[[float], float]) -> float:
        """Return the altitude of a goal, (3,) m, raised above a wall under it if `level`, the band, allows."""
        x, y, z = goal.tolist()
        floor = self.floor_at(x, y)
        return level(max(z, floor) if floor <= level(floor) else z)

    def _changes(self, fence: Array) -> tuple[Array, tuple[Prism, ...]]:
        """Return the world's fence, and what an ordered geofence closes of it as walls, so that the map is reused."""
        lasting = self._config.fence
        if not self._config.obstacles or np.array_equal(fence, lasting):  # without walls a new map is cheap
            return fence, ()
        outside = shapely.Polygon(lasting).difference(shapely.Polygon(fence))
        corners = [shapely.get_coordinates(piece)[:-1] for piece in convex_pieces(outside)]
        return lasting, tuple([Prism(polygon, math.inf) for polygon in corners])

    def _guidance(self, task: Task, fence: Array, closed: Sequence[Prism] = ()) -> ShortestPaths:
        """Prepare shortest paths around the obstacles; for a drone, those that reach its altitude."""
        blocking = blocking_walls(self._walls, _altitude(self._config, task), self.clearance)
        lasting, added = [wall.polygon for wall in blocking], [wall.polygon for wall in closed]
        guidance = self._planners.among(lasting, added, fence, self.clearance)
        if task.goal is not None:
            guidance.prepare(task.goal)
        return guidance

    def update(self, context: TickContext) -> None:
        """Map the scans. Update the lost robots once per second, since a new map is expensive.

        In the open a robot backs away from one lost robot and goes around it, but it can get stuck between several.
        The region of a drone with inertia is so wide that one is enough.
        """
        self.budget.spent = 0
        self._planners.work()
        if self._areas:
            self._mind_parking(context.neighbours.parking_closed)
        if self._mapper is not None:
            self._mapper.update(context, self.dead)
        self._company.held_back.update(
            [limit.robot for limit in context.active if limit.kind in {"link", "sight"} and limit.robot is not None]
        )
        if context.tick % self._config.rate == 0 and self._change is None:
            self._mind_lost(context)
        self._resume_change()

    def _mind_lost(self, context: TickContext) -> None:
        revisits = len(self._settings[0].points) > 0  # it would pass a lost robot in every lap
        tolerated = 0 if revisits or (self._dims == 3 and self._config.vehicle.trails) else 1
        if self._paths is None and len(context.neighbours.lost) > tolerated and len(self._config.fence):
            self._paths = self._among_dead()
        if self._paths is not None:
            me = self._config.roster[self._config.index]
            leeway = me.speed * (me.silence + 2.0 * self._config.period)
            self._change = self._paths.mind(context.neighbours, leeway, self._preparing)

    @property
    def dead(self) -> tuple[Prism, ...]:
        """The lost robots as walls, if the planner is in use."""
        return () if self._paths is None else self._paths.dead

    @property
    def rise(self) -> Rise:
        """The function that gives the climb to clear the walls towards another robot."""
        return level if self._paths is None or self._dims == 2 else self._paths.rise

    def ahead(self, position: Array, goal: Array) -> Array:
        """Return the next waypoint towards any point, (d,) m."""
        self.asked = goal
        return self._waypoint(position, goal)

    def beside_lost(self, place: tuple[float, float]) -> tuple[float, float]:
        """Return a drone's landing place, m, or the nearest point to it that no lost robot closes."""
        if self._paths is None or self._dims == 2:
            return place
        x, y, _ = self._paths.outside(np.array((place[0], place[1], 0.0))).tolist()
        return x, y

    def past_known(self, position: Array, goal: Array) -> Array:
        """Return `ahead` for a setpoint that moves without its vehicle, which sensed obstacles do not concern."""
        self.asked = goal
        return goal if self._paths is None else self._paths.waypoint(position, goal)

    def _waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        ahead = goal if self._paths is None else self._paths.waypoint(position, goal, followers)
        if self._corners is not None and ahead is not goal and not self.dead:
            ahead = self._corners.aim(position, ahead, goal)
        if ahead is not goal and self._dims == 3 and self._config.vehicle.trails:
            ahead = _on_the_descent(position, ahead, goal)
        geofence = self._geofence
        if ahead is not goal and geofence is not None and geofence.ground_rule is not None:
            x, y, z = ahead.tolist()
            ahead = np.array((x, y, geofence.above_ground(x, y, z)))
        return ahead if self._mapper is None else self._mapper.paths.around(position, goal, ahead)

    def past_walls(self, position: Array, goal: Array) -> Array:
        """Return the next waypoint, ignoring sensed obstacles and lost robots."""
        return goal if self._paths is None else self._paths.past_walls(position, goal)

    def leads(self, position: Array, goal: Array) -> bool:
        """Return whether a path around or over the walls joins two free points, (d,) m."""
        return self._paths is None or self._paths.leads(position, goal)

    def cut_off(self, position: Array, goal: Array) -> bool:
        """Return whether lost robots block every path between two points, (d,) m."""
        return self._paths is not None and self._paths.cut_off(position, goal)

    def to_goal(self, neighbours: Neighbours, goal: Array | None) -> Way | None:
        """Return the waypoint function for the mission's goal; None without a goal or without walls."""
        if goal is None or (self._paths is None and self._mapper is None):
            return None
        if self._dims == 2 or not self._config.blocking:  # it needs no line of sight over walls
            return self._waypoint
        return partial(self._waypoint, followers=neighbours.positions(neighbours.links.maintained))

    def back_inside(self, aim: Array) -> Way:
        """Return the waypoint function from outside an ordered geofence to a point inside, (3,) m."""
        if self._back is None:
            known = self._guidance(Task("go_to", goal=aim), self._config.fence, self._parking)
            self._back = known if self._mapper is None else self._mapper.way_back(known)
        return self._back.waypoint

    def beside(self, context: TickContext) -> Aside:
        """Return the function that passes walls on the same side as the linked robots."""
        if context.neighbours.link_state.network is None:
            return straight
        return lambda ahead, goal: self.in_company(context, ahead, goal)  # a `partial` would hand out the context

    def in_company(self, context: TickContext, ahead: Array, goal: Array) -> Array:
        """Return the waypoint that keeps this robot on its neighbours' side of walls; alone it would take `ahead`."""
        network = context.neighbours.link_state.network
        followed = None if network is None else self._company.followed(context.reference, network, goal)
        if followed is None or followed not in context.neighbours.links.maintained:
            return ahead
        aim = ahead.copy()  # keep the altitude: the path may lead over a wall
        aim[:2] = context.neighbours.positions([followed])[0, :2]
        # a link through a wall is not a path
        is_path = self._config.blocking and not self._config.wall_ranges and self._mapper is None
        return aim if is_path else self.guidance.waypoint(context.reference, aim)


def _traffic_of(config: AgentConfig) -> ZoneTraffic | None:
    speed, kept, slow = config.roster[config.index].speed, zone_clearance(config.vehicle), slow_areas(config)
    return ZoneTraffic(layout_of(config.zones, speed, kept, slow)) if config.zones or slow else None


def _altitude(config: AgentConfig, task: Task) -> float:
    """Return the planning altitude, m: the goal's or the robot's own, or 0 if it must keep ground robots in sight."""
    if config.vehicle.dims == 2 or (task.grounded and config.blocking):
        return 0.0
    return task.altitude if task.goal is None else float(task.goal[2])
