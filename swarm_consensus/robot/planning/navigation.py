"""One robot's path planning: around walls, closed areas and lost robots.

`extensions` adds what only some robots need: flight over walls, wide corners, the costs of zones, and a map of scans.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING

import numpy as np
import shapely

from swarm_consensus.motion.behaviour import Aside, Rise, Task, Way, level, straight
from swarm_consensus.motion.excursion import Excursion
from swarm_consensus.motion.planning.budget import PER_TICK, Budget, resume
from swarm_consensus.motion.planning.level_paths import NOBODY, PlanningSpace, outlines_at
from swarm_consensus.motion.planning.path_guide import PathGuide, forwarding
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.motion.planning.robot_planners import RobotPlanners
from swarm_consensus.motion.planning.wall_distances import planning_walls
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.closed_areas import TOLERANCE, ClosedAreas, fence_as_walls
from swarm_consensus.robot.planning.extensions import costs_for, manoeuvres_for, mapping_for
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.lost_robot_paths import PathsAroundLost
from swarm_consensus.robot.planning.same_side import SameSide
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.site_map import SiteMap
    from swarm_consensus.motion.planning.zone_costs import ZoneTraffic


class PathPlanner:
    """Plans one robot's paths to its goal, to other places and to other robots. `clearance` from walls is in m.

    Call `reconfigure` before the first query, and `update` in every tick. With a `geofence`, a drone's paths follow
    the terrain.
    """

    # `reconfigure` sets these
    guidance: PathGuide  # the paths among known and sensed obstacles
    _known: ShortestPaths  # those among the known walls and the closed areas
    _task: Task
    _goal: Array | None  # (3,) m, of the task or of a trip
    _fence: Array  # (m, 2) m, in force
    _ceiling: float  # m
    _space: PlanningSpace
    _same_side: SameSide

    def __init__(self, config: AgentConfig, clearance: float, geofence: Geofence | None = None) -> None:
        self._config = config
        self._geofence = geofence
        self._dims: int = config.vehicle.dims
        self.clearance = clearance
        self.budget = Budget(PER_TICK)  # of all searches of this robot
        self.asked: Array | None = None  # (d,) m, the last goal given to `ahead`: where a behaviour may be heading
        self.excursion = Excursion(config.apart)
        self._planners = RobotPlanners(self.budget, costs_for(config))
        self._walls = planning_walls(config)
        self._closed = ClosedAreas(config, clearance)
        self._mapping = mapping_for(config, clearance, self.budget)
        self.map: SiteMap | None = self._mapping.site_map()  # None if no robot has a scanner
        self._paths: PathsAroundLost | None = None  # None on open ground, where every path is straight
        self._way_back: PathGuide | None = None  # into an ordered geofence
        self._change: Work[None] | None = None  # of the map; the old paths serve until it has ended

    # Changes of the map

    def follow_site(self) -> None:
        """Take over the site that the configuration has. Call `reconfigure` next."""
        self._planners = RobotPlanners(self.budget, costs_for(self._config))
        self._walls = planning_walls(self._config)
        self._closed.follow_site()
        self._way_back = None

    def reconfigure(self, task: Task, goal: Array | None, fence: Array, ceiling: float) -> None:
        """Reconfigure for a task, its present goal (3,) m, a fence (m, 2) m and a ceiling, m."""
        config = self._config
        self._task = task
        self._goal = goal
        self._fence = fence
        self._ceiling = ceiling
        self._change = None
        altitude = _altitude(config, task, goal)
        highest = ceiling - config.vehicle.headroom if self._dims == 3 else 0.0
        outer_fence, outside = fence_as_walls(config, fence)
        closed = (*outside, *self._closed.walls)
        self._space = PlanningSpace(altitude, highest, self._walls, closed, outer_fence, self.clearance, self._planners)
        known = self._shortest_paths(goal, altitude, outer_fence, closed)
        sensed = self._mapping.reconfigure(known, altitude, fence, self._closed.walls)
        self._known = known
        self.guidance = known if sensed is None else sensed
        has_walls = bool(config.obstacles) or not known.open  # concave corners of a fence are walls too
        self._paths = self._new_paths() if has_walls else None
        self._same_side = SameSide(config, task, known, sensed)

    def head_for(self, goal: Array | None) -> bool:
        """Change only the goal, (3,) m. Return False if that needs the paths of another altitude, by `reconfigure`."""
        if _altitude(self._config, self._task, goal) != self._space.altitude:
            return False
        self._goal = goal
        if goal is not None:
            self._known.prepare(goal)
        self._same_side.restart()
        return True

    def _shortest_paths(
        self, goal: Array | None, altitude: float, fence: Array, closed: Sequence[Prism]
    ) -> ShortestPaths:
        """Prepare the paths around the closed areas and the walls; for a drone, the walls that reach an altitude, m."""
        lasting = outlines_at(self._walls, altitude, self.clearance)
        paths = self._planners.among(lasting, [wall.polygon for wall in closed], fence, self.clearance)
        if goal is not None:
            paths.prepare(goal)
        return paths

    def _new_paths(self) -> PathsAroundLost:
        return PathsAroundLost(self._space, manoeuvres_for(self._config, self._known, self._geofence))

    def preparing(self, task: Task, goal: Array | None, ordered: Array, dead: Sequence[Prism] = ()) -> Work[None]:
        """Build the map for a later `reconfigure`, with all closed areas and these lost robots."""
        fence, outside = fence_as_walls(self._config, ordered)
        altitude = _altitude(self._config, task, goal)
        lasting = outlines_at(self._walls, altitude, self.clearance)
        added = outlines_at((*outside, *self._closed.walls, *dead), altitude, self.clearance)
        yield from self._planners.preparing(lasting, added, fence, self.clearance)

    def _preparing_with(self, lost: Sequence[Prism]) -> Work[None]:
        return self.preparing(self._task, self._goal, self._fence, lost)

    def close(self, region: shapely.Geometry, clearance: float, name: str) -> None:
        """Plan at a clearance, m, from a region, in place of the one closed before. `closed_at` returns its `name`."""
        if self._closed.set_region(region, clearance, name):
            self._change = self._following_closures()
            self._resume_change()

    def _following_closures(self) -> Work[None]:
        yield from self._preparing_with(())
        self.reconfigure(self._task, self._goal, self._fence, self._ceiling)

    @property
    def is_changing(self) -> bool:
        """Whether the paths do not know the latest closed areas or lost robots yet."""
        return self._change is not None

    def _resume_change(self) -> None:
        if self._change is not None and resume(self._change, self.budget):
            self._change = None

    def update(self, context: TickContext) -> None:
        """Do one tick's work. Lost robots are updated only once per second, since a new map is expensive."""
        self.budget.spent = 0
        self._planners.work()
        if self._closed.has_parking and self._closed.set_parking(context.neighbours.parking_closed):
            self._way_back = None
            self._change = self._following_closures()
        self._mapping.update(context, self.dead, self.zones)
        self._same_side.update(context)
        if context.tick % self._config.rate == 0 and self._change is None:
            self._update_lost(context.neighbours)
        self._resume_change()

    def _update_lost(self, neighbours: Neighbours) -> None:
        config = self._config
        if self._paths is None and len(neighbours.lost) > self._tolerated_lost() and len(config.fence):
            self._paths = self._new_paths()
        if self._paths is not None:
            me = config.roster[config.index]
            leeway = me.speed * (me.silence + 2.0 * config.period)
            self._change = self._paths.update(neighbours, leeway, self._preparing_with)

    def _tolerated_lost(self) -> int:
        """Return how many lost robots the robot passes on open ground without a path.

        It backs away from one and goes around it, but it can get stuck between several.
        """
        revisits = len(self._task.points) > 0  # it would pass a lost robot in every lap
        keeps_wide = self._dims == 3 and self._config.vehicle.trails  # one region is enough to trap it
        is_indoors = self._task.behaviour == "explore" and self.map is not None  # one may close a door
        return 0 if revisits or keeps_wide or is_indoors else 1

    # What the map contains

    @property
    def dead(self) -> tuple[Prism, ...]:
        """The lost robots as walls, if the paths lead around them."""
        return () if self._paths is None else self._paths.walls

    @property
    def zones(self) -> ZoneTraffic | None:
        """The state of the zones; None on a site without zones or slow areas."""
        return self._planners.zones

    def closed_at(self, x: float, y: float) -> str:
        """Name the closed region, parking area or zone that keeps the robot from a point, m; '' if none does."""
        name = self._closed.name_at(x, y)
        zones = self.zones
        return name if name or zones is None else zones.closed_at(x, y)

    def floor_at(self, x: float, y: float) -> float:
        """Return the lowest altitude at which a setpoint above a point, m, clears the mapped walls, m."""
        point = shapely.Point(x, y)
        floor = 0.0
        for wall in self._walls:
            if shapely.Polygon(wall.polygon).distance(point) < self.clearance:
                floor = max(floor, float(wall.height) + self.clearance + TOLERANCE)
        return floor

    def above_walls(self, goal: Array, level: Callable[[float], float]) -> float:
        """Return the altitude of a goal, (3,) m, raised above a wall under it if `level`, the band, allows."""
        x, y, z = goal.tolist()
        floor = self.floor_at(x, y)
        return level(max(z, floor) if floor <= level(floor) else z)

    def beside_lost(self, place: tuple[float, float]) -> tuple[float, float]:
        """Return a drone's landing place, m, or the nearest point to it that no lost robot closes."""
        if self._paths is None or self._dims == 2:
            return place
        x, y, _ = self._paths.outside_columns(np.array((place[0], place[1], 0.0))).tolist()
        return x, y

    # Whole paths

    @property
    def lasting_guidance(self) -> PathGuide:
        """`guidance` for a behaviour, which keeps it while areas close and open."""
        may_change = self._closed.has_parking or self._config.apart
        return forwarding(self, "guidance") if may_change else self.guidance

    def way(self, position: Array, goal: Array) -> Array:
        """Return the path among the known walls, (k, 2) m."""
        return self._known.way(position, goal)

    def distance(self, position: Array, goal: Array) -> float:
        """Return the length of a path, m; while none is known, twice the straight distance."""
        found: float = self.guidance.distance(position[: self._dims], goal[: self._dims])
        return found if math.isfinite(found) else 2.0 * math.dist(position[:2], goal[:2])

    def leads(self, position: Array, goal: Array) -> bool:
        """Return whether a path around or over the walls joins two free points, (d,) m."""
        return self._paths is None or self._paths.plain.leads(position, goal)

    def cut_off(self, position: Array, goal: Array) -> bool:
        """Return whether lost robots block every path between two points, (d,) m."""
        return self._paths is not None and self._paths.cut_off(position, goal)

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
        return (yield from self._known.adding(self._closed.as_wall(region, clearance)))

    def pay_for_goal(self) -> bool:
        """Charge the search for a new goal; return False if this tick has no time for another."""
        has_time = self.budget.has_share
        self.budget.spent += self._known.goal_cost
        return has_time

    # Waypoints

    def ahead(self, position: Array, goal: Array) -> Array:
        """Return the next waypoint towards any point, (d,) m."""
        self.asked = goal
        return self._waypoint(position, goal)

    def _waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        waypoint = goal
        paths = self._paths
        if paths is not None:
            waypoint = paths.waypoint(position, goal, followers)
            if waypoint is not goal:
                waypoint = paths.manoeuvres.aim(position, waypoint, goal, bool(paths.walls))
        return self._mapping.around(position, goal, waypoint)

    def past_known(self, position: Array, goal: Array) -> Array:
        """Return `ahead` for a setpoint that moves without its vehicle, which sensed obstacles do not concern."""
        self.asked = goal
        return goal if self._paths is None else self._paths.waypoint(position, goal)

    def past_walls(self, position: Array, goal: Array) -> Array:
        """Return the next waypoint, ignoring sensed obstacles and lost robots."""
        return goal if self._paths is None else self._paths.plain.waypoint(position, goal)

    def to_goal(self, neighbours: Neighbours, goal: Array | None) -> Way | None:
        """Return the waypoint function for the mission's goal; None without a goal or without walls."""
        if goal is None or (self._paths is None and self.map is None):
            return None
        if self._dims == 2 or not self._config.blocking:  # it needs no line of sight over walls
            return self._waypoint
        return partial(self._waypoint, followers=neighbours.positions(neighbours.links.maintained))

    def back_inside(self, aim: Array) -> Way:
        """Return the waypoint function from outside an ordered geofence to a point inside, (3,) m."""
        if self._way_back is None:
            altitude = 0.0 if self._dims == 2 else float(aim[2])
            known = self._shortest_paths(aim, altitude, self._config.fence, self._closed.parking)
            self._way_back = self._mapping.way_back(known)
        return self._way_back.waypoint

    @property
    def rise(self) -> Rise:
        """The function that gives the climb to clear the walls towards another robot."""
        return level if self._paths is None or self._dims == 2 else self._paths.plain.rise

    def beside(self, context: TickContext) -> Aside:
        """Return the function that passes walls on the same side as the linked robots."""
        if context.neighbours.link_state.network is None:
            return straight
        return lambda ahead, goal: self.in_company(context, ahead, goal)  # a `partial` would hand out the context

    def in_company(self, context: TickContext, ahead: Array, goal: Array) -> Array:
        """Return the waypoint that keeps this robot on its neighbours' side of walls; alone it would take `ahead`."""
        return self._same_side.waypoint(context, ahead, goal)


def _altitude(config: AgentConfig, task: Task, goal: Array | None) -> float:
    """Return the planning altitude, m: the goal's or the robot's own, or 0 if it must keep ground robots in sight."""
    if config.vehicle.dims == 2 or (task.grounded and config.blocking):
        return 0.0
    return task.altitude if goal is None else float(goal[2])
