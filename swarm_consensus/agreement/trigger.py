"""Replicated jobs: each occurrence takes effect at most once, and at least once while a majority is alive.

The leader decides what is due, and commits the start of an attempt before acting on it. The index of that entry is the
attempt's **fencing token**, which increases with every attempt and therefore with every leader. A former leader may
still be running an older attempt, so the *executor*, where the effect happens, has the last word: it rejects a token
below the highest that it has seen, and an occurrence that has already taken effect. This needs no clock.

If a robot fails during an attempt, the log records the outcome as unknown. The next attempt resolves it, because the
executor reports whether the occurrence is done.

Occurrences have increasing numbers. For a scheduled job the number is the second at which it is due (`schedule`). For a
condition-triggered job it is the previous number plus one, so robots that detect the same event create one occurrence.

After an outage, `MissedRule` selects whether to run all missed occurrences in order, only the latest, or only those
that have not expired. Skipped occurrences are recorded in the log and are no longer sent to the executor.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from types import MappingProxyType
from typing import Literal, Protocol, TypeAlias

import msgspec

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.kinds import RULING

REMEMBERED = 16  # latest attempts retained per job
Outcome: TypeAlias = Literal["open", "done", "failed", "unknown"]


class Notice(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """Reports that a job's condition holds, so that occurrence `number` is due. The result is 1 if it is new."""

    job: str
    number: Count


