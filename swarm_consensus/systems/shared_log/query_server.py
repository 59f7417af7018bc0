"""Read-only server for pages of a running robot's log and journal.

It runs outside the tick, so a robot answers even if it is partitioned, has no quorum, or its disk has failed. A token
bucket limits the reply rate across all clients; a client that gets no reply retries.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from types import MappingProxyType
from typing import TypeAlias, TypeVar

import msgspec
from msgspec.structs import replace

from swarm_consensus.agreement.raft.log import Log
from swarm_consensus.agreement.raft.messages import Chunk, Entry
from swarm_consensus.agreement.raft.replication import Outgoing
from swarm_consensus.agreement.raft.state import State
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.network.frame import FrameError
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.systems.shared_log.queries import (
    RADIO_ROOM,
    ROOM,
    Entries,
    Known,
    Lines,
    LogPage,
    LogQuestion,
    Section,
    pack_page,
    read_question,
    size_of,
)

ANSWERS_S = 40.0  # replies per second, for all clients together
BURST = 8  # size of the token bucket
COPY_S = 0.5  # for which the copy of a state machine is served to new readers

SectionReader: TypeAlias = Callable[[LogQuestion, int], object]  # returns an answer of at most so many bytes
Item = TypeVar("Item", Entry, bytes)


class QueryServer:
    """Answers queries to robot `own`.

    `state` returns the replica's state and `journal` the journal lines. `key` signs pages for `swarm`; it is None if
    the swarm uses no authentication. `machines` are the state machines whose present state can be queried, by name.
    `sections` answer the questions of other systems.
    """

    def __init__(
        self,
        own: int,
        state: Callable[[], State],
        journal: Callable[[], Sequence[bytes]],
        key: PrivateKey | None,
        swarm: bytes,
        machines: Mapping[str, Machine] = MappingProxyType({}),
        sections: Mapping[str, SectionReader] = MappingProxyType({}),
    ) -> None:
        self.refused: Counter[str] = Counter()  # unanswered requests, by cause
        self.tick = 0  # of the robot's clock
        self._own, self._state, self._journal = own, state, journal
        self._key, self._swarm = key, swarm
        self._left = float(BURST)  # tokens in the bucket
        self._counted: float | None = None  # s, time of the last refill
        self._going: Outgoing | None = None  # the serialised snapshot
        self._of: object = None  # the snapshot that it was made from
        self._machines = machines
        self._sections = sections
        self._copies: dict[str, tuple[float, Outgoing]] = {}  # by state machine, with the time of the copy, s

    def answer(self, data: bytes, now: float) -> bytes | None:
        """Answer untrusted bytes at monotonic time `now`, s; return None and count the cause if there is no reply."""
        try:
            question = read_question(data)
            if question.robot != self._own:
                if question.room > RADIO_ROOM:  # on the radio, every robot hears the questions to the others
                    self.refused["stranger"] += 1
            elif not self._take_token(now):
                self.refused["crowded"] += 1
            else:
                return pack_page(self._page(question, now), self._key, self._swarm)
        except FrameError as error:
            self.refused[error.reason] += 1
        return None

    def _take_token(self, now: float) -> bool:
        """Take a token from the bucket, if there is one."""
        passed = 0.0 if self._counted is None else max(now - self._counted, 0.0)
        self._left, self._counted = min(self._left + passed * ANSWERS_S, float(BURST)), now
        if self._left < 1.0:
            return False
        self._left -= 1.0
        return True

    def _page(self, question: LogQuestion, now: float) -> LogPage:
        state, place, room = self._state(), question.place, min(question.room, ROOM)
        log = state.log
        known = Known(state.term, state.leader, log.applied, log.commit, log.saved, self.tick)
        if question.part in self._sections:
            answer = msgspec.msgpack.encode(self._sections[question.part](question, room))
            return LogPage(question.number, self._own, known, Section(answer))
        if question.part == "journal":
            lines = self._journal()
            return LogPage(question.number, self._own, known, Lines(len(lines), _fitting(lines, place, room)))
        if question.part == "log":
            return LogPage(question.number, self._own, known, _entries(log, place, room))
        going = self._snapshot(state) if question.part == "state" else self._copy(state, question, now)
        own, data = self._own, going.data[place : place + room]
        chunk = Chunk(state.term, own, own, going.index, len(going.data), going.digest, place, data, 0)
        return LogPage(question.number, own, known, chunk)

    def _snapshot(self, state: State) -> Outgoing:
        """Return the latest snapshot, which is serialised only once."""
        snapshot = state.log.snapshot
        if self._going is None or self._of is not snapshot:
            self._going, self._of = Outgoing(snapshot), snapshot
        return self._going

    def _copy(self, state: State, question: LogQuestion, now: float) -> Outgoing:
        """Return a recent copy of a state machine. Only a new reader renews it; one under way then begins again."""
        made, going = self._copies.get(question.part, (now, None))
        if going is None or (question.place == 0 and now - made >= COPY_S):
            if question.part not in self._machines:
                raise FrameError("value")
            data = self._machines[question.part].snapshot()
            going = Outgoing(replace(state.log.snapshot, index=state.log.applied, state=data))
            self._copies[question.part] = now, going
        return going


def _entries(log: Log, place: int, room: int) -> Entries:
    """Return as many stored entries from an index as fit into a page."""
    before = log.term_at(place - 1) if place > 0 else -1
    if before < 0:
        return Entries(None, ())
    last = min(log.saved, place - 1 + ROOM // 4)  # an entry takes at least four bytes
    return Entries(before, _fitting(log.between(place, last), 0, room) if place <= last else ())


def _fitting(items: Sequence[Item], first: int, room: int) -> tuple[Item, ...]:
    """Return as many items from index `first` as fit into `room` bytes. The first may fill a whole page."""
    budget, end = room, first
    while end < len(items) and (size := size_of(items[end])) <= (ROOM if end == first else budget):
        budget -= size
        end += 1
    return tuple(items[first:end])
