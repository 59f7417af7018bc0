"""Time slicing: blocked robots take turns to stop, so that the other one can move.

If a link's line of sight touches walls on both sides, neither end may move, because the other end might move too. A
robot that is blocked in this way stops every other second and announces it in advance. A robot that receives the
announcement relies on it; losing it costs time, never safety.

No agreement is needed. In one time slot a robot stops if a given bit of its index is 0, and in the next if it is 1. Any
two indices differ in some bit, so each robot of a pair eventually moves while the other is stopped. A slot is longer by
the command timeout, during which an expiring announcement cannot be relied on.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from swarm_consensus.safety.limits import Limit
from swarm_consensus.utilities.arrays import Vector, dot

TURN: Final = 1.0  # s
HELD: Final = 0.05  # fraction of the preferred speed below which a robot is blocked


class TimeSlicing:
    """The stop schedule of the robot `index` out of `count`.

    `rate` is in ticks per second. `silence` is the longest command timeout of any vehicle, s.
    """

    def __init__(self, index: int, count: int, rate: int, silence: float = 0.0) -> None:
        self._rate = rate
        self.reschedule(index, count, silence)
        self._free = 0  # tick of the last progress
        self.until = 0  # tick until which the robot should announce a stop; the shield enforces it

    def reschedule(self, index: int, count: int, silence: float) -> None:
        """Follow a change of the fleet. A stop that has been announced stands."""
        self._index = index
        self._digits = max(1, (count - 1).bit_length())
        self._turn = max(1, round((TURN + silence) * self._rate))

    def stay(self, tick: int) -> None:
        """Announce a stop for another slot. A landed drone does this so that others can come close."""
        self.until = tick + self._turn

    def learn(self, tick: int, asked: Vector, velocity: Vector, active: Sequence[Limit]) -> None:
        """Decide whether the robot stops from the next tick on. Call this only in ticks in which it is not stopped.

        `asked` and `velocity` are the input and output of the safety filter, m/s, and `active` its active constraints.
        """
        is_seen = any(limit.kind == "sight" for limit in active)
        if not (is_seen and dot(asked, velocity) < HELD * dot(asked, asked)):
            self._free = tick
        turn = (tick + 1) // self._turn
        stops = self._index >> (turn // 2 % self._digits) & 1 == turn & 1
        if stops and tick - self._free >= self._turn:
            self.until = (turn + 1) * self._turn
