"""Yield requests: a robot that a link blocks asks the neighbour with the longer remaining path to follow it.

A maintained link never stretches. A robot that rests at its far end can keep another from its dock until both batteries
are empty, and two robots with different goals can pull at one link for ever. So a blocked robot names the blocking
neighbours in its frames, with its remaining distance. The robot with less distance left goes first. The other follows
it, and passes the request on to those that block it in turn. A robot heading for a dock ranks above all others, and
among those the older lease goes first. A robot that has arrived follows any request. Nothing waits for a reply.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec import Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, Way
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.limits import Limit
from swarm_consensus.utilities.arrays import Array

TOPIC: Final = "come"
KEPT: Final = 1.0  # s for which a request is valid
SLOW: Final = 0.4  # a robot is blocked if it progresses at less than this share of its preferred velocity
MOST: Final = 3  # robots named in one request, so that it is no longer than the token message for a dock
FIRST, HOME = 0, 10**6  # ranks (remaining distance, dm) of a robot that heads for a dock, and of one that has arrived
LEAVES: Final = -(2**31)  # rank of a robot that must leave a dock: the highest
_LINKS: Final = ("link", "sight")  # constraints that the other end of a link can relax
_decoder: Final = msgspec.msgpack.Decoder(list[int])


def turn(token: int, robot: int) -> int:
    """Return the rank of a robot that holds a dock's lease: above all others, the oldest fencing token first.

    Docks that arbitrate on their own may issue equal tokens; the lower robot index then goes first.
    """
    return min(LEAVES + 1 + 256 * token + robot, FIRST - 1)


class YieldRequests:
    """The requests that one robot receives and sends.

    `way` plans the path to the requester, since a link may pass nearer to a wall than a robot can.
    """

    def __init__(self, config: AgentConfig, way: Way) -> None:
        self._way = way
        self._index = config.index
        self._kept = round(KEPT * config.rate)
        self._asked: dict[int, tuple[int, int]] = {}  # by requester: tick of its last request, and its rank
        self.payload: bytes | None = None  # the request to send in this tick

    def note_request(self, sender: int, payload: Raw, tick: int) -> None:
        """Receive a request; a malformed one is ignored."""
        try:
            left, *called = _decoder.decode(payload)
        except UNREADABLE:
            return
        if self._index in called:
            self._asked[sender] = tick, left

    def call(self, preferred: PreferredVelocity, velocity: Array, active: Sequence[Limit], left: int) -> None:
        """Send a request with the rank `left`, dm, if links block this robot.

        `velocity`, (3,) m/s, and `active` are the filter's result in the previous tick.
        """
        ends = {limit.robot for limit in active if limit.robot is not None and limit.kind in _LINKS}
        wished = preferred.velocity
        blocked = float(wished @ velocity[: len(wished)]) < SLOW * float(wished @ wished)
        called = sorted(ends)[:MOST] if blocked else []
        self.payload = msgspec.msgpack.encode([left, *called]) if called else None

    def answer(self, situation: Situation, left: int) -> tuple[PreferredVelocity, int] | None:
        """Return the velocity towards the requester and its rank, or None if no request ranks above `left`, dm.

        The highest rank wins, and among equals the farthest robot.
        """
        ranks = {robot: rank for robot, (tick, rank) in self._asked.items() if situation.tick - tick <= self._kept}
        if not ranks:
            return None
        callers = [
            (ranks[robot], -situation.distance.item(row), row)
            for row, robot in enumerate(situation.others.tolist())
            if ranks.get(robot, left) < left and situation.linked[row]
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
