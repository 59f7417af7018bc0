"""When a robot leaves a zone with a capacity because others need it, and where to."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.planning.zone_costs import ZoneLayout
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.zones.access import ZoneAccess
from swarm_consensus.systems.zones.crossing import place_to_wait
from swarm_consensus.utilities.arrays import Array, length

_DEADLOCKED_S: Final = 4.0  # in a circular wait for leases
_BLOCKED_S: Final = 15.0  # without progress, as when a robot that waits for the zone has no room to make way
_PLACE_TOLERANCE: Final = 0.4  # m, within which two places count as the same
_RESTS: Final = 0.1  # m/s, below which a robot near its parking place has arrived
_NOBODY: Final = np.zeros((0, 2))


class ZoneRetreat:
    """A robot backs out if it is idle, in a circular wait, or blocked. Call `update` once per `period`, s."""

    def __init__(self, robot: RobotContext, layout: ZoneLayout, access: ZoneAccess, period: float) -> None:
        self._robot = robot
        self._access = access
        self._period = period
        self._layout = layout
        limited = [area for area, zone in zip(layout.grown, layout.zones, strict=True) if zone.capacity]
        self._zones = shapely.union_all(limited).buffer(_PLACE_TOLERANCE, quad_segs=2)
        shapely.prepare(self._zones)
        self._outside: Array | None = None  # (2,) m, where it last was clear of these
        self._before: Array | None = None  # the same before it last entered them
        self._passed: set[int] = set()  # the zones that it has been in since
        self._is_inside = False
        self._watch = ProgressWatch(_PLACE_TOLERANCE, 2.0 * _PLACE_TOLERANCE)
        self._deadlocked = 0.0  # s
        self._met = -math.inf  # last tick at which it shut another robot in
        self._has_resumed = False  # it has given up a retreat since it last entered a zone; twice could be for ever
        self._parked_at: Array | None = None  # (2,) m, the place that it has left for others
        self._vacated: frozenset[int] = frozenset()  # the zones of that place
        self._last_left = np.full(2, np.inf)  # m, that place, also after it has returned
        self._stays_out = False  # it has left that place twice; two idle robots could displace each other for ever
        self.is_active = False
        self.stands_aside = False  # it rests outside until they have passed, since it would queue in their way

    def update(
        self, context: TickContext, way: Array | None, occupied: set[int], waits: bool, apart: float
    ) -> Array | None:
        """Return where to go, (2,) m, or None.

        `way` is the path to the goal, (k, 2) m. The robot `waits` for a lease, and can be passed from `apart`, m.
        """
        here, leases = context.reference[:2], self._access.leases
        self._follow(here, occupied)
        if self._parked_at is not None and not self._is_still_needed(way):
            self._parked_at = None
        self.stands_aside = self._parked_at is not None and not (self.is_active or occupied)
        remaining = 0.0 if way is None or context.corridor else float(length(np.diff(way, axis=0)).sum())
        is_awaited = any(map(leases.is_awaited, occupied))
        holds_more = bool(occupied) and any(map(leases.is_awaited, self._access.held))  # an airlock's second door
        shuts_in = self._shuts_in(context)
        if self.is_active and waits and not (occupied or shuts_in or self._has_resumed) and self._parked_at is None:
            self.is_active = False  # the other robot has got past it
            self._has_resumed = True
        holds_up = is_awaited or holds_more or self.is_active or shuts_in
        if not holds_up or waits or self.stands_aside or remaining < _PLACE_TOLERANCE or self._access.is_opening:
            self._watch.restart()
        self._watch.elapse(self._period)
        self._watch.approach(-remaining if self.is_active else remaining, context.here.numbers)
        self._deadlocked += self._period * (bool(occupied) and leases.is_deadlocked)
        makes_room = is_awaited and not self.is_active and self._is_idle(context, way, remaining)
        if makes_room and way is not None:
            self._vacate(here, way[-1], occupied, apart)
        must_leave = self._deadlocked > _DEADLOCKED_S or makes_room
        if self._watch.idle > _BLOCKED_S or (must_leave and not self.is_active):  # a retreat may be blocked too
            self.is_active = not self.is_active
            self._deadlocked = 0.0
            self._watch.restart()
        return self._exit(here) if self.is_active else None

    def _follow(self, here: Array, occupied: set[int]) -> None:
        if occupied and not self._is_inside and not self.is_active:
            self._before = self._outside
            self._passed = set()
            self._has_resumed = False
        is_back = self.is_active and math.dist(here, self._exit(here)) < _PLACE_TOLERANCE
        if not occupied and (is_back or (self._is_inside and self._parked_at is None)):
            self._passed = set() if self.is_active else self._passed
            self.is_active = False
            self._deadlocked = 0.0
            self._watch.restart()
        if not shapely.contains_xy(self._zones, *here):
            self._outside = here.copy()
        self._passed |= occupied
        self._is_inside = bool(occupied)

    def _vacate(self, here: Array, parked_at: Array, occupied: set[int], apart: float) -> None:
        """A parked robot goes on to where it leaves the exit free."""
        self._stays_out = math.dist(parked_at, self._last_left) < _PLACE_TOLERANCE
        self._parked_at = self._last_left = parked_at.copy()
        self._vacated = frozenset(occupied)
        way_out, guide = self._exit(here), self._robot.planner.guidance
        self._before = place_to_wait(self._layout, self._vacated, way_out, way_out, _NOBODY, apart, guide, False)

    def _is_still_needed(self, way: Array | None) -> bool:
        """Return whether others need the zones in which the robot was parked, and it has got no other goal since."""
        assert self._parked_at is not None
        has_work = way is not None and math.dist(way[-1], self._parked_at) > _PLACE_TOLERANCE
        return not has_work and (self._stays_out or any(map(self._access.leases.rivals, self._vacated)))

    def _shuts_in(self, context: TickContext) -> bool:
        """Return whether this robot is between another and a zone that it has come through, as in a dead end."""
        neighbours, places, here = context.neighbours, context.neighbours.places, context.here.numbers[:2]
        for zone in self._passed:
            for robot in self._access.leases.rivals(zone).intersection(neighbours.placed):
                ends = shapely.points([here, (places.x[robot], places.y[robot])])
                own, other = shapely.distance(self._layout.polygons[zone], ends)
                if own < other and places.distance[robot] < 2.0 * neighbours.widest:
                    self._met = context.tick
        return context.tick - self._met < _DEADLOCKED_S * self._robot.config.rate  # the other may be queueing anew

    def _is_idle(self, context: TickContext, way: Array | None, remaining: float) -> bool:
        task, rests = self._robot.active_orders.task, math.hypot(*context.moves) < _RESTS
        is_parked = way is None or (task.behaviour == "tasks" and remaining < _PLACE_TOLERANCE and rests)
        intents = self._robot.intents
        return is_parked and intents.stay is None and intents.winner.dock_target() is None

    def _exit(self, here: Array) -> Array:
        if self._before is None:  # it has started inside
            free = self._robot.planner.guidance.free
            part = min(shapely.get_parts(free), key=shapely.Point(here).distance, default=free)
            exits = shapely.intersection(self._zones.boundary, part)
            ends = [
                each.interpolate(each.project(shapely.Point(here))) for each in shapely.get_parts(exits) if each.length
            ]
            places = list(shapely.get_coordinates(ends))
            self._before = min(places, key=lambda place: self._robot.planner.distance(here, place), default=here.copy())
        return self._before
