"""A Raft node combined with its storage and state machine. This module enforces *persist before sending*."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Sequence
from typing import Protocol

import msgspec
from numpy.random import Generator

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.raft.messages import (
    COMMAND,
    Append,
    Config,
    Forward,
    Message,
    ReadReply,
    ReadRequest,
    Ready,
    Saved,
)
from swarm_consensus.agreement.raft.node import Node
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.sessions import Outcome, Sessions
from swarm_consensus.utilities.receipts import Receipt, is_durable

IN_FLIGHT = 64  # writes that are not durable yet, from which a replica is congested
HELD = 256  # messages that wait for the disk; older ones are dropped, as the radio might
# These acknowledge no entry, so they wait only for the term and the vote (Raft dissertation, section 10.2.1).
_EARLY = (Append, Forward, ReadRequest, ReadReply)


class LogStorage(Protocol):
    """Durable storage for a replica."""

    def load(self) -> Saved:
        """Return the persistent state; raise `StorageError` if it is corrupt."""

    def save(self, ready: Ready) -> Receipt:
        """Persist vote, snapshot and entries atomically, or raise `StorageError`.

        The receipt also covers all earlier changes of the log, even if `ready` has nothing to persist.
        """

    def label(self, identity: int, roster: Sequence[str]) -> None:
        """Persist these fields of `Saved`. Afterwards `load` returns the current state."""

    def keep_copy(self, suffix: str) -> str:
        """Copy the log and the journal to a new place whose name has this suffix, and return that place."""

    def set_aside(self, suffix: str, config: Config) -> str:
        """Move the log and the journal to such a place, and continue as a new disk with the members `config`."""

    def append_journal(self, lines: Sequence[bytes], anew: bool = False) -> Receipt:
        """Append lines to the journal atomically. With `anew` they replace all earlier lines."""

    def journal(self) -> Iterable[bytes]:
        """Return the lines of the journal."""

    def close(self) -> None:
        """Close the storage."""


class ReplicaNews(msgspec.Struct):
    """The output of one call to `Replica.pump`."""

    messages: list[Message]
    outcomes: list[Outcome]
    reads: list[int]  # tokens of the reads that may be served from the state machine
    anew: bool = False  # the log was set aside, and the state machine is in its initial state again


class Replica:
    """One robot's replica of the log.

    If the storage writes in the background, the replica runs ahead of it and holds its messages back. Entries are
    applied once they are committed, which means durable on a majority.

    After a storage error the replica is stopped and acknowledges nothing more. Create a new one from the storage.

    Parameters
    ----------
    own, settings, rng, alone_after
        As for `Node`.
    storage
        Holds the persistent state.
    sessions
        The state machine, in its initial state.
    node
        A subclass of `Node`, for tests.

    Raises
    ------
    StorageError
        If the persistent state cannot be read.
    """

    def __init__(
        self,
        own: int,
        settings: Settings,
        storage: LogStorage,
        sessions: Sessions,
        rng: Generator,
        node: Callable[[int, Settings, Saved, Generator, int], Node] = Node,
        alone_after: int = 0,
    ) -> None:
        saved = storage.load()
        sessions.restore(saved.snapshot.state)
        self.node = node(own, settings, saved, rng, alone_after)
        self.stopped: StorageError | None = None
        self._storage = storage
        self._sessions = sessions
        self._snapshot_interval = settings.snapshot_entries
        self._forget_writes()

    def _forget_writes(self) -> None:
        self._writes: deque[tuple[Receipt, int]] = deque()  # that are not durable yet, each with its first index
        self._held: list[tuple[Receipt, Message]] = []
        self._voted: Receipt = None  # of the last write of a vote, or of those before the start
        self._is_first = True

    def is_congested(self) -> bool:
        """Return whether the disk is so far behind that the replica must get no more input."""
        return len(self._writes) >= IN_FLIGHT and not is_durable(self._writes[0][0])

    def pump(self, save: Callable[[Ready], Receipt] | None = None) -> ReplicaNews:
        """Persist and apply all pending work; return the messages to send, the outcomes and the confirmed reads.

        `save` replaces the storage's method of that name, for a caller that works while the disk syncs.

        Raises
        ------
        StorageError
            If storage failed or a snapshot was unreadable, in this or an earlier call. No message that depends on
            unpersisted state has been returned.
        """
        if self.stopped:
            raise self.stopped
        output = ReplicaNews([], [], [])
        self._release(output)
        while ready := self.node.ready():
            try:
                if ready.restore and ready.snapshot:  # restore first, so that an unreadable one is never stored
                    self._sessions.restore(ready.snapshot.state)
                receipt = (save or self._storage.save)(ready)
            except StorageError as error:
                self.stopped = error
                raise
            if receipt is not None:
                self._hold(ready, receipt)
            self._is_first = False
            self.node.advance()
            self._carry_out(ready, output)
        return output

    def _hold(self, ready: Ready, receipt: Receipt) -> None:
        """Take the messages out of a batch that must wait for a write."""
        if ready.vote or self._is_first:
            self._voted = receipt
        if ready.is_persistent:
            self._writes.append((receipt, ready.first))
            self.node.state.log.syncing = min(first for _, first in self._writes)
        if not is_durable(receipt):
            self._voted = None if is_durable(self._voted) else self._voted
            waiting = [(self._voted if isinstance(each, _EARLY) else receipt, each) for each in ready.messages]
            self._held = [*self._held, *(each for each in waiting if each[0] is not None)][-HELD:]
            ready.messages[:] = [message for awaited, message in waiting if awaited is None]

    def _release(self, output: ReplicaNews) -> None:
        """Act on the writes that have become durable."""
        writes, before = self._writes, len(self._writes)
        while writes and is_durable(writes[0][0]):
            writes.popleft()
        if len(writes) < before:
            self.node.sync(min((first for _, first in writes), default=None))
        if self._held:
            done = {receipt for receipt in dict.fromkeys(receipt for receipt, _ in self._held) if is_durable(receipt)}
            output.messages += [message for receipt, message in self._held if receipt in done]
            self._held = [each for each in self._held if each[0] not in done]

    def _carry_out(self, ready: Ready, output: ReplicaNews) -> None:
        output.messages += ready.messages
        for index, entry in ready.committed:
            if entry.kind == COMMAND:
                output.outcomes.append(self._sessions.apply(index, entry.data))
        output.reads += [read.token for read in ready.reads]
        log = self.node.state.log
        if log.applied - log.snapshot.index >= self._snapshot_interval:
            self.compact()

    @property
    def sessions(self) -> Sessions:
        """The state machine, with all entries up to the applied index."""
        return self._sessions

    def compact(self) -> None:
        """Take a snapshot of the applied state and compact the log."""
        self.node.compact(self._sessions.snapshot())
