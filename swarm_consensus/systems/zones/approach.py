"""A robot's way through zones that it may not simply enter: what it needs next, and where it waits meanwhile.

This changes only the preferred velocity and the requests for leases. The shield keeps the robot out in any case.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.arrays import Array, length
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.zones.access import ZoneAccess
from swarm_consensus.systems.zones.crossing import Crossing, next_crossing, place_to_wait

EVERY_S: Final = 0.3  # between two reviews
_MARGIN: Final = 0.2  # m beyond their separation, at which robots pass each other
_ASKS_S: Final = 2.0  # before it would have to wait, at which a robot asks for a lease
_STALLED_S: Final = 10.0  # without progress, after which a holder that is still outside gives up its turn
_PAUSE_S: Final = 2.0  # until it asks again
_DEADLOCKED_S: Final = 6.0  # after which a robot leaves its zones to break a circular wait
_CHOSEN_S: Final = 6.0  # after which a waiting place that was not reached is chosen again
_THERE: Final = 0.4  # m


class ZoneApproach:
    """Call `review` every `EVERY_S`. Zones are given by their index.

    Attributes
    ----------
    needed
        The zones whose leases the robot should acquire now.
    awaited
        The zone for which it waits, or None.
    """

    def __init__(self, robot: RobotContext, traffic: ZoneTraffic, access: ZoneAccess | None) -> None:
        config = robot.config
        self._robot = robot
        self._traffic = traffic
        self._access = access
        self._speed = config.roster[config.index].speed
        self.limited = frozenset([index for index, zone in enumerate(config.zones) if zone.capacity])
        self.crossing = Crossing()
        self.needed: set[int] = set()
        self.awaited: int | None = None
        self._watch = ProgressWatch(_THERE)
        self._paused = -math.inf  # s, until which it asks for no lease
        self._deadlocked = 0.0  # s
        self._outside: Array | None = None  # (2,) m, where it last was well clear of the zones with a capacity
        self._retreats = False
        self._place: Array | None = None  # (2,) m, where it waits
        self._is_next = False  # in a queue
        self._chosen = 0.0  # s, when that was chosen

    def review(self, context: TickContext, way: Array | None, touched: set[int], closed: frozenset[int]) -> None:
        """`way` is the robot's path, (k, 2) m; None if it has no goal. It `touched` these zones in this tick."""
        traffic, here, now = self._traffic, context.reference[:2], context.tick / self._robot.config.rate
        apart, gated = self._apart(context), self.limited | closed
        task = self._robot.active_orders.task
        has_no_work = task.stay is None and self._robot.components.aim() is None
        is_idle = has_no_work and (way is None or (task.behaviour == "tasks" and math.dist(here, way[-1]) < _THERE))
        exit_place = self._retreat(here, touched & self.limited, is_idle)
        way = way if exit_place is None else self._robot.planner.guidance.way(here, exit_place)
        crossing = Crossing() if way is None else next_crossing(traffic.layout, gated, way, 3.0 * apart, self.needed)
        self.crossing = crossing
        ahead = set(crossing.distances) - touched
        reach = 3.0 * apart + _ASKS_S * self._speed
        is_near = crossing.distance < reach * (2.0 if self.needed & ahead or self.awaited is not None else 1.0)
        is_passable = not ahead & closed and not _is_obstructed(context, crossing)
        self._give_up_turn(now, ahead, touched)
        self.needed = ahead & self.limited if is_near and is_passable and now > self._paused else set()
        missing = ahead - (self._access.held if self._access is not None and self.needed else set())
        self.awaited = min(missing & closed or missing) if missing and is_near else None
        was_next = self._is_next
        self._is_next = self._access is not None and any(map(self._access.leases.is_next, self.needed))
        if self.awaited is None or (self._is_next and not was_next):  # it moves up
            self._place = None
        is_stale = self._place is None or (now - self._chosen > _CHOSEN_S and math.dist(here, self._place) > _THERE)
        if self.awaited is not None and is_stale:
            self._place = self._choose_place(context, gated - touched, apart)
            self._chosen = now
        if exit_place is None and way is not None and task.behaviour == "flocking" and crossing.distance < reach:
            exit_place = way[-1]  # cohesion would keep it with those that wait
        traffic.diversion = exit_place if self._place is None else self._place
        traffic.barred = gated - touched - (ahead | crossing.later if self.awaited is None else set())

    def _apart(self, context: TickContext) -> float:
        return max(context.neighbours.widest, 2.0 * self._traffic.layout.clearance) + _MARGIN

    def _choose_place(self, context: TickContext, gated: frozenset[int], apart: float) -> Array:
        neighbours, layout, points = context.neighbours, self._traffic.layout, self.crossing.points
        is_gated = np.any([shapely.contains_xy(layout.grown[each], *points.T) for each in gated], axis=0)
        others = neighbours.positions(list(neighbours.placed))[:, :2]
        here, guide = context.reference[:2], self._robot.planner.guidance
        return place_to_wait(layout, gated, here, points[is_gated.argmax()], others, apart, guide, self._is_next)

    def _give_up_turn(self, now: float, ahead: set[int], touched: set[int]) -> None:
        """Go to the end of the queue if the robot holds others up: in a circular wait, or because they block it."""
        access = self._access
        if access is None:
            return
        leases, doors = access.leases, access.doors
        holds_up = any(leases.is_granted(zone) and leases.is_awaited(zone) for zone in ahead & self.limited)
        is_opening = any(not (doors.is_open(door) or doors.stays_shut(door)) for door in doors.in_use)
        if not holds_up or is_opening or (touched & self.limited and self.awaited is None):
            self._watch.restart()
        self._watch.elapse(EVERY_S)
        self._watch.approach(self.crossing.distance)
        if holds_up and (self._watch.idle > _STALLED_S or leases.is_deadlocked):
            self._paused = now + _PAUSE_S

    def _retreat(self, here: Array, occupied: set[int], is_idle: bool) -> Array | None:
        """Return where to leave to, (2,) m, if the robot is idle in a zone that others need, or in a circular wait."""
        access, layout = self._access, self._traffic.layout
        if access is None:
            return None
        if not occupied:
            self._retreats = False
            self._deadlocked = 0.0
            if not shapely.dwithin([layout.grown[zone] for zone in self.limited], shapely.points(here), _THERE).any():
                self._outside = here.copy()
            return None
        self._deadlocked += EVERY_S * access.leases.is_deadlocked
        is_in_the_way = is_idle and any(map(access.leases.is_awaited, occupied))
        self._retreats = self._retreats or is_in_the_way or self._deadlocked > _DEADLOCKED_S
        if not self._retreats:
            return None
        if self._outside is None:  # it has started inside
            zones = shapely.union_all([layout.grown[zone] for zone in self.limited]).buffer(_THERE)
            line = shapely.shortest_line(self._robot.planner.guidance.free.difference(zones), shapely.points(here))
            self._outside = here.copy() if line is None else shapely.get_coordinates(line)[0]
        return self._outside


def _is_obstructed(context: TickContext, crossing: Crossing) -> bool:
    """Return whether lost robots close the way through the zones, or their exit."""
    neighbours = context.neighbours
    lost = [robot for robot in neighbours.lost if robot in neighbours.placed]
    if not lost or not crossing.distances:
        return False
    distances = length(crossing.points[:, None] - neighbours.positions(lost)[:, :2])
    return bool((distances < np.array([neighbours.closed_radius(robot) for robot in lost]) - _THERE).any())
