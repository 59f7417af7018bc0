"""How a robot waits for its turn at a destination that others use too: a waypoint, a task's stop or a station.

Each robot decides from the positions that it knows, so no message is needed. Zones and docks have a capacity to
enforce, and queue by leases instead.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Sequence
from typing import Final, TypeAlias

import numpy as np

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.corridor import HALF_WIDTH, MOUTH, ApproachCorridor
from swarm_consensus.utilities.arrays import Array

ROOM: Final = 0.8  # m beyond their separation, between the entrance and the first robot that waits
_BRAKING: Final = 1.0  # m before its place in the queue, at which a robot chooses where to wait
_OVERDUE_S: Final = 10.0  # for which a station is free before the robots ahead in the queue lose their turn
_OCCUPIES: Final = 0.6  # m from a destination, plus the length of its corridor, within which a robot is using it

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
    """

    def __init__(self, robot: RobotContext, destination: Destination, stay: float, rivals: Rivals) -> None:
        self._robot = robot
        self._destination = destination
        self._stay = round(stay * robot.config.rate)  # ticks
        self._rivals = rivals
        self._occupants: dict[int, int] = {}  # the robots at the destination, and the tick since which they are
        self._free = 0.0  # s for which the corridor has been free
        self._rank = 0  # robots ahead, when `place` was chosen
        self.awaits_turn = False
        self.place: Array | None = None
        self.awaited: int | None = None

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
        self._free = 0.0 if users else self._free + self._robot.config.period
        entrance = corridor.point(-corridor.length)
        distance = math.dist(here, entrance)
        queueing = [robot for robot in self._rivals() if robot in places and robot not in (*users, *neighbours.lost)]
        nearer = [robot for robot in queueing if math.dist(places[robot], entrance) < distance]
        ahead = len(nearer) if self._free < _OVERDUE_S else 0
        aside = neighbours.widest + ROOM
        radius = aside * (1.0 + 0.5 * ahead)
        if not (users or ahead) or is_in_corridor(corridor, here) or distance > radius + 2.0 * _BRAKING:
            self.place = None
        elif (self.place is None or ahead < self._rank) and distance < radius + _BRAKING:
            self.place = context.reference.copy()
            self.place[:2] = waiting_place(corridor, here, radius, aside, self._robot.planner.guidance)
            self._rank = ahead
        self.awaited = None if self.place is None else (users or nearer)[0]
        return ahead


def _places(context: TickContext) -> dict[int, tuple[float, float]]:
    """Return the known horizontal positions of the other robots, m, by index."""
    places = context.neighbours.places
    return {robot: (places.x[robot], places.y[robot]) for robot in context.neighbours.placed}
