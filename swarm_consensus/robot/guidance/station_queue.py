"""Where a rover waits for a station, so that the one in the corridor can back out of it."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from typing import Final

import numpy as np

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.corridor import HALF_WIDTH, MOUTH, ApproachCorridor
from swarm_consensus.utilities.arrays import Array

ROOM: Final = 0.8  # m beyond their separation, between the entrance and the first robot that waits
_BRAKING: Final = 1.0  # m before its place in the queue, at which a robot chooses where to wait
_OVERDUE_S: Final = 10.0  # for which a station is free before the robots ahead in the queue lose their turn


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


class StationQueue:
    """The nearest robot goes first. Each decides from the positions that it knows, so no message is needed.

    Attributes
    ----------
    place
        Where this robot waits, (3,) m; None if it goes on.
    awaited
        A robot for which it waits there, or None.
    is_behind_others
        Whether it waits for robots that are ahead in the queue.
    """

    def __init__(self, corridor: ApproachCorridor, period: float, guide: PathGuide) -> None:
        self._corridor = corridor
        self._guide = guide
        self._period = period
        self._entrance = corridor.point(-corridor.length)
        self._free = 0.0  # s for which the corridor has been free
        self._rank = 0  # robots ahead, when `place` was chosen
        self.place: Array | None = None
        self.awaited: int | None = None
        self.is_behind_others = False

    def update(self, context: TickContext, rivals: Collection[int]) -> None:
        """`rivals` are the other robots that are known to be on their way to the station."""
        neighbours, here = context.neighbours, context.here.numbers[:2]
        places = {robot: (neighbours.places.x[robot], neighbours.places.y[robot]) for robot in neighbours.placed}
        users = [robot for robot, place in places.items() if is_in_corridor(self._corridor, place)]
        self._free = 0.0 if users else self._free + self._period
        distance = math.dist(here, self._entrance)
        queueing = [robot for robot in rivals if robot in places and robot not in (*users, *neighbours.lost)]
        nearer = [robot for robot in queueing if math.dist(places[robot], self._entrance) < distance]
        ahead = len(nearer) if self._free < _OVERDUE_S else 0
        self.is_behind_others = ahead > 0
        radius = (neighbours.widest + ROOM) * (1.0 + 0.5 * ahead)
        if not (users or ahead) or is_in_corridor(self._corridor, here) or distance > radius + 2.0 * _BRAKING:
            self.place = None
        elif (self.place is None or ahead < self._rank) and distance < radius + _BRAKING:
            self.place = context.reference.copy()
            self.place[:2] = waiting_place(self._corridor, here, radius, neighbours.widest + ROOM, self._guide)
            self._rank = ahead
        self.awaited = None if self.place is None else (users or nearer)[0]
