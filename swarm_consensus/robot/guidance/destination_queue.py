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
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.guidance.corridor_lookout import CorridorLookout
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.corridor import HALF_WIDTH, MOUTH, ApproachCorridor
from swarm_consensus.utilities.arrays import Array, length

ROOM: Final = 0.8  # m beyond their separation, between the entrance and the first robot that waits
_BRAKING: Final = 1.0  # m before its place in the queue, at which a robot chooses where to wait
_LOOKOUT: Final = 3.0  # m before that place, from which it watches the corridor for robots that it cannot hear
_OVERDUE_S: Final = 10.0  # for which a station is free before the robots ahead in the queue lose their turn
_OCCUPIES: Final = 0.6  # m from a destination, plus the length of its corridor, within which a robot is using it
_TURNING: Final = 0.3  # m of free space about a waiting place, which a doorway or a narrow passage lacks
_OFFSETS: Final[Array] = np.mgrid[-2.4:2.5:0.3, -2.4:2.5:0.3].reshape(2, -1).T  # m, of the candidates
_TRIED: Final = 20  # of those, for a line of sight

Rivals: TypeAlias = Callable[[], Collection[int]]  # returns the other robots known to have the same destination


def is_in_corridor(corridor: ApproachCorridor, place: Sequence[float], margin: float = 0.0) -> bool:
    """Return whether a place, m, is in a corridor or at its entrance, or within a margin of them, m."""
    ahead, left = corridor.coordinates(place[0], place[1])
    edge = MOUTH + HALF_WIDTH + margin
    return -corridor.length - edge < ahead < MOUTH + margin and abs(left) < edge


def waiting_place(
    corridor: ApproachCorridor, here: Sequence[float], radius: float, aside: float, guide: PathGuide
) -> Array:
    """Return a point at `radius` from the entrance, m, on the side of `here`.

    It is `aside` of the way out, m, if both `here` and the entrance can see such a point.
    """
    entrance, back = np.array(corridor.point(-corridor.length)), corridor.heading + math.pi
    side = math.remainder(math.atan2(here[1] - entrance[1], here[0] - entrance[0]) - back, math.tau)
    clear = math.copysign(min(max(abs(side), math.asin(min(aside / radius, 1.0))), 0.5 * math.pi), side)
    best, direct = [entrance + radius * np.array((math.cos(back + e), math.sin(back + e))) for e in (clear, side)]
    is_free = guide.sees(entrance, best) and guide.sees(np.array(here[:2]), best)
    return guide.nearest_free_point(best if is_free else direct)


