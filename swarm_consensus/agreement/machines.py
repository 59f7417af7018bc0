"""Several named state machines on one log, with a running digest of all applied commands."""

from __future__ import annotations

import zlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from hashlib import blake2b
from types import MappingProxyType
from typing import Protocol, runtime_checkable

import msgspec

from swarm_consensus.agreement.premises import Premises, check_premises
from swarm_consensus.agreement.raft.messages import Count, Entry, Member
from swarm_consensus.agreement.renumbering import Configured, Renumbered, Renumbering, is_prefix
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.errors import try_decode

# Names of the shipped state machines whose commands `swarm log` decodes. They are part of the stored format.
REPORTS, LOCKS, PERMITS, JOBS = "reports", "locks", "permit", "job"
_ROSTER = ""  # name of the roster among the states in a snapshot
_SKIPPED = "\0"  # likewise of the skipped entries
AROUND = 24  # bytes of an entry besides the names
_START = (b"\x95\x03", b"\x96\x03")  # how an encoded part begins, without and with premises


class RosterPart(msgspec.Struct, array_like=True, frozen=True, omit_defaults=True, tag=3):
    """The names from index `first` on, of a roster of `count`. `setup` is a hash of the state machines' settings."""

    first: Count
    count: Count
    names: tuple[str, ...]
    setup: Count
    premises: dict[str, Count] = {}  # only in the first part


_roster_decoder = msgspec.msgpack.Decoder(RosterPart)


def read_part(data: bytes) -> RosterPart | None:
    """Decode the data of an entry, or return None if it is no part of a roster."""
    return try_decode(_roster_decoder, data) if data.startswith(_START) else None


def pack_roster(
    names: Sequence[str], setup: int, most: int, premises: Premises = MappingProxyType({})
) -> Iterator[bytes]:
    """Encode a roster as entries of at most `most` bytes, but with at least one name each."""
    stated = dict(sorted(premises.items()))
    first = 0
    size = AROUND + (len(msgspec.msgpack.encode(stated)) if stated else 0)
    for index, name in enumerate(names):
        size += len(name.encode()) + 2
        if index + 1 == len(names) or size + len(names[index + 1].encode()) + 2 > most:
            yield msgspec.msgpack.encode(RosterPart(first, len(names), tuple(names[first : index + 1]), setup, stated))
            first = index + 1
            size = AROUND
            stated = {}


class RosterRecord(msgspec.Struct, array_like=True, frozen=True):
    """The latest complete roster in a log, if any, and the beginning of the next.

    A leader whose roster differs from the recorded one appends it before any other command, in as many entries as it
    needs. These need no session, because applying them twice changes nothing. Released versions skip them.
    """

    names: tuple[str, ...] = ()
    setup: int = 0
    coming: tuple[str, ...] = ()
    premises: dict[str, int] = {}  # each as it was first stated

    def after(self, data: bytes) -> RosterRecord:
        """Return the record after an entry with this data; the same object if it is no part of a roster."""
        part = read_part(data)
        if part is None:
            return self
        names = self.coming[: part.first] + part.names
        premises = dict(sorted((part.premises | self.premises).items()))
        if len(names) == part.count:
            return RosterRecord(names, part.setup, (), premises)
        return RosterRecord(self.names, self.setup, names, premises)

    def after_all(self, entries: Iterable[Entry]) -> RosterRecord:
        """Return the record after these entries."""
        record = self
        for entry in entries:
            record = record.after(entry.data)
        return record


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
_record_decoder = msgspec.msgpack.Decoder(RosterRecord)
_skipped_decoder = msgspec.msgpack.Decoder(dict[str, int])
_state_decoder: msgspec.msgpack.Decoder[_State] = msgspec.msgpack.Decoder(_State)


def pack(machine: str, data: bytes) -> bytes:
    """Encode a command for the named state machine."""
    return _encoder.encode(_Addressed(machine, data))


def unpack(command: bytes) -> tuple[str, bytes] | None:
    """Decode a command into the state machine's name and the payload, or return None if it is malformed."""
    found = try_decode(_decoder, command)
    return None if found is None else (found.machine, found.data)


def pack_report(report: Report) -> bytes:
    """Encode a report as a command for the state machine ``reports``."""
    return _encoder.encode(report)


def read_report(data: bytes) -> Report | None:
    """Decode a report, or return None if it is malformed."""
    return try_decode(_report_decoder, data)


@runtime_checkable
class Terse(Protocol):
    """A state machine that can deduplicate identical commands from many robots."""

    def shorten(self, command: bytes, waiting: Iterable[bytes]) -> bytes:
        """Return a command with the same effect after the pending entries, shortened if it duplicates them.

        Shorten only a command whose proposer needs no result: a robot may drop it if it duplicates an applied entry.
        """


