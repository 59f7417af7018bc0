"""A robot's way through zones that it may not simply enter: what it needs next, and where it waits meanwhile.

This changes only the preferred velocity and the requests for leases. The shield keeps the robot out in any case.
"""

from __future__ import annotations

import math
from functools import partial
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.wide_corners import widest_offset
from swarm_consensus.systems.zones.access import ZoneAccess
from swarm_consensus.systems.zones.coverage import beyond_coverage
from swarm_consensus.systems.zones.crossing import Crossing, next_crossing, place_to_wait
from swarm_consensus.systems.zones.door_line import DoorLine
from swarm_consensus.systems.zones.retreat import ZoneRetreat
from swarm_consensus.utilities.arrays import Array, length

EVERY_S: Final = 0.3  # between two reviews
_MARGIN: Final = 0.2  # m beyond their separation, at which robots pass each other
_ASKS_S: Final = 2.0  # before it would have to wait, at which a robot asks for a lease
_STALLED_S: Final = 10.0  # without progress, after which a holder that is still outside gives up its turn
_QUEUEING: Final = 0.2  # weight of the time for which it queues for a further lease
_PAUSE_S: Final = 1.0  # from the release of its leases until it asks again
_CHOSEN_S: Final = 6.0  # after which a waiting place may be chosen again
_WAITING_RADIUS: Final = 0.4  # m, within which a robot has reached the place where it waits
_SAMPLES: Final = 6  # points on the line from a holder to the entrance