def out_of_the_way(
    corridor: ApproachCorridor, wanted: Array, here: Array, apart: float, guide: PathGuide, zones: ZoneTraffic | None
) -> Array:
    """Return the `wanted` place, (2,) m, unless a robot there would hold up the one for which it waits.

    It would within `apart` of the corridor, m, in a doorway, and in a zone with a capacity. Then the result is the
    nearest better place in sight of `here`, (2,) m, if there is one.
    """
    places = np.vstack((wanted, here + _OFFSETS[length(_OFFSETS).argsort(kind="stable")]))
    points, way_in = (
        shapely.points(places),
        shapely.linestrings([corridor.point(-corridor.length), corridor.point(0.0)]),
    )
    is_good = shapely.contains_xy(guide.free, places) & ~shapely.dwithin(way_in, points, apart)
    near = shapely.clip_by_rect(guide.free.boundary, *(places.min(axis=0) - 1.0), *(places.max(axis=0) + 1.0))
    is_good &= ~shapely.dwithin(near, points, _TURNING)
    for zone, area in zip(zones.layout.zones, zones.layout.grown, strict=True) if zones else ():
        if zone.capacity and not shapely.intersects(area, way_in):
            is_good &= ~shapely.dwithin(area, points, _TURNING)
    if is_good[0]:
        return wanted
    return next((place for place in places[is_good][:_TRIED] if guide.sees(here, place)), wanted)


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
    """

    def __init__(self, robot: RobotContext, destination: Destination, stay: float, rivals: Rivals) -> None:
        self._robot = robot
        self._destination = destination
        self._stay = round(stay * robot.config.rate)  # ticks
        self._rivals = rivals
        self._occupants: dict[int, int] = {}  # the robots at the destination, and the tick since which they are
        self._lookout: CorridorLookout | None = None
        self._free = 0.0  # s for which the corridor has been free
        self._rank = 0  # robots ahead, when `place` was chosen
        self.awaits_turn = False
        self.place: Array | None = None
        self.awaited: int | None = None
        self.has_queued = False

    def update(self, context: TickContext, is_held_up: bool) -> None:
        """A robot `is_held_up` if it has stopped making progress."""
        corridor = self._destination.corridor
        ahead = 0 if corridor is None else self._line_up(context, corridor)
        self.awaits_turn = ahead > 0 or (is_held_up and self._is_in_use(context))

    def _is_in_use(self, context: TickContext) -> bool:
        """Return whether another robot is taking its turn. It must be the nearer one, or both could wait for ever."""
        neighbours, corridor, tick = context.neighbours, self._destination.corridor, context.tick
        point = self._destination.position[:2].tolist()
        reach = _OCCUPIES + (0.0 if corridor is None else corridor.length)
        within = min(reach, math.dist(context.here.numbers[:2], point))
        self._occupants = {
            robot: self._occupants.get(robot, tick)
            for robot, place in _places(context).items()
            if math.dist(place, point) < within and robot not in neighbours.lost
        }
        return any(tick - since < self._stay or robot in self._rivals() for robot, since in self._occupants.items())

    def _line_up(self, context: TickContext, corridor: ApproachCorridor) -> int:
        """Choose where to wait for a station, and return the number of rivals that go first."""
        neighbours, here, places = context.neighbours, context.here.numbers[:2], _places(context)
        users = [robot for robot, place in places.items() if is_in_corridor(corridor, place)]
        entrance = corridor.point(-corridor.length)
        apart = neighbours.widest
        distance, aside = math.dist(here, entrance), apart + ROOM
        if not users and distance < aside + _LOOKOUT:
            users = self._unheard_users(context, corridor)
        self._free = 0.0 if users else self._free + self._robot.config.period
        queueing = [robot for robot in self._rivals() if robot in places and robot not in (*users, *neighbours.lost)]
        nearer = [robot for robot in queueing if math.dist(places[robot], entrance) < distance]
        ahead = len(nearer) if self._free < _OVERDUE_S else 0
        radius = aside + ahead * (apart + 0.5 * ROOM)
        if not (users or ahead) or is_in_corridor(corridor, here) or distance > radius + 2.0 * _BRAKING:
            self.place = None
        elif (self.place is None or ahead < self._rank) and distance < radius + _BRAKING:
            self.place = context.reference.copy()
            guide, zones = self._robot.planner.guidance, self._robot.planner.zones
            wanted = waiting_place(corridor, here, radius, aside, guide)
            self.place[:2] = out_of_the_way(corridor, wanted, np.array(here), apart + 0.5 * ROOM, guide, zones)
            self._rank = ahead
            self.has_queued = True
        self.awaited = None if self.place is None else (users or nearer)[0]
        return ahead

    def _unheard_users(self, context: TickContext, corridor: ApproachCorridor) -> list[int]:
        """Return the rivals that may move although they are not heard, if the scans show a body in the corridor."""
        config, rivals = self._robot.config, () if self._robot.config.teammates is None else self._rivals()
        unheard = [robot for robot in rivals if context.neighbours.newest(robot) < context.tick - config.max_age]
        if not unheard:
            return []
        self._lookout = self._lookout or CorridorLookout(self._robot, corridor)
        return unheard if self._lookout.sees_a_body(context) else []


def _places(context: TickContext) -> dict[int, tuple[float, float]]:
    """Return the known horizontal positions of the other robots, m, by index."""
    places = context.neighbours.places
    return {robot: (places.x[robot], places.y[robot]) for robot in context.neighbours.placed}
