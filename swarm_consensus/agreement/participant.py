"""The tick-driven core of `swarm_consensus.member`: locks, lines and jobs on one log, without clock or network."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from types import MappingProxyType

import msgspec
from numpy.random import Generator

from swarm_consensus.agreement.host import LogClient, LogHost
from swarm_consensus.agreement.job_client import MemberJobs, NamedJobs
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.lease_client import LockClient
from swarm_consensus.agreement.machines import LOCKS
from swarm_consensus.agreement.raft.messages import Count, Member, Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import LogStorage
from swarm_consensus.agreement.semaphore import Ask, Place, Semaphores
from swarm_consensus.agreement.semaphore import read as read_permit
from swarm_consensus.errors import UNREADABLE

LINES, JOBS = "lines", "jobs"  # names of state machines
MOST = 10_000  # capacity of the ledger, lines
WAITED = 256  # uncollected results that are retained


class AddedLine(msgspec.Struct, array_like=True, frozen=True):
    """A command that appends a line."""

    member: Member
    number: Count  # distinguishes a member's identical lines
    data: bytes


class KeptLine(msgspec.Struct, array_like=True, frozen=True):
    """An applied line."""

    index: int
    member: int
    data: bytes


_encoder = msgspec.msgpack.Encoder()
_line_decoder = msgspec.msgpack.Decoder(AddedLine)
_lines_decoder = msgspec.msgpack.Decoder(list[KeptLine])


class NamedLocks(Semaphores):
    """Semaphores created on first use, with one permit unless configured otherwise."""

    def __init__(self, permits: Mapping[str, int]) -> None:
        super().__init__(permits)
        self._given = frozenset(permits)

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request, and delete the unconfigured locks that have become idle."""
        request = read_permit(command)
        if isinstance(request, Ask):
            self.places.setdefault(request.place, Place(1))
        answer = super().apply(index, command)
        for name in [name for name, each in self.places.items() if not (each.grants or each.waiting)]:
            if name not in self._given:
                del self.places[name]
        return answer

    def restore(self, state: bytes) -> None:
        _, places = msgspec.msgpack.decode(state, type=tuple[int, dict[str, msgspec.Raw]])
        self.places = {name: self.places.get(name) or Place(1) for name in {*self._given, *places}}
        super().restore(state)


class LineLedger:
    """A state machine that stores lines in log order."""

    def __init__(self, most: int = MOST) -> None:
        self.lines: list[KeptLine] = []
        self._most = most

    def apply(self, index: int, command: bytes) -> bytes:
        """Append a line; return the new number of lines, or 0 if the ledger is full or the command is malformed."""
        try:
            line = _line_decoder.decode(command)
        except UNREADABLE:
            return _encoder.encode(0)
        if len(self.lines) >= self._most:
            return _encoder.encode(0)
        self.lines.append(KeptLine(index, line.member, line.data))
        return _encoder.encode(len(self.lines))

    def snapshot(self) -> bytes:
        return _encoder.encode(self.lines)

    def restore(self, state: bytes) -> None:
        self.lines = _lines_decoder.decode(state)


class _LineClient(LogClient):
    """Collects the results of a member's lines."""

    def __init__(self) -> None:
        self.results: dict[int, int] = {}

    def answered(self, command: bytes, result: bytes) -> None:
        self.results[_line_decoder.decode(command).number] = msgspec.msgpack.decode(result) if result else 0
        if len(self.results) > WAITED:
            del self.results[next(iter(self.results))]


class LogParticipant(LogHost):
    """The log of a stand-alone member.

    `own` is the member's index, and `rng` must be seeded differently on each member. `settings`, `lease` and `places`
    (the permits of each lock that has more than one) must be the same on all. `rate` is in ticks per second. A job that
    has not ended after `patience` ticks is reassigned.
    """

    lock_client: type[LockClient] = LockClient

    def __init__(
        self,
        own: int,
        storage: LogStorage,
        rng: Generator,
        settings: Settings,
        lease: LeaseSettings,
        places: Mapping[str, int] = MappingProxyType({}),
        rate: int = 20,
        patience: int = 1200,
    ) -> None:
        lease.validate()
        self.ledger, locks, jobs = LineLedger(), NamedLocks(places), NamedJobs(())
        super().__init__(own, settings, storage, {LOCKS: locks, LINES: self.ledger, JOBS: jobs})
        self._locks, self._lines = self.lock_client(own, lease, locks), _LineClient()
        self.jobs = MemberJobs(own, jobs, rate, patience)
        self.attach(LOCKS, self._locks)
        self.attach(LINES, self._lines)
        self.attach(JOBS, self.jobs)
        self.start(rng)
        self.wanted = self._locks.wanted  # the locks that this member requests or holds; add a name to request it
        self.results = self._lines.results  # by request number: the line's position, or 0 if rejected
        self._appended = 0  # number of lines submitted

    def token(self, lock: str, tick: int) -> int:
        """Return the lock's fencing token if the lease is valid in this tick, else 0."""
        return self._locks.token(lock, tick)

    def give_back(self, lock: str) -> None:
        """Release a lock at once, even though the log shows it as held until the release is applied."""
        self._locks.give_back(lock)

    def append(self, line: bytes) -> int:
        """Submit a line; return its key in `results`, or 0 if too many requests are pending."""
        self._appended += 1
        number = self._tick * 2**16 + self._appended % 2**16
        return number if self._lines.submit(_encoder.encode(AddedLine(self._own, number, line))) else 0

    @property
    def leader(self) -> int | None:
        """The leader's index, if known."""
        return self.state.leader

    def act(self, tick: int, received: Iterable[Message]) -> list[Message]:
        """Advance to `tick`, process the received messages, and return the messages to send.

        Raises `StorageError` if storage fails; no message that depends on unpersisted state has then been returned.
        """
        self.begin(tick)
        return self.step(received).messages
