"""Client sessions: a duplicated or retried command is applied exactly once (Raft dissertation, section 6.3).

A client opens a session with a command, whose log index becomes the session ID. It then sends numbered commands, one at
a time. The session table, with each session's last result, is part of the replicated state and its snapshots.
"""

from __future__ import annotations

from typing import Literal, Protocol, TypeAlias, runtime_checkable

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import UNREADABLE, try_decode

Verdict: TypeAlias = Literal["opened", "done", "superseded", "early", "expired", "unreadable"]


class Machine(Protocol):
    """A deterministic state machine driven by the log."""

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a command and return its result. Must accept arbitrary bytes."""

    def snapshot(self) -> bytes:
        """Serialise the whole state. Equal states must give equal bytes."""

    def restore(self, state: bytes) -> None:
        """Restore a snapshot."""


@runtime_checkable
class Noting(Protocol):
    """A state machine that also reads entries that belong to no session."""

    def note(self, index: int, data: bytes) -> None:
        """Apply such an entry. Must accept arbitrary bytes."""


class Open(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """Opens a session. The client recognises the outcome by its nonce."""

    nonce: Count


class Command(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """A command with its session ID and an increasing sequence number."""

    session: Count
    number: Count
    data: bytes


class Outcome(msgspec.Struct, frozen=True):
    """The result of applying one entry, identical on all members.

    `superseded`: a later command of the session has been applied, so this command's result is no longer stored.
    `early`: a batch overtook an earlier one of its session and was not applied (see `pipeline`).
    `expired`: the session was evicted by more recently used ones, so it is unknown whether the command was applied.
    """

    session: int
    number: int  # sequence number, or the nonce of an `Open`
    verdict: Verdict
    answer: bytes = b""


class _Session(msgspec.Struct, array_like=True):
    number: int
    answer: bytes


_encoder = msgspec.msgpack.Encoder()
_request_decoder: msgspec.msgpack.Decoder[Open | Command] = msgspec.msgpack.Decoder(Open | Command)
_state_decoder = msgspec.msgpack.Decoder(tuple[list[tuple[int, _Session]], bytes])


def pack(request: Open | Command) -> bytes:
    """Encode a request as the data of a log entry."""
    return _encoder.encode(request)


def unpack(data: bytes) -> Open | Command | None:
    """Decode the data of a log entry, or return None if it is malformed."""
    return try_decode(_request_decoder, data)


class Sessions:
    """Wraps a state machine with the session table that deduplicates commands.

    Parameters
    ----------
    machine
        The state machine that applies the commands.
    most
        Capacity of the table; the least recently used session is evicted. Must be the same on all members.
    """

    def __init__(self, machine: Machine, most: int = 256) -> None:
        self._machine = machine
        self._most = most
        self._table: dict[int, _Session] = {}  # least recently used first

    def apply(self, index: int, data: bytes) -> Outcome:
        """Apply an entry's command unless it has already been applied."""
        request = unpack(data)
        if request is None:
            if isinstance(self._machine, Noting):
                self._machine.note(index, data)
            return Outcome(0, 0, "unreadable")
        if isinstance(request, Open):
            return self._open(index, request)
        session = self._table.get(request.session)
        if session is None:
            return Outcome(request.session, request.number, "expired")
        if request.number < session.number:
            return Outcome(request.session, request.number, "superseded")
        if request.number > session.number:
            session.number, session.answer = request.number, self._machine.apply(index, request.data)
        self._table[request.session] = self._table.pop(request.session)
        return Outcome(request.session, request.number, "done", session.answer)

    def _open(self, index: int, request: Open) -> Outcome:
        self._table[index] = _Session(0, b"")
        if len(self._table) > self._most:
            del self._table[next(iter(self._table))]
        return Outcome(index, request.nonce, "opened")

    def snapshot(self) -> bytes:
        """Serialise the session table and the state machine."""
        return _encoder.encode((list(self._table.items()), self._machine.snapshot()))

    def restore(self, state: bytes) -> None:
        """Restore a snapshot. An empty one denotes the initial state.

        Raises
        ------
        StorageError
            If the snapshot is unreadable, because it is from another version or forged.
        """
        if not state:
            return
        try:
            table, machine = _state_decoder.decode(state)
            self._table = dict(table)
            self._machine.restore(machine)
        except (*UNREADABLE, TypeError, LookupError) as error:
            raise StorageError(f"a snapshot of the log can't be read by this version: {error}") from error