class Begin(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """Starts an attempt. The result is its token, or 0 if the occurrence cannot be attempted."""

    job: str
    number: Count
    robot: Member


class End(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """Records the outcome that the executor reported. The result is 1 if the attempt is known."""

    job: str
    token: Count
    outcome: Literal["done", "failed"]


class Start(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """Skips occurrences up to `number` that predate the start or a clock correction. The result is 1 if accepted."""

    job: str
    number: Count
    done: Count = 0  # the job's `done` as the proposer saw it; the command is ignored if that has changed


class GiveUp(msgspec.Struct, array_like=True, frozen=True, tag=4):
    """Abandons late occurrences up to `number`, including one in progress. The result is 1 if accepted."""

    job: str
    number: Count
    token: Count  # of the latest attempt that the proposer saw; 0 if none


Request: TypeAlias = Notice | Begin | End | Start | GiveUp


class Attempt(msgspec.Struct, array_like=True, frozen=True):
    """One attempt to run an occurrence."""

    token: int
    number: int  # the occurrence
    robot: int
    outcome: Outcome = "open"


@dataclass(slots=True)
class JobState:
    """The replicated state of one job."""

    done: int = 0  # latest completed occurrence; earlier ones are completed, skipped or abandoned
    noticed: int = 0  # for a condition-triggered job: the latest due occurrence
    attempts: list[Attempt] = field(default_factory=list)  # oldest first

    @property
    def open(self) -> Attempt | None:
        """The latest attempt if it is still open, else None."""
        last = self.attempts[-1] if self.attempts else None
        return last if last is not None and last.outcome == "open" else None

    @property
    def is_new(self) -> bool:
        """Whether the job has no history."""
        return not (self.done or self.attempts)

    @property
    def is_committed(self) -> bool:
        """Whether no attempted occurrence is still outstanding."""
        return not self.attempts or self.attempts[-1].number <= self.done


_encoder = msgspec.msgpack.Encoder()
_request_decoder: msgspec.msgpack.Decoder[Request] = msgspec.msgpack.Decoder(Request)
_state_decoder = msgspec.msgpack.Decoder(dict[str, tuple[int, int, list[Attempt]]])


def read(data: bytes) -> Request | None:
    """Decode a request, or return None if it is malformed."""
    try:
        return _request_decoder.decode(data)
    except UNREADABLE:
        return None


def pack(request: Request) -> bytes:
    """Encode a request as a log command."""
    return _encoder.encode(request)


class Triggers:
    """The state machine of jobs.

    Parameters
    ----------
    jobs
        Names of the jobs. Must be the same on all robots.
    """

    def __init__(self, jobs: Iterable[str]) -> None:
        self.jobs = {name: JobState() for name in sorted(jobs)}

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request. The result is 0 for a malformed command or an unknown job."""
        request = read(command)
        job = None if request is None else self.jobs.get(request.job)
        return _encoder.encode(0 if job is None or request is None else self._carry_out(index, job, request))

    def _carry_out(self, index: int, job: JobState, request: Request) -> int:
        if isinstance(request, Notice):
            fresh = request.number == max(job.noticed, job.done) + 1
            job.noticed = request.number if fresh else job.noticed
            return int(fresh)
        if isinstance(request, Start):
            fresh = job.is_committed and job.done == request.done < request.number
            job.done = request.number if fresh else job.done
            return int(fresh)
        if isinstance(request, GiveUp):
            return self._give_up(job, request)
        if isinstance(request, Begin):
            return self._begin(index, job, request)
        return self._end(job, request)

    def _begin(self, index: int, job: JobState, request: Begin) -> int:
        newest = job.attempts[-1] if job.attempts else None
        unsettled = newest is not None and newest.number > job.done
        if request.number <= job.done or (unsettled and newest is not None and request.number != newest.number):
            return 0  # already done, or another occurrence must complete first
        if job.open is not None:
            job.attempts[-1] = msgspec.structs.replace(job.attempts[-1], outcome="unknown")
        job.attempts.append(Attempt(index, request.number, request.robot))
        del job.attempts[:-REMEMBERED]
        return index

    def _give_up(self, job: JobState, request: GiveUp) -> int:
        if request.number <= job.done or request.token != (job.attempts[-1].token if job.attempts else 0):
            return 0
        if job.open is not None:
            job.attempts[-1] = msgspec.structs.replace(job.attempts[-1], outcome="unknown")
        job.done = request.number
        return 1

    def _end(self, job: JobState, request: End) -> int:
        """Record an outcome, even for a superseded attempt, since its effect cannot be undone."""
        for place, attempt in enumerate(job.attempts):
            if attempt.token == request.token:
                if attempt.outcome != "done":
                    job.attempts[place] = msgspec.structs.replace(attempt, outcome=request.outcome)
                if request.outcome == "done":
                    job.done = max(job.done, attempt.number)
                return 1
        return 0

    def snapshot(self) -> bytes:
        """Serialise the state of all jobs."""
        return _encoder.encode({name: (job.done, job.noticed, job.attempts) for name, job in self.jobs.items()})

    def restore(self, state: bytes) -> None:
        """Restore a snapshot."""
        for name, (done, noticed, attempts) in _state_decoder.decode(state).items():
            if name in self.jobs:
                self.jobs[name] = JobState(done, noticed, attempts)


_UNSEEN = Attempt(-1, -1, 0)


class Times(Protocol):
    """A job's schedule, such as `swarm_consensus.agreement.schedule.Schedule`."""

    def after(self, second: int) -> int:
        """Return the first due time after `second`."""


@dataclass(frozen=True, slots=True)
class MissedRule:
    """The policy for occurrences that were missed because no leader or executor was available."""

    latest: bool = False  # run only the latest; otherwise run all in order
    expires: int = 0  # s after which an occurrence is abandoned; 0: never


_EACH = MissedRule()


class Foreman:
    """The job scheduler. It runs on every robot, but only the leader's instance proposes commands.

    Parameters
    ----------
    own
        Robot index.
    schedules
        The schedule of each scheduled job. All other jobs are condition-triggered.
    since
        Second at which this robot started. The first leader, and any leader whose clock was corrected, records in the
        log that nothing was due earlier.
    patience
        Ticks after which an open or failed attempt is retried.
    missed
        Policy for late occurrences, by job. By default all are run.
    """

    def __init__(
        self,
        own: int,
        schedules: Mapping[str, Times],
        since: int,
        patience: int,
        missed: Mapping[str, MissedRule] = MappingProxyType({}),
    ) -> None:
        self._own = own
        self._missed = missed
        self._schedules = schedules
        self.since = since
        self.skipped = 0  # nothing is due up to this second, to which the clock was stepped forward
        self._patience = patience
        # By job: the last seen (latest attempt, `done`), and the tick of that change or of the last proposal.
        self._seen: dict[str, tuple[tuple[Attempt | None, int], int]] = {}

    def due(self, jobs: Mapping[str, JobState], second: int, tick: int, leads: bool) -> list[Begin | Start | GiveUp]:
        """Return the commands to propose. Call once per tick."""
        if not leads:
            self._seen.clear()
            return []
        found: list[Begin | Start | GiveUp] = []
        for name, job in jobs.items():
            number = self._next(name, job)
            if number > self._limit(name, job, second):
                self._seen.pop(name, None)
                continue
            newest = job.attempts[-1] if job.attempts else None
            seen, since = self._seen.get(name, ((_UNSEEN, 0), tick))
            now = (newest, job.done)
            pending = newest is not None and newest.number == number  # open, failed or unknown
            if seen != now:
                since = tick
            if (seen != now and not pending) or tick - since >= self._patience:
                late = self._late(name, job, number, second)
                if self._must_start(name, job):
                    found.append(Start(name, number, job.done))
                elif late >= number:
                    found.append(GiveUp(name, late, 0 if newest is None else newest.token))
                else:
                    found.append(Begin(name, number, self._own))
                since = tick
            self._seen[name] = (now, since)
        return found

    def is_late(self, name: str, job: JobState, number: int, second: int) -> bool:
        """Return whether an occurrence must be abandoned, and so no longer be sent to the executor."""
        return self._late(name, job, number, second) >= number

    def _late(self, name: str, job: JobState, number: int, second: int) -> int:
        """Return the highest occurrence to abandon; a value below `number`, the next occurrence, means none."""
        rule, schedule = self._missed.get(name, _EACH), self._schedules.get(name)
        if schedule is None:
            return job.noticed - 1 if rule.latest else 0
        late = second - rule.expires - 1 if rule.expires else 0
        if rule.latest:  # bisect for the greatest x that is followed by a due occurrence
            low, high = number - 1, second
            while high - low > 1:
                middle = (low + high) // 2
                low, high = (middle, high) if schedule.after(middle) <= second else (low, middle)
            late = max(late, low)
        return late

    def _next(self, name: str, job: JobState) -> int:
        """Return the next occurrence to run: the outstanding one, if any, else the one after the last."""
        if job.attempts and job.attempts[-1].number > job.done:
            return job.attempts[-1].number
        if self._must_start(name, job):
            return self.since - 1 if job.is_new else self.skipped
        schedule = self._schedules.get(name)
        return job.done + 1 if schedule is None else schedule.after(max(job.done, self.skipped))

    def _must_start(self, name: str, job: JobState) -> bool:
        began = self.since > 1 and job.is_new
        return name in self._schedules and job.is_committed and (began or self.skipped > job.done)

    def _limit(self, name: str, job: JobState, second: int) -> int:
        return second if name in self._schedules else job.noticed


class JobRuling(msgspec.Struct, array_like=True, frozen=True):
    """The executor's reply to an attempt."""

    job: str
    robot: Member
    token: Count
    verdict: Literal["go", "done", "stale"]
    number: Count  # the occurrence, since a newly bootstrapped log reuses old tokens


_ruling_decoder = msgspec.msgpack.Decoder(JobRuling)


def pack_ruling(ruling: JobRuling) -> bytes:
    """Encode a ruling for the radio."""
    return RULING + _encoder.encode(ruling)


def read_ruling(data: bytes) -> JobRuling | None:
    """Decode a ruling, or return None if it is malformed."""
    try:
        return _ruling_decoder.decode(data[len(RULING) :])
    except UNREADABLE:
        return None


class Executor:
    """The fencing check at the device where a job takes effect. Persist its state after `admits`, before the effect.

    Parameters
    ----------
    done, highest
        The persisted state, by job: the latest occurrence that took effect, and the highest token seen.
    """

    def __init__(self, done: Mapping[str, int] | None = None, highest: Mapping[str, int] | None = None) -> None:
        self.done = dict(done or {})
        self.highest = dict(highest or {})

    def admits(self, attempt: Attempt, job: str) -> Literal["go", "done", "stale"]:
        """Decide on an attempt.

        `go`: perform the effect now. `done`: the occurrence has already taken effect. `stale`: a later attempt has
        already been seen.
        """
        if attempt.token < self.highest.get(job, 0):
            return "stale"
        self.highest[job] = attempt.token
        if attempt.number <= self.done.get(job, 0):
            return "done"
        self.done[job] = attempt.number
        return "go"
