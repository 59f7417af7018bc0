"""The jobs of a stand-alone member, without clock, disk or threads.

The leader runs the jobs. A member runs only an attempt that the log granted to its own request, so one that replays its
log or has a new disk starts nothing. The holder counts its lease from sending a request, and the others from applying
it, so the lease has ended for the holder before another member takes the job over.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import msgspec

from swarm_consensus.agreement import trigger
from swarm_consensus.agreement.host import LogClient
from swarm_consensus.agreement.schedule import Every
from swarm_consensus.agreement.trigger import (
    Begin,
    End,
    Foreman,
    JobState,
    MissedRule,
    Move,
    RenewJob,
    Request,
    Times,
    Triggers,
    second_of,
)

NAMES = 1024  # jobs that the log retains
RENEWALS = 4  # per lease
TRUSTED = 0.95  # part of the lease that the holder uses; the rest covers clock drift and whole ticks
AGREE_S = 2  # clocks that differ by no more than this agree


class NamedJobs(Triggers):
    """Jobs created on first use. Beyond `NAMES`, a new job replaces the one that has been idle longest."""

    def apply(self, index: int, command: bytes) -> bytes:
        request = trigger.read(command)
        if request is not None and request.job not in self.jobs:
            if isinstance(request, Move) and len(self.jobs) >= NAMES:
                del self.jobs[min(self.jobs, key=lambda name: self.jobs[name].renewed)]
            self.jobs[request.job] = JobState()
        return super().apply(index, command)

    def restore(self, state: bytes) -> None:
        self.jobs = {name: JobState() for name in msgspec.msgpack.decode(state, type=dict[str, msgspec.Raw])}
        super().restore(state)


@dataclass(slots=True)
class JobLease:
    """An attempt that the log granted to this member."""

    job: str
    number: int  # the occurrence
    token: int
    renewed: int  # tick at which the latest confirmed request for the lease was submitted
    started: int | None = None  # tick at which it was handed to the caller
    is_lost: bool = False  # the caller was told that it does not hold the job
    outcome: End | None = None  # to be reported


class MemberJobs(LogClient):
    """Schedules the jobs of member `own`, and keeps the leases of those that it runs.

    `rate` is in ticks per second, and `lease` in ticks. After each step, call `start`, and later `end` for each attempt
    that it returned. Store `finished` whenever it changes, and restore it at the next start.
    """

    def __init__(self, own: int, triggers: Triggers, rate: int, lease: int) -> None:
        self.schedules: dict[str, Times] = {}
        self.finished: dict[str, tuple[int, int]] = {}  # by job: token and second of the latest success here
        self.wall: Callable[[], float] = lambda: self._tick / rate  # this member's wall clock, s
        self._triggers, self._rate, self._lease = triggers, rate, lease
        self._missed: dict[str, MissedRule] = {}
        self._timeouts: dict[str, float] = {}  # ticks
        self._foreman = Foreman(own, self.schedules, 0, lease, self._missed, leased=True)
        self._held: dict[str, JobLease] = {}
        self._pending: dict[str, int] = {}  # by job: tick at which its one unanswered command was submitted
        self._clocks: dict[int, tuple[int, int]] = {}  # by member: its wall clock, and the tick at which it was heard
        self._second: int | None = None  # the agreed time, while this member leads
        self._kept: int | None = None  # tick at which a job was last registered
        self._is_leaving = False
        self._tick = 0

    def keep(self, name: str, every: int, missed: MissedRule, timeout_s: float = float("inf")) -> None:
        """Schedule a job at each multiple of `every` seconds. An attempt fails after `timeout_s`."""
        self.schedules[name], self._missed[name], self._timeouts[name] = Every(every), missed, timeout_s * self._rate
        self._kept = None

    def hear_clock(self, member: int, second: int) -> None:
        """Record the wall clock that came with another member's message."""
        self._clocks[member] = (second, self._tick)

    def begin(self, tick: int, jump: int = 0) -> None:
        self._tick = max(tick, self._tick)

    def act(self, leads: bool) -> None:
        if not self.schedules:
            return
        idle = {}
        for name in self.schedules:
            job = self._job(name)
            if request := self._upkeep(name, job):
                self._submit(request)
            elif name not in self._pending and name not in self._held:
                idle[name] = job
        self._kept = self._tick if self._kept is None else self._kept
        before, self._second = self._second, self._agreed() if leads else None
        second = self._second or 0
        if before is not None:
            self._foreman.clock_stepped(before, second)
        self._foreman.since = second - (self._tick - self._kept) // self._rate
        for command in self._foreman.due(idle, second, self._tick, leads and not self._is_leaving):
            self._submit(command)

    def answered(self, command: bytes, result: bytes) -> None:
        request, token = trigger.read(command), trigger.result_of(result)
        if request is None or request.job not in self._pending:
            return
        sent, lease = self._pending.pop(request.job), self._held.get(request.job)
        if token and isinstance(request, Begin):
            self._held[request.job] = JobLease(request.job, request.number, token, sent)
        elif lease is not None and isinstance(request, RenewJob) and token == lease.token:
            lease.renewed = sent

    def begin_anew(self) -> None:
        for lease in self._held.values():
            lease.outcome = End(lease.job, lease.token, "unknown")
        self._held.clear()
        self._pending.clear()

    def start(self) -> list[JobLease]:
        """Return the attempts that the caller must run now."""
        found = []
        for name, lease in self._held.items():
            if lease.started is not None or lease.outcome is not None:
                continue
            if self.finished.get(name, (0, -1))[1] == second_of(lease.number):
                lease.outcome = End(name, lease.token, "done")
            elif self._is_leaving or self._is_expired(lease):
                lease.outcome = End(name, lease.token, "unknown")
            elif self._is_valid(lease, self._tick):
                lease.started = self._tick
                found.append(lease)
        return found

    def holds(self, lease: JobLease, tick: int) -> bool:
        """Return whether an attempt holds its job in this tick. Once the answer is False, it stays so."""
        lease.is_lost = lease.is_lost or not self._is_valid(lease, tick)
        return not lease.is_lost

    def end(self, lease: JobLease, done: bool) -> None:
        """Report an attempt. One that was told that it has lost the job may have stopped early, so it is repeated."""
        lease.outcome = End(lease.job, lease.token, "unknown" if lease.is_lost else "done" if done else "failed")
        if lease.outcome.outcome == "done":
            latest = self.finished.pop(lease.job, (0, 0))
            is_newer = any(each.token == latest[0] > lease.token for each in self._job(lease.job).attempts)
            self.finished[lease.job] = latest if is_newer else (lease.token, second_of(lease.number))
            if len(self.finished) > NAMES:
                del self.finished[next(iter(self.finished))]

    def leave(self, *, hand_over: bool = False) -> bool:
        """Start no further attempt, and with `hand_over` give up those that run; return whether all are reported."""
        self._is_leaving = True
        for name, lease in self._held.items():
            if hand_over and lease.outcome is None:
                lease.outcome = End(name, lease.token, "unknown")
        return not (self._held or self._pending)

    def _job(self, name: str) -> JobState:
        return self._triggers.jobs.get(name) or JobState()

    def _is_valid(self, lease: JobLease, tick: int) -> bool:
        is_ours = lease.outcome is None and self._job(lease.job).is_held(lease.token)
        return is_ours and tick - lease.renewed < TRUSTED * self._lease

    def _is_expired(self, lease: JobLease) -> bool:
        """Return whether an attempt was granted too late to be started."""
        second = int(self.wall()) if self._second is None else self._second
        return self._foreman.is_late(lease.job, self._job(lease.job), lease.number, second)

    def _upkeep(self, name: str, job: JobState) -> End | RenewJob | None:
        """Return the report or renewal that this member owes for a job."""
        lease = self._held.get(name)
        if lease is not None and (job.open is None or job.open.token != lease.token):
            del self._held[name]
        elif lease is not None:
            if (
                lease.outcome is None
                and lease.started is not None
                and self._tick - lease.started > self._timeouts[name]
            ):
                lease.outcome = End(name, lease.token, "failed")
            if lease.outcome is not None or lease.is_lost:
                return lease.outcome or End(name, lease.token, "unknown")
            if job.is_held(lease.token) and self._tick - lease.renewed >= self._lease / RENEWALS:
                return RenewJob(name, lease.token)
        finished = self.finished.get(name)
        for attempt in job.attempts:
            if (attempt.token, second_of(attempt.number)) == finished and attempt.outcome != "done":
                return End(name, attempt.token, "done")
        return None

    def _submit(self, request: Request) -> None:
        if request.job not in self._pending and self.submit(trigger.pack(request)):
            self._pending[request.job] = self._tick

    def _agreed(self) -> int:
        """Return the median of the wall clocks heard within a lease, or this member's own if it agrees with that."""
        own, ages = int(self.wall()), ((second, self._tick - tick) for second, tick in self._clocks.values())
        clocks = sorted([own, *(second + age // self._rate for second, age in ages if age < self._lease)])
        median, other = clocks[len(clocks) // 2], clocks[(len(clocks) - 1) // 2]
        if median - other > AGREE_S:  # a tie: the log decides
            job = max(map(self._job, self.schedules), key=lambda job: job.renewed)
            if not job.is_new and second_of(job.done) < (median + other) // 2:
                median = other
        return own if abs(own - median) <= AGREE_S else median
