"""A replica that gets past an entry whose application raises, in agreement with the others.

It undoes the entry and applies no later one, but goes on replicating. Voters state in the log that the entry has
failed. Once a majority of them has, every replica treats it as a command without effect, whatever its own program does.

A voter counts only for an entry that it has received since its start. An entry that took effect before, under another
program, is on the disks of a majority, and is therefore never skipped.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, Final

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.machines import Machines
from swarm_consensus.agreement.named_replica import NamedReplica
from swarm_consensus.agreement.raft.messages import COMMAND, Count, Entry, Member, Ready
from swarm_consensus.agreement.replica import ReplicaNews
from swarm_consensus.agreement.sessions import Command, Outcome, unpack
from swarm_consensus.errors import try_decode

PATIENCE: Final = 10  # election timeouts for which a leader waits for a majority of witnesses
_START: Final = b"\x94\x04"  # how every encoded `EntryFailed` begins


class EntryFailed(msgspec.Struct, array_like=True, frozen=True, tag=4):
    """States that these `witnesses`, of so many `voters`, cannot apply the entry `index`. It needs no session."""

    index: Count
    witnesses: tuple[Member, ...]
    voters: Count

    @property
    def is_decisive(self) -> bool:
        return 2 * len(set(self.witnesses)) > self.voters


_decoder: Final = msgspec.msgpack.Decoder(EntryFailed)


def read_failure(data: bytes) -> EntryFailed | None:
    """Decode the data of an entry, or return None if it is no `EntryFailed`."""
    return try_decode(_decoder, data) if data.startswith(_START) else None


def _statement_in(entry: Entry, index: int, machines: Machines) -> EntryFailed | None:
    """Return the statement in an entry, unless it is about an entry up to the last skipped one."""
    found = read_failure(entry.data) if entry.kind == COMMAND else None
    is_open = found is not None and max([0, *machines.void, *machines.skipped.values()]) < found.index < index
    return found if is_open else None


def note_skipped(machines: Machines, entries: Iterable[Entry], first: int) -> None:
    """Prepare `machines` for a replay of committed entries, which begin at the index `first`."""
    for index, entry in enumerate(entries, first):
        if (statement := _statement_in(entry, index, machines)) is not None and statement.is_decisive:
            machines.void.add(statement.index)


class SkippingReplica(NamedReplica):
    """While `failed` is not 0, call `testify` in each tick, and propose nothing else.

    Attributes
    ----------
    failed
        The index of the entry before which the state machines stand, or 0.
    error
        The exception of the last entry that has failed, or None.
    """

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.error: Exception | None = None
        self._forget_failures()

    def _forget_failures(self) -> None:
        self.failed = 0
        self._stored = self.node.state.log.last  # it may have applied the entries up to here in an earlier run
        self._statements: set[EntryFailed] = set()  # committed ones about the entries after the snapshot
        self._led = 0  # ticks as the leader since the failure
        self._stated = 0  # ticks since the last statement

    def _set_aside(self) -> None:
        super()._set_aside()
        self._machines.void.clear()
        self._forget_failures()

    def testify(self, again: int) -> None:
        """Propose what the log lacks about the failed entry, every `again` ticks.

        Raises the entry's exception if the other replicas evidently can apply it, so that one of them leads.
        """
        state = self.node.state
        self._led += self.node.lead is not None
        is_left_behind = state.log.applied - self.failed > state.settings.snapshot_entries
        if self.error is not None and (is_left_behind or self._led > PATIENCE * state.settings.election_ticks):
            raise self.error
        voters = state.members.current.voters
        known = {robot for each in self._statements if each.index == self.failed for robot in each.witnesses}
        known |= {state.own} if self.failed > self._stored else set()
        witnesses = sorted(known.intersection(voters))[: len(voters) // 2 + 1]
        statement = EntryFailed(self.failed, tuple(witnesses), len(voters))
        if witnesses and statement not in self._statements and self._stated % again == 0:
            self.node.propose(msgspec.msgpack.encode(statement))
        self._stated += 1

    def _carry_out(self, ready: Ready, output: ReplicaNews) -> None:
        if ready.restore:
            self.failed = 0
        output.messages += ready.messages
        if ready.committed:
            self._apply_committed(ready, output.outcomes)
        if not self.failed:
            output.reads += [read.token for read in ready.reads]

    def _apply_committed(self, ready: Ready, outcomes: list[Outcome]) -> None:
        log, void = self.node.state.log, self._machines.void
        first = self.failed or ready.committed[0][0]
        for index, entry in ready.committed:
            if (statement := _statement_in(entry, index, self._machines)) is not None:
                first = min(first, self._take(statement, first))
        if first == self.failed and first not in void:
            return
        self.failed = 0
        for index, entry in enumerate(log.between(first, log.applied), first):
            if entry.kind == COMMAND and not self._apply(index, entry.data, outcomes):
                return
        if log.applied - log.snapshot.index >= self._snapshot_interval:
            self.compact()
            void.clear()
            self._statements = set()

    def _take(self, statement: EntryFailed, first: int) -> int:
        """Note a statement while the entries before `first` are applied, and return the entry to go on with."""
        self._statements.add(statement)
        self._stated = 0
        if not statement.is_decisive:
            return first
        if statement.index <= self.node.state.log.snapshot.index:
            self.stopped = StorageError(
                f"most voters have skipped entry {statement.index}, which is in the snapshot of this log: delete its "
                "file, and restart the robot"
            )
            raise self.stopped
        self._machines.void.add(statement.index)
        if statement.index < first:
            self._go_back(statement.index)
        return statement.index

    def _apply(self, index: int, data: bytes, outcomes: list[Outcome]) -> bool:
        """Return whether the entry was applied. A roster is never skipped, since it defines all later entries."""
        try:
            outcomes.append(self._sessions.apply(index, data))
        except Exception as error:
            if not isinstance(unpack(data), Command):
                raise
            self._go_back(index)
            self.failed = index
            self.error = error
            self._led = 0
            self._stated = 0
        return not self.failed

    def _go_back(self, index: int) -> None:
        """Bring the state machines to their state before an entry."""
        log = self.node.state.log
        self._sessions.restore(self._initial)  # a snapshot may lack a machine
        self._sessions.restore(log.snapshot.state)
        for earlier, entry in enumerate(log.between(log.snapshot.index + 1, index - 1), log.snapshot.index + 1):
            if entry.kind == COMMAND:
                self._sessions.apply(earlier, entry.data)
