"""The tick-driven core of `swarm_consensus.member`: locks, lines and jobs on one log, without clock or network."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from types import MappingProxyType

import msgspec
from numpy.random import Generator

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.machines import Machines, pack
from swarm_consensus.agreement.raft.messages import Count, Member, Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import LogStorage, Replica
from swarm_consensus.agreement.requests import Requests
from swarm_consensus.agreement.schedule import Every
from swarm_consensus.agreement.semaphore import Ask, Place, Semaphores
from swarm_consensus.agreement.semaphore import read as read_permit
from swarm_consensus.agreement.sessions import Sessions
from swarm_consensus.agreement.trigger import Attempt, End, Foreman, JobState, MissedRule, Times, Triggers
from swarm_consensus.agreement.trigger import pack as pack_job
from swarm_consensus.agreement.trigger import read as read_job
from swarm_consensus.agreement.turns import LOCKS, LockClient
from swarm_consensus.errors import UNREADABLE

LINES, JOBS = "lines", "jobs"  # names of state machines
MOST = 10_000  # capacity of the ledger, lines
WAITED = 256  # uncollected results that are retained
SLEPT = 4  # at most this many election timeouts are replayed after a jump in time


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
_request_decoder = msgspec.msgpack.Decoder(tuple[str, bytes])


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


class NamedJobs(Triggers):
    """Jobs created on first use."""

    def apply(self, index: int, command: bytes) -> bytes:
        request = read_job(command)
        if request is not None:
            self.jobs.setdefault(request.job, JobState())
        return super().apply(index, command)

    def restore(self, state: bytes) -> None:
        self.jobs = {name: JobState() for name in msgspec.msgpack.decode(state, type=dict[str, msgspec.Raw])}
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


class LogParticipant:
    """One member's replica and pending requests.

    `own` is the member's index, and `rng` must be seeded differently on each member. `settings`, `lease` and `places`
    (the permits of each lock that has more than one) must be the same on all. `rate` is in ticks per second. A job that
    has not ended after `patience` ticks is reassigned.
    """

    turns: type[LockClient] = LockClient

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
        self.ledger = LineLedger()
        self.results: dict[int, int] = {}  # by request number: the line's position, or 0 if rejected
        self.due: dict[str, Attempt] = {}  # by job: the attempt that this member must run
        self._own, self._rate = own, rate
        locks, self._jobs = NamedLocks(places), NamedJobs(())
        machines = Machines({LOCKS: locks, LINES: self.ledger, JOBS: self._jobs})
        self._storage = storage
        self._replica = Replica(own, settings, storage, Sessions(machines), rng)
        self._requests = Requests(own, again=6 * max(settings.delay_ticks, 1))
        self._turns = self.turns(own, lease, locks, lambda data: self._submit(LOCKS, data))
        self._lines = 0  # number of lines submitted
        self._schedules: dict[str, Times] = {}
        self._missed: dict[str, MissedRule] = {}
        self._last_attempt: dict[str, int] = {}  # by job: token of this member's latest attempt
        self._foreman: Foreman | None = None
        self._patience = patience
        self._most = SLEPT * settings.election_ticks
        self._tick = 0

    @property
    def wanted(self) -> set[str]:
        """The locks that this member requests or holds. Add a name to request that lock."""
        return self._turns.wanted

    def token(self, lock: str, tick: int) -> int:
        """Return the lock's fencing token if the lease is valid in this tick, else 0."""
        return self._turns.token(lock, tick)

    def give_back(self, lock: str) -> None:
        """Release a lock at once, even though the log shows it as held until the release is applied."""
        self._turns.give_back(lock)

    def append(self, line: bytes) -> int:
        """Submit a line; return its key in `results`, or 0 if too many requests are pending."""
        self._lines += 1
        number = self._tick * 2**16 + self._lines % 2**16
        return number if self._submit(LINES, _encoder.encode(AddedLine(self._own, number, line))) else 0

    def keep_job(self, name: str, every: int, missed: MissedRule) -> None:
        """Schedule a job at each multiple of `every` seconds, to run on the leader at that time."""
        self._schedules[name], self._missed[name] = Every(every), missed

    def end_job(self, name: str, attempt: Attempt, done: bool) -> None:
        """Report the outcome of an attempt."""
        self.due.pop(name, None)
        self._submit(JOBS, pack_job(End(name, attempt.token, "done" if done else "failed")))

    @property
    def leader(self) -> int | None:
        """The leader's index, if known."""
        return self._replica.node.state.leader

    def act(self, tick: int, received: Iterable[Message]) -> list[Message]:
        """Advance to `tick`, process the received messages, and return the messages to send.

        Raises `StorageError` if storage fails; no message that depends on unpersisted state has then been returned.
        """
        node = self._replica.node
        if self._foreman is None:
            self._turns.start(tick)
            self._tick = tick - 1
            self._foreman = Foreman(self._own, self._schedules, tick // self._rate, self._patience, self._missed)
        for _ in range(min(max(tick - self._tick, 0), self._most)):
            node.tick()
        self._tick = max(tick, self._tick)
        for message in received:
            node.step(message)
        self._turns.act(self._tick, node.lead is not None)
        self._update_jobs(self._foreman, node.lead is not None)
        data = self._requests.due(self._tick)
        if data is not None and not node.propose(data):
            self._requests.failed()
        output = self._replica.pump()
        for answer in self._requests.match(output.outcomes):
            self._record_result(answer.data, answer.answer if answer.known else b"")
        return output.messages

    def close(self) -> None:
        self._storage.close()

    def _submit(self, machine: str, data: bytes) -> bool:
        return self._requests.ask(pack(machine, data))

    def _update_jobs(self, foreman: Foreman, leads: bool) -> None:
        known = {name: self._jobs.jobs.get(name) or JobState() for name in self._schedules}
        for request in foreman.due(known, self._tick // self._rate, self._tick, leads):
            self._submit(JOBS, pack_job(request))
        for name, job in known.items():
            attempt = job.open
            if attempt is not None and attempt.robot == self._own and attempt.token > self._last_attempt.get(name, 0):
                self._last_attempt[name] = attempt.token
                self.due[name] = attempt

    def _record_result(self, data: bytes, answer: bytes) -> None:
        """Record the result of a line or the completion of a renewal; other results are visible in the state."""
        try:
            machine, line = _request_decoder.decode(data)
            if machine == LOCKS:
                self._turns.answered(line)
            if machine == LINES:
                self.results[_line_decoder.decode(line).number] = msgspec.msgpack.decode(answer) if answer else 0
                if len(self.results) > WAITED:
                    del self.results[next(iter(self.results))]
        except UNREADABLE:
            return
