"""Signs an operator's requests, and matches the robots' replies to them."""

from __future__ import annotations

import time
from collections.abc import Iterator

from swarm_consensus.network.frame import Frame, notes_of
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.systems.operators.public import ALWAYS, RULING, Body, Order, Ruling, packet_of, read_answer, sign

AGAIN_S = 0.5  # s, retransmission interval
# ms, maximum clock lead of another station; stops a Byzantine robot from exhausting the request numbers
AHEAD = 10 * 365 * 86_400_000


class Requester:
    """Signs requests with an operator's key, and finds the replies in the robots' frames.

    Attributes
    ----------
    packet : bytes
        The radio packet of the request that awaits its ruling; empty if there is none.
    number : int
        The number of the last request. It increases strictly, also across restarts.
    """

    def __init__(self, key: PrivateKey, swarm: bytes) -> None:
        self._key, self._swarm = key, swarm
        self.packet, self.number = b"", 0
        self._body: Body | None = None
        self._heeded: set[int] = set()  # robots whose reply caused a re-signing; once each, as one may be Byzantine

    def ask(self, body: Body, after: int = 0) -> None:
        """Replace the pending request. `after` is the number of an earlier request by the same operator."""
        if not after:
            self._heeded.clear()
        self._body, self.number = body, max(self.number + 1, after + 1, _now())
        self.packet = packet_of(sign(self._key, self.number, body, self._swarm))

    def withdraw(self) -> None:
        """Stop repeating the pending request. A robot that has received it may still propose it."""
        self._body, self.packet = None, b""

    def rulings(self, frame: Frame) -> Iterator[Ruling]:
        """Yield the replies to the pending request in an authenticated frame; one with a log index ends it."""
        for answer, ruling in filter(None, map(read_answer, notes_of(frame, RULING))):
            body, is_ours = self._body, (answer.author, answer.number) == (self._key.public.raw, self.number)
            if body is None or not is_ours:
                continue
            # A request is not signed again above one that another station signed since: that is newer and may be a
            # halt. The exceptions are the stops that cannot lift a halt; otherwise any later order would cancel them.
            stops = isinstance(body, Order) and body.action in (ALWAYS, "disarm")
            ahead = (self.number if stops else max(self.number, _now())) < answer.newest < _now() + AHEAD
            if not ruling.index and ahead and frame.sender not in self._heeded:
                self._heeded.add(frame.sender)
                self.ask(body, answer.newest)
                continue
            if ruling.index:
                self.withdraw()
            yield ruling


def _now() -> int:
    """Return the Unix time in ms, which numbers the requests."""
    return round(time.time() * 1000.0)
