"""Pipelined sessions: several batches of commands in flight, applied exactly once and in order.

A batch is one log entry. It is applied only if it is the next of its session, so a lost batch holds back those behind
it until the client repeats them (go-back-N). The session stores the results that the client may not have seen yet
(Raft dissertation, section 6.3), because a replica that installs a snapshot skips the entries that produced them.

Robots on a narrow radio use `requests` instead, with one command in flight.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass

import msgspec
from numpy.random import Generator

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.agreement.requests import Answer
from swarm_consensus.agreement.sessions import Open, Outcome, Sessions, Verdict, pack
from swarm_consensus.errors import UNREADABLE, try_decode

PENDING = 1024  # limit on commands without a result; further ones are rejected
BATCH_HEADER, COMMAND_HEADER = 24, 3  # largest encoding overhead, bytes


class Batch(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """Consecutive commands of one session. The tag continues those of `sessions`."""

    session: Count
    number: Count
    unanswered: Count  # number of preceding batches whose results the client still needs
    commands: list[bytes]


_encoder = msgspec.msgpack.Encoder()
_batch_decoder = msgspec.msgpack.Decoder(Batch)
_results_decoder = msgspec.msgpack.Decoder(list[list[bytes]])


class BatchSessions(Sessions):
    """A session table that also applies batches. All commands of a batch get the index of its entry.

    The outcome of a batch has the number of the session's latest applied batch, and the stored results up to that one.
    """

    restores = 0  # number of snapshots restored

    def apply(self, index: int, data: bytes) -> Outcome:
        batch = try_decode(_batch_decoder, data)
        if batch is None:
            return super().apply(index, data)
        session = self._table.pop(batch.session, None)
        if session is None:
            return Outcome(batch.session, batch.number, "expired")
        self._table[batch.session] = session
        if batch.number == session.number + 1:
            try:
                results = _results_decoder.decode(session.answer)[-batch.unanswered :] if batch.unanswered else []
            except UNREADABLE:  # the session was not opened for batches
                return Outcome(0, 0, "unreadable")
            results.append([self._machine.apply(index, command) for command in batch.commands])
            session.number, session.answer = batch.number, _encoder.encode(results)
        verdict: Verdict = "early" if batch.number > session.number else "done"
        return Outcome(batch.session, session.number, verdict, session.answer)

    def restore(self, state: bytes) -> None:
        super().restore(state)
        self.restores += 1


@dataclass(slots=True)
class _Flight:
    batch: Batch
    doubtful: bool = False  # the replica has skipped entries since the batch was first proposed


class Pipeline:
    """One session's queue of commands. It has no clock, disk or network.

    After each event, propose what is `due` and `match` the outcomes. A restarted member opens a new session; its
    earlier commands may or may not be applied.

    Parameters
    ----------
    rng
        Draws the nonces that open sessions.
    again
        Ticks without progress after which the batches in flight are repeated.
    window
        Limit on batches in flight.
    entry_bytes
        Limit on the size of a batch.
    """

    def __init__(self, rng: Generator, again: int, window: int, entry_bytes: int) -> None:
        self._rng, self._again, self._window, self._room = rng, again, window, entry_bytes - BATCH_HEADER
        self._session = self._nonce = self._number = 0
        self._pending: set[bytes] = set()
        self._queued: deque[bytes] = deque()
        self._flights: deque[_Flight] = deque()
        self._repeat_at = 0  # tick
        self._gap = 0  # the latest batch that was repeated because a later one overtook it

    def __len__(self) -> int:
        return len(self._pending)

    def ask(self, data: bytes) -> bool:
        """Queue a command unless an identical one is pending; return False if it is too long or the queue is full."""
        if data not in self._pending:
            if len(self._pending) >= PENDING or len(data) + COMMAND_HEADER > self._room:
                return False
            self._pending.add(data)
            self._queued.append(data)
        return True

    def withdraw(self, data: bytes) -> bool:
        """Remove a command that has not been proposed; return whether there was one."""
        if data not in self._queued:
            return False
        self._queued.remove(data)
        self._pending.remove(data)
        return True

    def is_due(self, tick: int) -> bool:
        """Return whether `due` has something to propose."""
        if not self._session:
            return bool(self._queued) and tick >= self._repeat_at
        has_room = len(self._flights) < self._window
        return bool((self._queued and has_room) or (self._flights and tick >= self._repeat_at))

    def due(self, tick: int) -> list[bytes]:
        """Return the entries to propose, in order."""
        if not self.is_due(tick):
            return []
        if not self._session:
            self._nonce, self._repeat_at = self._nonce or int(self._rng.integers(1, 2**53)), tick + self._again
            return [pack(Open(self._nonce))]
        batches = []
        if not self._flights or tick >= self._repeat_at:
            batches, self._repeat_at = [flight.batch for flight in self._flights], tick + self._again
        while self._queued and len(self._flights) < self._window:
            self._number += 1
            batches.append(Batch(self._session, self._number, len(self._flights), self._fill()))
            self._flights.append(_Flight(batches[-1]))
        return [_encoder.encode(batch) for batch in batches]

    def _fill(self) -> list[bytes]:
        commands, room = [], self._room
        while self._queued and (room := room - len(self._queued[0]) - COMMAND_HEADER) >= 0:
            commands.append(self._queued.popleft())
        return commands

    def repeat(self) -> None:
        """Repeat what is in flight at once, for example because the leader has changed."""
        self._repeat_at = 0

    def skipped(self) -> None:
        """Record that the replica has installed a snapshot, which may cover batches in flight."""
        for flight in self._flights:
            flight.doubtful = True
        self.repeat()

    def abandon(self) -> list[Answer]:
        """Drop the session and all commands, and report them as unknown: the log was set aside."""
        unknown = [Answer(data, b"", False) for data in self._pending]
        for each in (self._pending, self._queued, self._flights):
            each.clear()
        self._session = self._nonce = self._repeat_at = 0
        return unknown

    def match(self, outcomes: Iterable[Outcome], tick: int) -> list[Answer]:
        """Return the results of this session's commands among the applied outcomes, in order."""
        answers: list[Answer] = []
        for outcome in outcomes:
            if not self._session:
                if outcome.verdict == "opened" and self._nonce and outcome.number == self._nonce:
                    self._session, self._number, self._gap = outcome.session, 0, 0
            elif outcome.session == self._session and outcome.verdict != "opened":
                answers += self._expire() if outcome.verdict == "expired" else self._settle(outcome, tick)
        self._pending.difference_update(answer.data for answer in answers)
        return answers

    def _settle(self, outcome: Outcome, tick: int) -> list[Answer]:
        answers: list[Answer] = []
        while self._flights and self._flights[0].batch.number <= outcome.number:
            batch = self._flights.popleft().batch
            results = _results_decoder.decode(outcome.answer)[batch.number - outcome.number - 1]
            answers += map(Answer, batch.commands, results)
            self._repeat_at = tick + self._again
        if outcome.verdict == "early" and self._gap <= outcome.number:
            self._gap = outcome.number + 1
            self.repeat()
        return answers

    def _expire(self) -> list[Answer]:
        """Queue for a new session the commands that were certainly not applied; report the others as unknown."""
        unknown = [Answer(data, b"", False) for each in self._flights if each.doubtful for data in each.batch.commands]
        self._queued.extendleft(
            reversed([data for each in self._flights if not each.doubtful for data in each.batch.commands])
        )
        self._flights.clear()
        self._session = self._nonce = self._repeat_at = 0
        return unknown
