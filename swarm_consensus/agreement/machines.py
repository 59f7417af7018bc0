"""Several named state machines on one log, with a running digest of all applied commands."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from hashlib import blake2b
from typing import Protocol, runtime_checkable

import msgspec

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.errors import UNREADABLE

# Names of the shipped state machines whose commands `swarm log` decodes. They are part of the stored format.
REPORTS, LOCKS, PERMITS, JOBS = "reports", "locks", "permit", "job"


class _Addressed(msgspec.Struct, array_like=True, frozen=True):
    """A command and the name of its state machine."""

    machine: str
    data: bytes


class Report(msgspec.Struct, array_like=True, frozen=True):
    """A robot's liveness report."""

    robot: Member
    tick: Count  # by the robot's clock


_State = tuple[int, bytes, dict[str, bytes]]
_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(_Addressed)
_report_decoder = msgspec.msgpack.Decoder(Report)
_reports_decoder = msgspec.msgpack.Decoder(dict[int, tuple[int, int]])
_state_decoder: msgspec.msgpack.Decoder[_State] = msgspec.msgpack.Decoder(_State)


def pack(machine: str, data: bytes) -> bytes:
    """Encode a command for the named state machine."""
    return _encoder.encode(_Addressed(machine, data))


def unpack(command: bytes) -> tuple[str, bytes] | None:
    """Decode a command into the state machine's name and the payload, or return None if it is malformed."""
    try:
        found = _decoder.decode(command)
    except UNREADABLE:
        return None
    return found.machine, found.data


def pack_report(report: Report) -> bytes:
    """Encode a report as a command for the state machine ``reports``."""
    return _encoder.encode(report)


def read_report(data: bytes) -> Report | None:
    """Decode a report, or return None if it is malformed."""
    try:
        return _report_decoder.decode(data)
    except UNREADABLE:
        return None


@runtime_checkable
class Terse(Protocol):
    """A state machine that can deduplicate identical commands from many robots."""

    def shorten(self, command: bytes, waiting: Iterable[bytes]) -> bytes:
        """Return a command with the same effect after the pending entries, shortened if it duplicates them."""


class Machines:
    """Routes commands to state machines by name. A malformed or misaddressed command has an empty result.

    Parameters
    ----------
    machines
        The state machines in their initial states. Must be the same on all robots.
    """

    def __init__(self, machines: Mapping[str, Machine]) -> None:
        self.index = 0  # of the last applied command
        self.digest = b""  # hash chain over all applied commands and their indexes, to compare replicas
        self._machines = {name: machines[name] for name in sorted(machines)}

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a command and return its result."""
        self.index = index
        self.digest = blake2b(self.digest + index.to_bytes(8, "big") + command, digest_size=8).digest()
        found = unpack(command)
        machine = self._machines.get(found[0]) if found else None
        return machine.apply(index, found[1]) if machine and found else b""

    def shorten(self, command: bytes, waiting: Iterable[bytes]) -> bytes:
        """Deduplicate a command against the pending entries, if its state machine is `Terse`."""
        found = unpack(command)
        machine = self._machines.get(found[0]) if found else None
        return pack(found[0], machine.shorten(found[1], waiting)) if found and isinstance(machine, Terse) else command

    def snapshot(self) -> bytes:
        """Serialise all state machines."""
        return _encoder.encode(
            (self.index, self.digest, {name: machine.snapshot() for name, machine in self._machines.items()})
        )

    def restore(self, state: bytes) -> None:
        """Restore a snapshot."""
        self.index, self.digest, states = _state_decoder.decode(state)
        for name, each in states.items():
            if name in self._machines:
                self._machines[name].restore(each)


class Reports:
    """A state machine that counts each robot's liveness reports."""

    def __init__(self) -> None:
        self.of: dict[int, tuple[int, int]] = {}  # by robot: (count, latest tick)

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a report and return the robot's count, or 0 for a malformed command."""
        report = read_report(command)
        if report is None:
            return _encoder.encode(0)
        count, newest = self.of.get(report.robot, (0, 0))
        self.of[report.robot] = (count + 1, max(newest, report.tick))
        return _encoder.encode(count + 1)

    def snapshot(self) -> bytes:
        """Serialise the counts."""
        return _encoder.encode(dict(sorted(self.of.items())))

    def restore(self, state: bytes) -> None:
        """Restore a snapshot."""
        self.of = _reports_decoder.decode(state)
