"""Calls along links: who is held up by them is come after by those who have more to go.

A held link never stretches, so one that stands at the far end of it can keep a robot from its dock until both run dry,
and two that pull at one link for goals of their own can pull for ever. Only they know that. So who is held up names in
its frames by whom, and what it has left to go. Of two the one with less left goes first: the other comes towards it,
and calls in turn those who hold it up, with the same words. Who is on its way to a dock comes before all others, and
who is where it wants to be comes to all. Of two on their way to docks who hold each other up the one whose permit is
older goes first. Nothing waits for an answer.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec import Raw

from swarm_consensus.arrays import Array
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, Way
from swarm_consensus.motion.potential import saturate
from swarm_consensus.motion.safety.limits import Limit
from swarm_consensus.robot.config import AgentConfig

TOPIC: Final = "come"  # of the notes
KEPT: Final = 1.0  # s, for which a call counts
SLOW: Final = 0.4  # of its wish: who gets on by less than this is held up, however fast it goes elsewhere
MOST: Final = 3  # that are called at a time, so that it takes no more of a frame than the token shown to a dock
FIRST, HOME = 0, 10**6  # dm, left to go for who is on its way to a dock, and for who wants nothing
LEAVES: Final = -(2**31)  # for who has to leave a dock, before all others
_LINKS: Final = ("link", "sight")  # kinds of limits that the other end of a link can lift
_decoder: Final = msgspec.msgpack.Decoder(list[int])


def turn(token: int, robot: int) -> int:
    """Return what is left to go, dm, for who may go onto a dock now: less than for others, least with the oldest token.

    Docks that decide alone may give equal ones; then who comes first in the roster goes first.
    """
    return min(LEAVES + 1 + 256 * token + robot, FIRST - 1)


class YieldRequests:
    """What one robot is asked, and asks.

    Parameters
    ----------
    config
        Its orders.
    way
        To wherever others are: a link may pass nearer to a wall than a robot can.
    """

    def __init__(self, config: AgentConfig, way: Way) -> None:
        self._way = way
        self._index, self._kept = config.index, round(KEPT * config.rate)
        self._asked: dict[int, tuple[int, int]] = {}  # by who calls: tick at which it last did, and what it has left
        self.words: bytes | None = None  # to be said in this tick

    def note_request(self, sender: int, words: Raw, tick: int) -> None:
        """Take in a call; what is none changes nothing."""
        try:
            left, *called = _decoder.decode(words)
        except UNREADABLE:
            return
        if self._index in called:
            self._asked[sender] = tick, left

    def call(self, wish: PreferredVelocity, velocity: Array, active: Sequence[Limit], left: int) -> None:
        """Call those who hold this robot up.

        Parameters
        ----------
        wish
            Where it wants to go now.
        velocity, active
            Of its reference in the period before, (3,) m/s, and the limits that shaped it.
        left
            To go, dm; of a call that it answers, what that said.
        """
        ends = {limit.robot for limit in active if limit.robot is not None and limit.kind in _LINKS}
        wished = wish.velocity
        held = float(wished @ velocity[: len(wished)]) < SLOW * float(wished @ wished)
        called = sorted(ends)[:MOST] if held else []
        self.words = msgspec.msgpack.encode([left, *called]) if called else None

    def answer(self, situation: Situation, left: int) -> tuple[PreferredVelocity, int] | None:
        """Return how to come to who calls, and what that one has left; None: nobody with less than this robot, dm.

        Of several the one with least left is come to, and of equal ones the farthest.
        """
        heard = {robot: said for robot, (tick, said) in self._asked.items() if situation.tick - tick <= self._kept}
        if not heard:
            return None
        callers = [
            (heard[robot], -situation.distance.item(row), row)
            for row, robot in enumerate(situation.others.tolist())
            if heard.get(robot, left) < left and situation.linked[row]
        ]
        if not callers:
            return None
        least, _, row = min(callers)
        here = situation.position
        there = here - situation.offset[row]
        there[2:] = here[2:]
        return PreferredVelocity(
            saturate(self._way(here, there) - here, situation.speed), arrived=False, guided=False
        ), least
