"""Selects a free landing spot, and measures the robot's progress towards it."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.utilities.arrays import Array, spatial

NOISE: Final = 0.05  # m, tolerance for noise in the positions of stationary robots
_PROGRESS: Final = 0.2  # m, minimum approach that counts as progress
_RINGS: Final = 12  # rings of candidate spots around the preferred one, half a separation apart
_CHANGES: Final = 5  # a change of spot counts as progress at most this many times
_PASSING_S: Final = 5  # for which a drone in flight may be in the way before a return gives up its pad
_CORNERS: Final = 50  # maximum number of corners when a path is measured


class LandingSite:
    def __init__(self, config: AgentConfig, geofence: Geofence, planner: PathPlanner) -> None:
        self._config = config
        self._geofence = geofence
        self._planner = planner
        me = config.roster[config.index]
        self._clearance: float = planner.clearance  # m, from walls and the fence
        self._step = me.radius + me.reach + me.localisation[0]  # m
        self._walls = PerSite(config, lambda: shapely.STRtree([shapely.Polygon(e.polygon) for e in config.obstacles]))
        self._aimed = (0.0, 0.0)  # m
        self._preferred = (0.0, 0.0)  # that point or, from afar, the nearest one outside the regions of lost robots
        self.spot = (0.0, 0.0)
        self._watch = ProgressWatch(_PROGRESS, 2.0 * self._step)
        self._changes = 0
        self._occupied = 0  # s for which the preferred spot has been occupied

    @property
    def stalled(self) -> float:
        """The time without progress, s."""
        return self._watch.idle

    def aim(self, x: float, y: float) -> None:
        """Begin a landing with a preferred spot, m."""
        self._aimed = (x, y)
        self._preferred = (x, y)
        self.spot = (x, y)
        self._watch.restart()
        self._changes = 0
        self._occupied = 0

    def review(self, neighbours: Neighbours, here: Array, settled: bool, returns: bool = False) -> None:
        """Choose another spot if this one is occupied, and measure progress. Call this once per second.

        `here` is the setpoint, (3,) m. `settled` is true once the descent has begun. The robot then keeps its spot even
        if the preferred one becomes free. A robot that `returns` to its pad lets drones in flight pass first.
        """
        is_away = returns or math.dist(here[:2], self._aimed) > self._step  # as after giving way to a lost drone
        if is_away and neighbours.liveness.has_quorum:
            self._preferred = self._planner.beside_lost(self._aimed)
        excursion = self._planner.excursion
        outside = excursion.area.distance(shapely.Point(self._preferred))  # NaN without a territory
        if 0.0 < outside <= self._step:  # no ring of candidates may meet a narrow territory
            x, y = shapely.shortest_line(excursion.area, shapely.Point(self._preferred)).coords[0]
            self._preferred = (x, y)
        kept = (self.spot,) if settled else (self._preferred, self.spot)
        near = self.is_near(here)
        others = [robot for robot in neighbours.placed if self._is_in_the_way(neighbours, robot, near)]
        self._occupied = 0 if self._is_free(neighbours, others, self._preferred, -NOISE) else self._occupied + 1
        if returns and self._occupied <= _PASSING_S:
            others = [robot for robot in others if self._is_in_the_way(neighbours, robot, False)]
        spot = next((each for each in kept if self._is_free(neighbours, others, each, -NOISE)), None)
        if math.isfinite(excursion.time_left) and outside > self._step:  # it can reach its home once it has released
            spot = self._preferred
        spot = spot or self._nearest_free(neighbours, others, here, is_away) or self.spot
        if spot != self.spot and self._changes < _CHANGES:
            self._watch.restart()
            self._changes = self._changes + 1
        self.spot = spot
        self._watch.elapse(1.0)
        peak = self._peak(here, spot)  # the drone has to climb there, and then to descend from there
        place = spatial(here) if returns else (0.0, 0.0, 0.0)  # the way home may lead around a lost robot
        self._watch.approach(self.way_to(here, spot) + (peak - float(here[2])) + peak, place)

    def is_near(self, here: Array) -> bool:
        """Return whether a setpoint, (3,) m, is within three separations of the preferred spot."""
        return math.dist(here[:2], self._preferred) < 6.0 * self._step

    def passes_lost(self, neighbours: Neighbours, pad: tuple[float, float]) -> bool:
        """Return whether the straight way to a pad, m, leads near a robot that was lost while it moved."""
        places, here = neighbours.places, neighbours.here
        return any(
            shapely.LineString([(here.x, here.y), pad]).distance(shapely.Point(places.x[robot], places.y[robot]))
            < 2.0 * neighbours.closed_radius(robot)
            for robot in neighbours.lost
            if robot in neighbours.placed and not neighbours.is_grounded(robot)
        )

    def _peak(self, here: Array, place: tuple[float, float]) -> float:
        """Return the altitude that suffices to get from `here`, (3,) m, over the terrain to a point, m."""
        (x, y, z), (u, v), terrain = here.tolist(), place, self._config.terrain
        if terrain is None:
            return float(z)
        return max(float(z), terrain.top(min(x, u), min(y, v), max(x, u), max(y, v)) + terrain.clearance)

    def way_to(self, here: Array, place: tuple[float, float]) -> float:
        """Return the length of the path around the obstacles to a point, m."""
        dims = self._config.vehicle.dims
        position, goal, length = here[:dims], np.array([*place, here[2]])[:dims], 0.0
        for _ in range(_CORNERS):
            corner = self._planner.past_walls(position, goal)
            step = math.dist(position, corner)
            if step < NOISE:
                break
            position, length = corner, length + step
        return length + math.dist(position, goal)

    def below(self, neighbours: Neighbours) -> list[int]:
        """Return the robots that are estimated to be in the column below this one.

        A lost drone above does not count. If both are cut off, only the upper one then moves aside, blind as it is.
        """
        found = []
        for robot in neighbours.placed:
            gap = neighbours.gap(robot)
            is_above = min(gap.other.z, gap.other.w) > max(gap.own.z, gap.own.w) + neighbours.margins.high[robot]
            is_near = gap.across < neighbours.margins.least(robot) - NOISE
            if is_near and not is_above and self._is_in_the_way(neighbours, robot, True):
                found.append(robot)
        return found

    def has_traffic(self, neighbours: Neighbours) -> bool:
        """Return whether a drone in flight, which may soon be gone, is near enough to be in the way."""
        return any(
            self._config.roster[robot].flies
            and not neighbours.is_grounded(robot)
            and neighbours.places.gap[robot] < 2.0 * neighbours.closed_radius(robot)
            for robot in neighbours.census.running
        )

    def is_open(self, place: tuple[float, float], ordered: bool = False) -> bool:
        """Return whether a point, m, is clear of obstacles and closed areas, and inside the fence or `ordered` one."""
        point, least = shapely.Point(place), self._clearance - NOISE
        corners = self._geofence.corners if ordered else self._config.fence
        if len(self._walls().query(point, predicate="dwithin", distance=least)) or self._planner.closed_at(*place):
            return False
        if not len(corners):
            return True
        fence = shapely.Polygon(corners)
        return bool(fence.contains(point) and fence.exterior.distance(point) >= least)

    def _is_in_the_way(self, neighbours: Neighbours, robot: int, near: bool) -> bool:
        """Return whether another robot can block a spot.

        A drone in normal flight counts only once this robot is `near` the spot, since it may have flown on by then.
        """
        places, peer = neighbours.places, self._config.roster[robot]
        lowest = min(places.z[robot], places.w[robot])
        if (
            not peer.flies
            or robot in neighbours.silent.absent
            or neighbours.descends(robot)
            or lowest - ground_at(self._config.terrain, places.x[robot], places.y[robot]) < peer.height + _PROGRESS
        ):
            return True
        own = max(neighbours.here.z, neighbours.here.w)
        return near and self._config.vehicle.dims == 3 and (lowest < own - 0.5 or self.stalled > 3 > lowest - own)

    def _is_free(self, neighbours: Neighbours, others: list[int], place: tuple[float, float], spare: float) -> bool:
        places = neighbours.places
        for robot in others:
            # an uncertainty larger than the search area cannot be avoided, so avoid only the estimated position
            least = (
                neighbours.margins.apart[robot]
                if neighbours.margins.apart[robot] < _RINGS * self._step
                else neighbours.margins.least(robot)
            )
            if math.hypot(place[0] - places.x[robot], place[1] - places.y[robot]) < least + spare:
                return False
        return self.is_open(place, ordered=True)

    def _nearest_free(
        self, neighbours: Neighbours, others: list[int], here: Array, is_away: bool
    ) -> tuple[float, float] | None:
        """Return the free spot nearest to the preferred one; ties go to the spot nearest to the robot."""
        spare = 0.3 + max([min(neighbours.places.rho[robot], self._step + 1.0) for robot in others], default=0.0)
        x, y = self._preferred
        for ring in range(1, _RINGS + 1):
            radius, count = ring * self._step, 6 * ring + 6
            turns = [2.0 * math.pi * index / count for index in range(count)]
            spots = [(x + radius * math.cos(turn), y + radius * math.sin(turn)) for turn in turns]
            for spot in sorted(spots, key=lambda each: math.dist(each, here[:2])):
                is_closed = is_away and self._planner.beside_lost(spot) != spot
                if not is_closed and self._is_free(neighbours, others, spot, spare):
                    return spot
        return None
