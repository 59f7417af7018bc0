"""Keeps a large fleet from proposing one request once per robot, which would congest the log for many seconds.

Robots that hear a request wait for their turn, in waves of 1, 7, 56 and the rest. One that proposes it announces that,
and those that have the request repeat the announcement and wait for the ruling. Nothing depends on an announcement
arriving: without one, each robot proposes within `3 * WAVE_S`. A false one delays a proposal by a bounded time.
"""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass
from typing import TypeAlias

import msgspec
from msgspec import Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.frame import Count, Message, Note

TOPIC = "proposed"  # of the note: the first bytes of the author's key, and the request's number
FEW = 8  # robots; a fleet up to this size proposes at once
WAVE_S = 0.25  # between two waves
PAUSE_S = 3.0  # for which an announcement postpones the next round of waves
HEEDED_S = 9.0  # after a request's arrival, beyond which announcements are ignored
REPEATS = 3  # frames that carry an announcement
_WAVES = (1, 8, 64)  # robots up to the end of each
_PREFIX = 4  # bytes

RequestKey: TypeAlias = tuple[bytes, int]  # author and number
_decoder = msgspec.msgpack.Decoder(tuple[bytes, Count])


@dataclass(slots=True)
class _Round:
    arrived: int  # tick
    begins: int  # tick of the first wave
    repeats: int = 0  # announcements still to send


class ProposerTurns:
    """The turns of the robot with index `own`, at `rate` ticks per second."""

    def __init__(self, own: int, rate: int) -> None:
        self._own, self._rate = own, rate
        self._rounds: dict[RequestKey, _Round] = {}

    def keep(self, pending: Collection[RequestKey], tick: int) -> None:
        """Track exactly the requests that are pending on this robot."""
        self._rounds = {key: self._rounds.get(key) or _Round(tick, tick) for key in pending}

    def take(self, key: RequestKey, count: int, tick: int) -> bool:
        """Return whether this robot of `count` proposes a pending request now; if so, it announces that."""
        current, rank = self._rounds[key], (self._own - key[1]) % count
        wave = sum(rank >= size for size in _WAVES)
        if current.arrived <= tick < current.begins + round(wave * WAVE_S * self._rate):  # the clock may be set back
            return False
        self._postpone(current, tick)
        return True

    def hear(self, message: Message, tick: int) -> None:
        if self._rounds and isinstance(message, Note) and message.topic == TOPIC:
            with suppress(*UNREADABLE):
                announced = _decoder.decode(message.words)
                for (author, number), current in self._rounds.items():
                    is_heeded = current.begins <= tick < current.arrived + HEEDED_S * self._rate
                    if (author[:_PREFIX], number) == announced and is_heeded:
                        self._postpone(current, tick)

    def notes(self) -> tuple[Raw, ...]:
        """Return at most one announcement."""
        for (author, number), current in self._rounds.items():
            if current.repeats:
                current.repeats -= 1
                return note(TOPIC, msgspec.msgpack.encode((author[:_PREFIX], number)))
        return ()

    def _postpone(self, current: _Round, tick: int) -> None:
        current.begins, current.repeats = tick + round(PAUSE_S * self._rate), REPEATS
