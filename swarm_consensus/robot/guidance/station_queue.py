"""Where a rover waits for a station, so that the one in the corridor can back out of it."""

from __future__ import annotations

import math
from collections.abc import Collection
from typing import Final

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.corridor import HALF_WIDTH, MOUTH, Corridor

_ROOM: Final = 0.5  # m beyond their separation, between the entrance and the first robot that waits
_BRAKING: Final = 1.0  # m before its place in the queue, at which a robot chooses where to wait
_OVERDUE_S: Final = 10.0  # for which a station is free before the robots ahead in the queue lose their turn


class StationQueue:
    """The nearest robot goes first. Each decides from the positions that it knows, so no message is needed.

    Attributes
    ----------
    place
        Where this robot waits, (3,) m; None if it goes on.
    is_behind_others
        Whether it waits for robots that are ahead in the queue.
    """

    def __init__(self, corridor: Corridor, period: float) -> None:
        self._corridor = corridor
        self._period = period
        self._entrance = corridor.point(-corridor.length)
        self._free = 0.0  # s for which the corridor has been free
        self._rank = 0  # robots ahead, when `place` was chosen
        self.place: Array | None = None
        self.is_behind_others = False

    def update(self, context: TickContext, rivals: Collection[int]) -> None:
        """`rivals` are the other robots that are known to be on their way to the station."""
        neighbours, here = context.neighbours, context.here.numbers[:2]
        places = {robot: (neighbours.places.x[robot], neighbours.places.y[robot]) for robot in neighbours.placed}
        users = [robot for robot, place in places.items() if self._is_in_corridor(place)]
        self._free = 0.0 if users else self._free + self._period
        distance, ahead = math.dist(here, self._entrance), 0
        for robot in rivals if self._free < _OVERDUE_S else ():
            is_queueing = robot in places and robot not in users and robot not in neighbours.lost
            ahead += is_queueing and math.dist(places[robot], self._entrance) < distance
        self.is_behind_others = ahead > 0
        radius = (neighbours.widest + _ROOM) * (1.0 + 0.5 * ahead)
        if not (users or ahead) or self._is_in_corridor(here) or distance > radius + 2.0 * _BRAKING:
            self.place = None
        elif (self.place is None or ahead < self._rank) and distance < radius + _BRAKING:
            self.place = context.reference.copy()
            self.place[:2] = self._entrance + (np.array(here) - self._entrance) * radius / max(distance, 1e-6)
            self._rank = ahead

    def _is_in_corridor(self, place: tuple[float, float]) -> bool:
        ahead, left = self._corridor.coordinates(*place)
        return -self._corridor.length - MOUTH - HALF_WIDTH < ahead < MOUTH and abs(left) < MOUTH + HALF_WIDTH