class Machines:
    """Routes commands to state machines by name. A malformed or misaddressed command has an empty result.

    Parameters
    ----------
    machines
        The state machines in their initial states. Must be the same on all robots.
    premises
        Those of this member. `note` and `restore` raise `PremiseError` if the log has others. None checks nothing.
    """

    def __init__(self, machines: Mapping[str, Machine], premises: Premises | None = None) -> None:
        self._premises = premises
        self.index = 0  # of the last applied command
        self.digest = b""  # hash chain over all applied commands and their indexes, to compare replicas
        self.record = RosterRecord()
        self.first: tuple[str, ...] = ()  # the roster of the entries before the first recorded one, if it is known
        self.void: set[int] = set()  # indexes of the entries that are to have no effect; see `skipping`
        self.skipped: dict[str, int] = {}  # by state machine: the last such entry that has been passed
        self._machines = {name: machines[name] for name in sorted(machines)}
        self._hidden: bytes | None = None  # the replicated state, while the machines show another roster

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a command and return its result."""
        self.reveal()
        self.index = index
        self.digest = blake2b(self.digest + index.to_bytes(8, "big") + command, digest_size=8).digest()
        found = unpack(command)
        if index in self.void:
            self.skipped[found[0] if found else ""] = index
            return b""
        machine = self._machines.get(found[0]) if found else None
        return machine.apply(index, found[1]) if machine and found else b""

    def note(self, index: int, data: bytes) -> None:
        """Apply an entry that belongs to no session: a part of a roster. Any other is ignored."""
        before, after = self.record, self.record.after(data)
        if after is before:
            return
        self.check(after)
        self.reveal()
        self.record = after
        if after.names != before.names:
            self._renumber(Renumbering(before.names or after.names, after.names))
        if before.names and after.setup != before.setup:
            for machine in self._machines.values():
                if isinstance(machine, Configured):
                    machine.reconfigure(index)

    def check(self, record: RosterRecord) -> None:
        """Raise `PremiseError` if this member must not apply a log with this record."""
        if self._premises is not None:
            check_premises(record.premises, self._premises)

    def opening(self, names: Sequence[str], pending: Iterable[Entry], most: int) -> list[bytes]:
        """Return the commands of at most `most` bytes that record the roster `names` after the entries `pending`.

        A recorded roster that only has more robots at its end stays: this member may not have heard of them yet.
        """
        record = self.record.after_all(pending)
        premises = {name: each for name, each in (self._premises or {}).items() if name not in record.premises}
        setups = [machine.setup() for machine in self._machines.values() if isinstance(machine, Configured)]
        setup = zlib.crc32(b"".join(setups))
        recorded = record.names or self.first or tuple(names)
        wanted = recorded if recorded[: len(names)] == tuple(names) else tuple(names)
        rosters = [] if record.names else [recorded]
        if wanted != recorded or (record.names and (record.setup != setup or premises)):
            rosters.append(wanted)
        return [part for roster in rosters for part in pack_roster(roster, setup, most, premises)]

    def show(self, names: Sequence[str]) -> None:
        """Make the state machines use the indexes of the roster `names`, until the next command is applied.

        Clients compare the state with their own index, also while the log has not yet recorded today's roster.
        """
        recorded = self.record.names or self.first
        if self._hidden is None and not is_prefix(recorded, names):
            self._hidden = self.snapshot()
            self._renumber(Renumbering(recorded, names))

    def reveal(self) -> None:
        """Undo `show`. Call this before changing a state machine directly."""
        if self._hidden is not None:
            self.restore(self._hidden)

    def _renumber(self, change: Renumbering) -> None:
        for machine in self._machines.values():
            if isinstance(machine, Renumbered):
                machine.renumber(change)

    def shorten(self, command: bytes, waiting: Iterable[bytes]) -> bytes:
        """Deduplicate a command against the pending entries, if its state machine is `Terse`."""
        found = unpack(command)
        machine = self._machines.get(found[0]) if found else None
        return pack(found[0], machine.shorten(found[1], waiting)) if found and isinstance(machine, Terse) else command

    def snapshot(self) -> bytes:
        """Serialise all state machines."""
        if self._hidden is not None:
            return self._hidden
        states = {name: machine.snapshot() for name, machine in self._machines.items()}
        if self.record != RosterRecord():
            states[_ROSTER] = _encoder.encode(self.record)
        if self.skipped:
            states[_SKIPPED] = _encoder.encode(self.skipped)
        return _encoder.encode((self.index, self.digest, states))

    def restore(self, state: bytes) -> None:
        """Restore a snapshot."""
        index, digest, states = _state_decoder.decode(state)
        record = _record_decoder.decode(states[_ROSTER]) if _ROSTER in states else RosterRecord()
        self.check(record)
        self.index = index
        self.digest = digest
        self.record = record
        self.skipped = _skipped_decoder.decode(states[_SKIPPED]) if _SKIPPED in states else {}
        self._hidden = None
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

    def renumber(self, change: Renumbering) -> None:
        """Follow a changed roster, and forget removed robots."""
        self.of = {new: seen for old, seen in self.of.items() if (new := change.of(old)) is not None}

    def snapshot(self) -> bytes:
        """Serialise the counts."""
        return _encoder.encode(dict(sorted(self.of.items())))

    def restore(self, state: bytes) -> None:
        """Restore a snapshot."""
        self.of = _reports_decoder.decode(state)
