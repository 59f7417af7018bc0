"""How a robot waits for its turn at a destination that others use too: a waypoint, a task's stop or a station.

Each robot decides from the positions that it knows, so no message is needed. Zones and docks have a capacity to
enforce, and queue by leases instead.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Sequence
from typing import Final, TypeAlias

import numpy as np
import shapely

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.station_lookout import StationLookout
from swarm_consensus.rovers.waiting_place import ROOM, centre_line, waiting_place
from swarm_consensus.rovers.wide_corners import widest_offset
from swarm_consensus.safety.settings.corridor import HALF_WIDTH, MOUTH, ApproachCorridor
from swarm_consensus.utilities.arrays import Array

_EARLY: Final = 7.0  # m before the first place in the queue, from which a robot heads for its own
_LOOKOUT: Final = 3.0  # m before that place, from which it watches for robots that it cannot hear, and may enter
_BACK: Final = 0.5  # m beyond the passing distance, at which a robot waits for a plain place
_OVERDUE_S: Final = 15.0  # for which a station is free before the robots ahead in the queue lose their turn
_OCCUPIES: Final = 0.6  # m from a destination, plus the length of its corridor, within which a robot is using it
_CLEAR: Final = 0.7  # m from the corridor, at which a robot that leaves is under way
_LEAVING_S: Final = 6.0  # that it may take for that
_AT_ENTRANCE: Final = 0.3  # m from it, within which a body in the scans is using the station
_MOVING: Final = 0.1  # m/s
_THIN: Final = 0.001  # m

Rivals: TypeAlias = Callable[[], Collection[int]]  # returns the other robots known to have the same destination
Onward: TypeAlias = Callable[[int], Sequence[Array]]  # returns where another robot may go from there, m


def is_in_corridor(corridor: ApproachCorridor, place: Sequence[float], margin: float = 0.0) -> bool:
    """Return whether a place, m, is in a corridor or at its entrance, or within a margin of them, m."""
    ahead, left = corridor.coordinates(place[0], place[1])
    edge = MOUTH + HALF_WIDTH + margin
    return -corridor.length - edge < ahead < MOUTH + margin and abs(left) < edge


class DestinationQueue:
    """Call `update` in each tick until the robot is there.

    A rival's turn lasts for as long as it is at the destination, and that of any other robot for `stay`, s. Right of
    way leads a waiting robot around the one that leaves. That is impossible in a station's corridor, so robots line up
    beside its entrance, and the nearest goes first.

    Attributes
    ----------
    awaits_turn
        Whether it is another robot's turn, so that a lack of progress is no fault.
    place
        Where this robot waits for a station, (3,) m; None if it goes on.
    awaited
        A robot for which it waits there, or None.
    has_queued
        Whether it has had such a place.
    has_turn
        Whether the station is free, and no other robot is nearer to its entrance.
    """

    def __init__(
        self, robot: RobotContext, destination: Destination, stay: float, rivals: Rivals, onward: Onward
    ) -> None:
        self._robot = robot
        self._destination = destination
        self._stay = round(stay * robot.config.rate)  # ticks
        self._rivals = rivals
        self._onward = onward
        self._occupants: dict[int, int] = {}  # the robots at the destination, and the tick since which they are
        self._lookouts: dict[bool, StationLookout] = {}  # by whether it watches the wide area
        self._origin: Array | None = None  # (2,) m, where the trip began
        self._inside: dict[int, int] = {}  # the robots that were in the corridor, and the last tick of that
        self._free = 0.0  # s for which this robot has waited although the destination was free
        self._deferred = 0.0  # s for which it has waited for an unheard rival that was not there yet
        self._rank = 0  # robots ahead, when `place` was chosen
        self.awaits_turn = False
        self.place: Array | None = None
        self.awaited: int | None = None
        self.has_queued = False
        self.has_turn = False

    def update(self, context: TickContext, is_held_up: bool) -> None:
        """A robot `is_held_up` if it has stopped making progress."""
        corridor = self._destination.corridor
        ahead = self._keep_back(context) if corridor is None else self._line_up(context, corridor)
        self.awaits_turn = ahead > 0 or (is_held_up and self._is_in_use(context))

    def _is_in_use(self, context: TickContext) -> bool:
        """Return whether another robot is taking its turn. It must be the nearer one, or both could wait for ever."""
        neighbours = context.neighbours
        corridor = self._destination.corridor
        tick = context.tick
        point = self._destination.position[:2].tolist()
        reach = _OCCUPIES + (0.0 if corridor is None else corridor.length)
        within = min(reach, math.dist(context.here.numbers[:2], point))
        self._occupants = {
            robot: self._occupants.get(robot, tick)
            for robot, place in _places(context).items()
            if math.dist(place, point) < within and robot not in neighbours.lost
        }
        return any(tick - since < self._stay or robot in self._rivals() for robot, since in self._occupants.items())

    def _keep_back(self, context: TickContext) -> int:
        """Wait at a distance for rivals that cannot be heard, and return their number."""
        if self._robot.config.teammates is None:
            return 0
        here = context.reference[:2]
        point = self._destination.position[:2]
        passing = context.neighbours.widest + ROOM
        distance = math.dist(here, point)
        users = self._unheard_users(context) if _OCCUPIES < distance < passing + _LOOKOUT else []
        if not users:
            self.place = None
        elif self.place is None:
            self.place = context.reference.copy()
            behind = point + (here - point) * (passing + _BACK) / distance
            self.place[:2] = self._robot.planner.guidance.nearest_free_point(behind)
        self.awaited = users[0] if users else None
        return len(users)

    def _line_up(self, context: TickContext, corridor: ApproachCorridor) -> int:
        """Choose where to wait for a station, and return the number of rivals that go first."""
        here = context.reference[:2]
        places = _places(context)
        entrance = np.array(corridor.point(-corridor.length))
        if self._origin is None:
            self._origin = here.copy()
        distance = math.dist(here, entrance)
        passing = context.neighbours.widest + ROOM
        is_near = self.place is not None or distance < passing + _EARLY
        users = self._users(context, corridor, places) if is_near else []
        if users and self.place is None and distance > passing + _LOOKOUT:  # one that leaves will have gone by then
            users = [robot for robot in users if not _leaves(context, corridor, robot)]
        if not users and distance < passing + _LOOKOUT:
            users = self._unheard_users(context)
        if users:
            self._free = 0.0
        elif self.place is not None:
            self._free += self._robot.config.period
        present = [robot for robot in places if robot not in context.neighbours.lost] if is_near else []
        nearer = [robot for robot in present if math.dist(places[robot], entrance) < distance]
        rivals = self._rivals() if nearer and self._free < _OVERDUE_S else ()
        queued = [robot for robot in nearer if robot in rivals and robot not in users]
        guide = self._robot.planner.guidance
        first = [robot for robot in queued if _has_way(guide, np.array(places[robot]), entrance, passing)]
        if not (users or first) or is_in_corridor(corridor, here.tolist()):
            self.place = None
        elif self.place is None or (len(first) != self._rank and context.tick % self._robot.config.rate == 0):
            self._choose_place(context, corridor, len(first), (first or users)[0])
        self.awaited = None if self.place is None else (users or first)[0]
        self.has_turn = self.place is None and not nearer and distance < passing + _LOOKOUT
        return len(first)

    def _users(
        self, context: TickContext, corridor: ApproachCorridor, places: dict[int, tuple[float, float]]
    ) -> list[int]:
        """Return the robots in the corridor, and those that have left it but still turn at its entrance."""
        oldest = context.tick - _LEAVING_S * self._robot.config.rate
        inside = {robot: context.tick for robot, place in places.items() if is_in_corridor(corridor, place)}
        self._inside = {robot: tick for robot, tick in self._inside.items() if tick > oldest} | inside
        return [each for each in self._inside if each in places and is_in_corridor(corridor, places[each], _CLEAR)]

    def _choose_place(self, context: TickContext, corridor: ApproachCorridor, rank: int, ahead: int) -> None:
        """Unless more is known, the robot `ahead` is expected to leave towards where this one has come from."""
        assert self._origin is not None
        config = self._robot.config
        planner = self._robot.planner
        apart = context.neighbours.widest
        entrance = np.array(corridor.point(-corridor.length))
        ways: list[Array] = []
        for end in self._onward(ahead) or [self._origin]:
            if planner.pay_for_goal() or not ways:
                ways.append(planner.way(entrance, end[:2]))
        swing = widest_offset(config.vehicle, config.roster[config.index].speed)  # m, by which it may be beside them
        way_out = shapely.MultiLineString(ways).buffer(max(swing, _THIN), quad_segs=1)
        self.place = context.reference.copy()
        has_time = ahead in self._rivals()
        planner.pay_for_goal()  # for the ways to the waiting places
        self.place[:2] = waiting_place(
            corridor, self.place[:2], way_out, rank, has_time, apart, planner.guidance, planner.zones, config.corridors
        )
        self._rank = rank
        self.has_queued = True

    def _unheard_users(self, context: TickContext) -> list[int]:
        """Return the rivals that are not heard, if the scans show that one of them may be at the destination.

        Two may come from opposite sides, so the one with the higher index also waits for a body that is merely near.
        That may be any robot, so it does this for a limited time.
        """
        config = self._robot.config
        rivals = () if config.teammates is None else self._rivals()
        unheard = [robot for robot in rivals if context.neighbours.newest(robot) < context.tick - config.max_age]
        if not unheard or self._sees_a_body(context):
            return unheard
        if self.place is not None:
            self._deferred += config.period
        defers = min(unheard) < config.index and self._deferred < _OVERDUE_S
        return unheard if defers and self._sees_a_body(context, is_wide=True) else []

    def _sees_a_body(self, context: TickContext, is_wide: bool = False) -> bool:
        """Return whether the scans show a body at the destination, or in a wide area about it."""
        if is_wide not in self._lookouts:
            self._lookouts[is_wide] = StationLookout(self._robot, self._watched_area(context, is_wide))
        return self._lookouts[is_wide].sees_a_body(context)

    def _watched_area(self, context: TickContext, is_wide: bool) -> shapely.Geometry:
        corridor = self._destination.corridor
        radius = self._robot.config.vehicle.radius
        if corridor is None:
            reach = context.neighbours.widest if is_wide else radius
            return shapely.Point(self._destination.position[:2]).buffer(reach)
        way_in = centre_line(corridor)
        reach = context.neighbours.widest + ROOM if is_wide else _AT_ENTRANCE
        entrance = shapely.get_point(way_in, 0).buffer(reach)
        return way_in.buffer(radius, cap_style="flat").union(entrance)


def _leaves(context: TickContext, corridor: ApproachCorridor, robot: int) -> bool:
    """Return whether a robot moves out of a corridor, or is at its entrance and does not move in."""
    u, v, _ = context.neighbours.velocity(robot)
    places = context.neighbours.places
    inwards = u * math.cos(corridor.heading) + v * math.sin(corridor.heading)
    is_outside = corridor.coordinates(places.x[robot], places.y[robot])[0] < -corridor.length
    return inwards < (_MOVING if is_outside else -_MOVING)


def _has_way(guide: PathGuide, place: Array, entrance: Array, near: float) -> bool:
    """Return whether a rival can take its turn soon. One behind a wall may seem near, and have far to go."""
    return math.dist(place, entrance) < near or guide.sees(place, entrance)


def _places(context: TickContext) -> dict[int, tuple[float, float]]:
    """Return the known horizontal positions of the other robots, m, by index."""
    places = context.neighbours.places
    return {robot: (places.x[robot], places.y[robot]) for robot in context.neighbours.placed}