class ZoneApproach:
    """Call `review` every `EVERY_S`. Zones are given by their index.

    Attributes
    ----------
    needed
        The zones whose leases the robot should acquire now.
    awaited
        The zone for which it waits, or None.
    facing
        The direction of the door, (2,), once the robot has reached its place in the line there; else None.
    is_paused
        Whether it has given up its turn, and asks for no lease.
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
        self._watch = ProgressWatch(_WAITING_RADIUS)
        self._patience = _STALLED_S  # it grows with each turn that is given up, since making way may take longer
        self._paused = -math.inf  # s, until which it asks for no lease
        self._retreat = None if access is None else ZoneRetreat(robot, traffic.layout, access, EVERY_S)
        self._place: Array | None = None  # (2,) m, where it waits
        self._is_next = False  # in a queue
        self._chosen = 0.0  # s, when that was chosen
        self._line: DoorLine | None = None
        self.facing: Array | None = None
        self.is_paused = False

    def review(self, context: TickContext, way: Array | None, touched: set[int], closed: frozenset[int]) -> None:
        """`way` is the robot's path, (k, 2) m; None if it has no goal. It `touched` these zones in this tick."""
        traffic, here, now = self._traffic, context.reference[:2], context.tick / self._robot.config.rate
        apart, gated = self._apart(context), self.limited | closed
        task, guide = self._robot.active_orders.task, self._robot.planner.guidance
        waits, retreat = self.awaited is not None, self._retreat
        was_leaving = retreat is not None and retreat.is_active
        exit_place = None if retreat is None else retreat.update(context, way, touched & self.limited, waits, apart)
        if was_leaving and exit_place is None:
            self._paused = now + _PAUSE_S
        way = None if self.stands_aside else way if exit_place is None else guide.way(here, exit_place)
        crossing = (
            Crossing()
            if way is None
            else next_crossing(traffic.layout, gated, way, guide.free, 3.0 * apart, self.needed)
        )
        self.crossing = crossing
        ahead = set(crossing.distances) - touched
        reach = 3.0 * apart + _ASKS_S * self._speed
        is_near = crossing.distance < reach * (2.0 if self.needed & ahead or waits else 1.0)
        is_passable = not ahead & closed and not _is_obstructed(context, crossing)
        self._give_up_turn(now, ahead, touched)
        self.is_paused = now <= self._paused
        self.needed = ahead & self.limited if is_near and is_passable and not self.is_paused else set()
        missing = ahead - (self._access.held if self._access is not None and self.needed else set())
        self.awaited = min(missing & closed or missing) if missing and is_near else None
        line_place = self._place_in_line(context, gated - touched, now) if is_passable else None
        self._face_door(here, line_place)
        follows = line_place is None and is_passable and self._follows(context)
        if line_place is not None or follows:
            self._place = line_place
        else:
            self._find_place(context, gated - touched, now)
        if exit_place is None and way is not None and task.behaviour == "flocking" and crossing.distance < reach:
            exit_place = way[-1]  # cohesion would keep it with those that wait
        if exit_place is None and self.awaited is None and self.needed & traffic.avoided - traffic.permitted:
            exit_place = crossing.points[0]  # a trip through a door that stays shut would hold up the robots behind it
        traffic.diversion = exit_place if self._place is None else self._place
        traffic.has_turn = self.awaited is None and bool(self.needed or touched & self.limited)
        traffic.barred = gated - touched - (ahead | crossing.later if self.awaited is None or follows else set())

    @property
    def stands_aside(self) -> bool:
        """Whether the robot rests outside the zone in which it was parked, while others use that."""
        return self._retreat is not None and self._retreat.stands_aside

    @property
    def goal(self) -> Array | None:
        """Where the robot waits, or else the entrance of the next crossing, (2,) m; None without one."""
        return next(iter(self.crossing.points), None) if self._place is None else self._place

    def _apart(self, context: TickContext) -> float:
        return max(context.neighbours.widest, 2.0 * self._traffic.layout.clearance) + _MARGIN

    def _place_in_line(self, context: TickContext, gated: frozenset[int], now: float) -> Array | None:
        """Return a place in front of a door, (2,) m; None if the robot waits for none, or has no room."""
        door, access, layout = self.awaited, self._access, self._traffic.layout
        if access is None or door is None or not self._is_only_a_door:
            self._line = None
            return None
        if self._line is None or self._line.door != door:
            swing = widest_offset(self._robot.config.vehicle, self._speed)
            self._line = DoorLine(layout, door, self.crossing.points[0], swing)
        line, leases, known = self._line, access.leases, context.neighbours.places
        rivals = leases.rivals(door).intersection(context.neighbours.placed)
        line.observe({robot: (known.x[robot], known.y[robot]) for robot in rivals})
        ahead = leases.ahead(door) & rivals
        place = line.place(ahead, self._apart(context), gated, self._robot.planner.guidance)
        if place is not None and beyond_coverage(self._robot.config, place[None])[0] > _WAITING_RADIUS:
            return None
        if place is not None and leases.is_next(door) and line.defers(ahead):
            self._paused = now + _PAUSE_S
        return place

    def _follows(self, context: TickContext) -> bool:
        """Return whether the robot may stay on its path while it waits for a door."""
        line, access, neighbours = self._line, self._access, context.neighbours
        if line is None or access is None or not self.needed:
            return False
        ahead = access.leases.ahead(line.door)
        is_known = ahead <= set(neighbours.placed).difference(neighbours.lost)
        return is_known and line.may_follow(ahead, context.reference[:2])

    def _face_door(self, here: Array, place: Array | None) -> None:
        within = _WAITING_RADIUS * (0.75 if self.facing is None else 1.5)
        is_there = place is not None and math.dist(here, place) < within
        self.facing = -self._line.outward if is_there and self._line is not None else None

    @property
    def _is_only_a_door(self) -> bool:
        """Whether the next crossing consists of one door."""
        return [self._traffic.layout.zones[zone].door for zone in self.crossing.distances] == [True]

    def _find_place(self, context: TickContext, gated: frozenset[int], now: float) -> None:
        """Choose where to wait; again if the robot does not get there, is in a holder's way, or heads the queue."""
        was_next, here, apart = self._is_next, context.reference[:2], self._apart(context)
        self._is_next = self._access is not None and any(map(self._access.leases.is_next, self.needed))
        if self.awaited is None or (self._is_next and not was_next):
            self._place = None
        if self.awaited is None or (self._place is not None and now - self._chosen <= _CHOSEN_S):
            return
        ways = self._ways_of_holders(context, apart)
        is_in_the_way = (length(ways - here) < apart).any()
        if self._place is not None and math.dist(here, self._place) <= _WAITING_RADIUS and not is_in_the_way:
            return
        neighbours, layout, points = context.neighbours, self._traffic.layout, self.crossing.points
        is_gated = np.any([shapely.contains_xy(layout.grown[each], *points.T) for each in gated], axis=0)
        docks = [disc.middle for disc in self._robot.components.closed()]
        others = np.vstack((neighbours.positions(list(neighbours.placed))[:, :2], ways, *docks))
        entrance, guide = points[is_gated.argmax()], self._robot.planner.guidance
        uncovered = partial(beyond_coverage, self._robot.config)
        self._place = place_to_wait(layout, gated, here, entrance, others, apart, guide, self._is_next, uncovered)
        self._chosen = now

    def _ways_of_holders(self, context: TickContext, apart: float) -> Array:
        """Return points on the lines to the entrance from the holders that are close behind this robot, (k, 2) m."""
        access, neighbours = self._access, context.neighbours
        here, entrance = context.reference[:2], self.crossing.points[0]
        holders = {robot for zone in self.needed for robot in access.leases.holders(zone)} if access else set()
        heard = holders.intersection(neighbours.placed).difference(neighbours.lost)
        places = neighbours.positions(sorted(heard))[:, :2]
        is_behind = (length(places - here) < 1.5 * apart) & (length(places - entrance) > math.dist(here, entrance))
        return np.linspace(places[is_behind], entrance, _SAMPLES).reshape(-1, 2)

    def _give_up_turn(self, now: float, ahead: set[int], touched: set[int]) -> None:
        """Go to the end of the queue if the robot holds others up: in a circular wait, or because they block it."""
        access = self._access
        if access is None:
            return
        leases = access.leases
        holds_up = any(leases.is_granted(zone) and leases.is_awaited(zone) for zone in ahead & self.limited)
        if not holds_up or access.is_opening or (touched & self.limited and self.awaited is None):
            self._watch.restart()
        self._watch.elapse(EVERY_S * (1.0 if all(map(leases.is_granted, ahead & self.limited)) else _QUEUEING))
        self._watch.approach(self.crossing.distance)
        is_stalled = self._watch.idle > self._patience
        if is_stalled or not ahead:
            self._patience = min(2.0 * self._patience, 4.0 * _STALLED_S) if ahead else _STALLED_S
        if holds_up and (now <= self._paused or is_stalled or leases.is_deadlocked):
            self._paused = now + _PAUSE_S


def _is_obstructed(context: TickContext, crossing: Crossing) -> bool:
    """Return whether lost robots close the way through the zones, or their exit."""
    neighbours = context.neighbours
    lost = [robot for robot in neighbours.lost if robot in neighbours.placed]
    if not lost or not crossing.distances:
        return False
    distances = length(crossing.points[:, None] - neighbours.positions(lost)[:, :2])
    return bool((distances < np.array([neighbours.closed_radius(robot) for robot in lost]) - _WAITING_RADIUS).any())
