"""The priority that follows from where a robot is going."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.systems.right_of_way.messages import PARKED

TARGET_RADIUS: Final = 0.3  # m, within which a target is reached
MOVED: Final = 1.0  # m; a goal that moves farther starts a new trip
_LEAVES: Final = 1.0  # s that a robot takes to notice that its stay is over
_COURTESY: Final = 60.0  # s; a trip is overtaken only by those that are due less than this later
_RETURNING: Final = 2**42  # ticks; later than any trip is due
_ROBOTS: Final = 256
_BORROWED: Final = 16  # ranks left between those of two robots, for robots that borrow one


class RankedTrip:
    """A trip to `target`, m, that would end at the time `due`, s, if the robot were alone.

    The trip that is due first has the highest priority, so no robot waits for ever while others start new trips. A
    robot that has arrived has the lowest, and one that returns to its target after making way has the next lowest.
    One that `queues` for a zone or a station yields to all other trips, since it waits for one of them.
    """

    def __init__(self, index: int, rate: int, target: tuple[float, float], due: float, queues: bool = False) -> None:
        self.queues = queues
        self._index, self._rate = index, rate
        self.target, self._due = target, round(due * rate) + queues * _RETURNING
        self.passes = False  # the target is only a point on the robot's way
        self.done = False  # the robot has been at its target, or as near as it can get
        self._rests = False
        self._borrowed = 0  # by how much its rank is ahead of its own
        self._arrived = math.inf  # s, since when it is at the target

    @property
    def rank(self) -> int:
        return PARKED if self._rests else (self._due * _ROBOTS + self._index) * _BORROWED - self._borrowed

    def may_overtake(self, rank: int) -> bool:
        """Return whether it may go ahead of a trip with a rank: one that is due a little earlier, and is no docking."""
        due = rank // (_ROBOTS * _BORROWED)
        return due > 0 and self._due - due < _COURTESY * self._rate

    def overtake(self, rank: int) -> None:
        self._borrowed += self.rank - (rank - 1)

    def update(self, now: float, x: float, y: float, stay: float) -> None:
        """Note where the robot is. At its target it keeps its priority for `stay` seconds."""
        if math.hypot(x - self.target[0], y - self.target[1]) > TARGET_RADIUS:
            self._arrived = math.inf
            return
        self._arrived = min(self._arrived, now)
        if self.done or not stay or now - self._arrived > stay + _LEAVES:
            self.rest()

    def rest(self) -> None:
        self.done = self._rests = True

    def leave(self, now: float) -> None:
        """Note that a robot at rest has to move."""
        if self._rests:
            self._rests, self._due, self._borrowed = False, _RETURNING + round(now * self._rate), 0

    def defer(self, due: float) -> None:
        """Let the robots go first whose trips are due before a time, s."""
        self._due = max(self._due, _RETURNING * self.done + round(due * self._rate))
        self._borrowed = 0
