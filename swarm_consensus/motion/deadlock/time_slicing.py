"""Standing still by turns: what frees two robots whose line of sight touches a wall on either side.

Neither may go on alone, since the line would come too near to one wall or the other if the far end moved as well. That
it will not move is all that is missing. So who is held fast by a line of sight stands still every other second, and
says so beforehand. Whoever hears it counts on it; who does not loses time, and no safety.

Nobody agrees on who stands. In each second robots look at one binary digit of their place in the roster, and in the
next at its opposite. Any two places differ in some digit: so soon the one stands while the other goes on, and then the
other way round.

Bodies that go on for a while when their node dies need the same beside each other. Each may be anywhere within what it
goes in that time, so that all who start nearer than that stand for ever. There one at a time goes on, in the order of
the roster, and all stand who are held fast, or have nowhere to go. A turn is longer by that while, in which a promise
that ends is worth nothing any more.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from swarm_consensus.arrays import Vector, dot
from swarm_consensus.motion.safety.limits import Limit

TURN: Final = 1.0  # s
HELD: Final = 0.05  # of its wish: who gets on by less is held fast
_HOME: Final = 0.05  # m/s: who wishes less has nowhere to go


class TimeSlicing:
    """When one robot stands still.

    Parameters
    ----------
    index
        Its place in the roster.
    count
        Robots in the roster.
    rate
        Ticks a second.
    silence
        The longest for which any of them goes on when its node dies, s.
    """

    def __init__(self, index: int, count: int, rate: int, silence: float = 0.0) -> None:
        self._index, self._count, self._digits = index, count, max(1, (count - 1).bit_length())
        self._turn = max(1, round((TURN + silence) * rate))
        self._silent = silence > 0.0
        self._free = 0  # tick at which it last got on
        self.until = 0  # tick until which it said that it stands still

    def promised(self, tick: int, velocity: Vector) -> int:
        """Return for how many ticks after this one it surely stays, also if its node dies now.

        Parameters
        ----------
        tick
            The present one.
        velocity
            Of its reference in this period, m/s: a body that obeys a dead node goes on with it for a while.
        """
        return 0 if self._silent and velocity != (0.0, 0.0, 0.0) else max(0, self.until - tick - 1)

    def stay(self, tick: int) -> None:
        """Promise to stand for another turn: a drone on the ground does, so that others can come close."""
        self.until = tick + self._turn

    def learn(self, tick: int, asked: Vector, velocity: Vector, active: Sequence[Limit]) -> None:
        """Decide whether the robot stands from the next tick on.

        Parameters
        ----------
        tick
            The present one, in which it does not stand.
        asked, velocity
            What went into the filter, and what that let through, m/s.
        active
            The limits that shaped it.
        """
        kinds = {limit.kind for limit in active}
        seen = "sight" in kinds
        wished, turn = dot(asked, asked), (tick + 1) // self._turn
        if self._silent and not seen:
            crowded = wished < _HOME * _HOME or "near" in kinds or "link" in kinds
            fast = crowded and dot(asked, velocity) <= HELD * wished
            stands = turn % self._count != self._index
        else:
            fast = seen and dot(asked, velocity) < HELD * wished
            stands = self._index >> (turn // 2 % self._digits) & 1 == turn & 1
        if not fast:
            self._free = tick
        if stands and tick - self._free >= self._turn:
            self.until = (turn + 1) * self._turn
