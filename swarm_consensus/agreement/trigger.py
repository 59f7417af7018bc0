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

**Clock corrections.** A job remembers the *spans* of seconds that its schedule has passed through. After a correction
it continues from the end of the span that the clock is in or has last left, or begins a new one (`Move`), so no second
is due twice. A move backwards adds `ERA` to the occurrence numbers, which therefore still increase (`second_of`).

**Leases.** Where an attempt takes time, its holder commits `RenewJob` periodically. A command that supersedes the
attempt names the last renewal that its proposer saw, and is ignored if there has been another.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from types import MappingProxyType
from typing import Literal, Protocol, TypeAlias

import msgspec

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.errors import try_decode
from swarm_consensus.network.kinds import RULING

REMEMBERED = 16  # latest attempts retained per job
NOBODY = 255  # in place of the index of a robot that has left the roster
ERA = 2**36  # s, until the year 4147
UNLISTED = 1024  # jobs that a member does not list, and whose state it keeps
SPANS = 16  # spans retained per job, besides the current one
SLACK_S = 10  # the schedule ignores smaller gaps and clock differences
SET_S = 86_400  # a longer step of the clock means that it was set; after a shorter one, missed jobs are caught up
OUTAGE_S = 366 * 86_400  # a schedule that is further behind is taken to come from a wrong clock
Span: TypeAlias = tuple[int, int]  # (a, b): the seconds in a < s <= b
Outcome: TypeAlias = Literal["open", "done", "failed", "unknown"]


def second_of(number: int) -> int:
    """Return the second at which an occurrence of a scheduled job was due."""
    return number % ERA


class Notice(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """Reports that a job's condition holds, so that occurrence `number` is due. The result is 1 if it is new."""

    job: str
    number: Count


class Begin(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """Starts an attempt. The result is its token, or 0 if the occurrence cannot be attempted."""

    job: str
    number: Count
    robot: Member
    seen: Count | None = None  # with leases: the job's `renewed` as the proposer saw it


class End(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """Records an outcome; `unknown` hands the occurrence over. The result is 1 if the attempt is known."""

    job: str
    token: Count
    outcome: Literal["done", "failed", "unknown"]


class Start(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """Skips occurrences up to `number`. Logs of 0.2.0 and before contain it in place of `Move`."""

    job: str
    number: Count
    done: Count = 0  # the job's `done` as the proposer saw it; the command is ignored if that has changed


class GiveUp(msgspec.Struct, array_like=True, frozen=True, tag=4):
    """Abandons late occurrences up to `number`, including one in progress. The result is 1 if accepted."""

    job: str
    number: Count
    token: Count  # of the latest attempt that the proposer saw; 0 if none
    seen: Count | None = None  # as in `Begin`


class Move(msgspec.Struct, array_like=True, frozen=True, tag=5):
    """Continues the schedule after `second`, or after the span that contains it. The result is 1 if accepted."""

    job: str
    second: Count
    done: Count  # the job's `done` as the proposer saw it; the command is ignored if that has changed


class RenewJob(msgspec.Struct, array_like=True, frozen=True, tag=6):
    """Extends the lease of an attempt. The result is its token, or 0 if the attempt is over."""

    job: str
    token: Count


Request: TypeAlias = Notice | Begin | End | Start | GiveUp | Move | RenewJob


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
    renewed: int = 0  # log index at which a lease was last granted or renewed, or the schedule moved
    first: int | None = None  # second at which the current span began; None before the first `Move`
    spans: list[Span] = field(default_factory=list)  # the other spans, sorted and disjoint

    @property
    def span(self) -> Span:
        """The current span. If its beginning was not recorded, it is taken to be a day long."""
        last = second_of(self.done)
        return max(last - SET_S, 0) if self.first is None else min(self.first, last), last

    def is_held(self, token: int) -> bool:
        """Return whether this attempt is open, and its occurrence is still outstanding."""
        attempt = self.open
        return attempt is not None and attempt.token == token and attempt.number > self.done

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


class _Stored(msgspec.Struct, array_like=True):
    """A `JobState` in a snapshot. Without the optional fields it has the bytes of 0.2.0, which squads hash."""

    done: int
    noticed: int
    attempts: list[Attempt]
    renewed: int = 0
    first: int | None = None
    spans: list[Span] = []


_encoder = msgspec.msgpack.Encoder()
_request_decoder: msgspec.msgpack.Decoder[Request] = msgspec.msgpack.Decoder(Request)
_state_decoder = msgspec.msgpack.Decoder(dict[str, _Stored])


def read(data: bytes) -> Request | None:
    """Decode a request, or return None if it is malformed."""
    return try_decode(_request_decoder, data)


def pack(request: Request) -> bytes:
    """Encode a request as a log command."""
    fields = msgspec.to_builtins(request)
    return _encoder.encode(fields[:-1] if fields[-1] is None else fields)  # without leases, the bytes of 0.2.0


def result_of(data: bytes) -> int:
    """Decode the result of a request; 0 if it is unknown because the session expired."""
    return msgspec.msgpack.decode(data, type=int) if data else 0


class Triggers:
    """The state machine of jobs.

    Parameters
    ----------
    jobs
        Names of this member's jobs. The state of `UNLISTED` others is kept too, since a later list may have them again.
    """

    def __init__(self, jobs: Iterable[str]) -> None:
        self.jobs = {name: JobState() for name in sorted(jobs)}
        self._unlisted: dict[str, JobState] = {}

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request. The result is 0 for a malformed command or an unknown job."""
        request = read(command)
        if request is None:
            return _encoder.encode(0)
        if request.job in self.jobs:
            return _encoder.encode(self._carry_out(index, self.jobs[request.job], request))
        if request.job in self._unlisted or len(self._unlisted) < UNLISTED:
            self._carry_out(index, self._unlisted.setdefault(request.job, JobState()), request)
        return _encoder.encode(0)

    def _carry_out(self, index: int, job: JobState, request: Request) -> int:
        if isinstance(request, Notice):
            fresh = request.number == max(job.noticed, job.done) + 1
            job.noticed = request.number if fresh else job.noticed
            return int(fresh)
        if isinstance(request, Start):
            fresh = job.is_committed and job.done == request.done < request.number
            job.done = request.number if fresh else job.done
            return int(fresh)
        if isinstance(request, End):
            return self._end(job, request)
        if isinstance(request, Move | RenewJob):
            return self._move(index, job, request) if isinstance(request, Move) else self._renew(index, job, request)
        if request.seen not in (None, job.renewed):
            return 0
        return self._begin(index, job, request) if isinstance(request, Begin) else self._give_up(job, request)

    def _renew(self, index: int, job: JobState, request: RenewJob) -> int:
        if not job.is_held(request.token):
            return 0
        job.renewed = index
        return request.token

    def _move(self, index: int, job: JobState, request: Move) -> int:
        if job.done != request.done or not job.is_committed or request.second >= ERA:
            return 0
        spans = sorted([*job.spans, *([] if job.is_new else [job.span]), (request.second, request.second)])
        for place in reversed(range(len(spans) - 1)):
            while place + 1 < len(spans) and spans[place + 1][0] <= spans[place][1]:
                spans[place] = (spans[place][0], max(spans[place][1], spans.pop(place + 1)[1]))
        first, last = here = next(each for each in spans if each[0] <= request.second <= each[1])
        if len(spans) > SPANS + 1:  # close the shortest gap: its seconds count as passed, so nothing can repeat
            gaps = [place for place in range(len(spans) - 1) if here not in spans[place : place + 2]]
            place = min(gaps, key=lambda place: spans[place + 1][0] - spans[place][1])
            spans[place : place + 2] = [(spans[place][0], spans[place + 1][1])]
        spans.remove(here)
        job.done += (last - job.done) % ERA
        job.renewed, job.first, job.spans = index, first, spans
        return 1

    def _begin(self, index: int, job: JobState, request: Begin) -> int:
        newest = job.attempts[-1] if job.attempts else None
        unsettled = newest is not None and newest.number > job.done
        if request.number <= job.done or (unsettled and newest is not None and request.number != newest.number):
            return 0  # already done, or another occurrence must complete first
        if job.open is not None:
            job.attempts[-1] = msgspec.structs.replace(job.attempts[-1], outcome="unknown")
        job.attempts.append(Attempt(index, request.number, request.robot))
        del job.attempts[:-REMEMBERED]
        if request.seen is not None:
            job.renewed = index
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
        return _encoder.encode({name: _stored(job) for name, job in (self.jobs | self._unlisted).items()})

    def restore(self, state: bytes) -> None:
        """Restore a snapshot."""
        stored = {name: JobState(*msgspec.structs.astuple(each)) for name, each in _state_decoder.decode(state).items()}
        for name in self.jobs:
            self.jobs[name] = stored.pop(name, JobState())
        self._unlisted = stored

    def renumber(self, change: Renumbering) -> None:
        """Follow a change of the roster. The attempts of a robot that was removed belong to `NOBODY`."""
        for job in (self.jobs | self._unlisted).values():
            for place, attempt in enumerate(job.attempts):
                robot = change.of(attempt.robot)
                job.attempts[place] = msgspec.structs.replace(attempt, robot=NOBODY if robot is None else robot)


def _stored(job: JobState) -> tuple[object, ...]:
    """Return the fields of `_Stored`."""
    fields = (job.done, job.noticed, job.attempts, job.renewed, job.first, job.spans)
    return fields if job.renewed else fields[:3]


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
        Second at which this robot started. The first leader records in the log that nothing was due earlier.
    patience
        Ticks after which a failed attempt, or an open one that was not renewed, is retried.
    missed
        Policy for late occurrences, by job. By default all are run.
    leased
        Attempts take time and hold a lease. An interrupted one is then retried even if a later occurrence is due.
    """

    def __init__(
        self,
        own: int,
        schedules: Mapping[str, Times],
        since: int,
        patience: int,
        missed: Mapping[str, MissedRule] = MappingProxyType({}),
        leased: bool = False,
    ) -> None:
        self._own = own
        self._missed = missed
        self._schedules = schedules
        self.since = since
        self._patience = patience
        self._leased = leased
        self._step = (-1, -1)  # the seconds before and after the clock was last set forward
        self._seen: dict[str, tuple[object, int]] = {}  # by job: its progress, and the tick at which that changed
        self._asked: dict[str, int] = {}  # by job: tick of the last proposal since that change

    def clock_stepped(self, before: int, after: int) -> None:
        """Note a step of the clock between two seconds. Nothing was due in a step of more than `SET_S`."""
        if after - before > SET_S:
            self._step = (before, after)

    def due(self, jobs: Mapping[str, JobState], second: int, tick: int, leads: bool) -> list[Begin | Move | GiveUp]:
        """Return the commands to propose. `second` is the wall clock; `tick` never decreases."""
        if not leads:
            self._asked.clear()
            if not self._leased:  # without a lease, the former leader gets the full time to report
                self._seen.clear()
                return []
        found = []
        for name, job in jobs.items():
            progress = (job.attempts[-1:], job.done, job.renewed)
            if name not in self._seen or self._seen[name][0] != progress:
                self._seen[name] = (progress, tick)
                self._asked.pop(name, None)
            since = self._asked.get(name, self._seen[name][1])
            waits = (name in self._asked or self._is_taken(job)) and tick - since < self._patience
            if leads and not waits and 0 <= second < ERA and (request := self._request(name, job, second)):
                self._asked[name] = tick
                found.append(request)
        return found

    def _is_taken(self, job: JobState) -> bool:
        """Return whether the latest attempt may still be running, or has failed."""
        if job.is_committed:
            return self._leased and job.open is not None
        return job.attempts[-1].outcome != "unknown"

    def _request(self, name: str, job: JobState, second: int) -> Begin | Move | GiveUp | None:
        schedule, seen = self._schedules.get(name), job.renewed if self._leased else None
        era = job.done - second_of(job.done)
        if not job.is_committed:
            number = job.attempts[-1].number
        elif schedule is None:
            number = job.done + 1
            if number > job.noticed:
                return None
        elif (place := self._place(job, schedule, second)) is not None:
            return Move(name, place, job.done)
        elif (number := era + schedule.after(job.done - era)) > era + second:
            return None
        late = self._late(name, job, number, second)
        if late < number:
            return Begin(name, number, self._own, seen)
        if schedule is not None and (
            late > number + SLACK_S or any(second_of(number) <= a < second for a, _ in job.spans)
        ):
            if job.is_committed:  # leave a gap, in case it is the clock that is ahead
                return Move(name, late - era, job.done)
            late = number
        return GiveUp(name, late, job.attempts[-1].token if job.attempts else 0, seen)

    def _place(self, job: JobState, schedule: Times, second: int) -> int | None:
        """Return the second after which the schedule must continue, or None if it is in the right place."""
        if job.is_new:
            return self.since - 1 if self.since > 1 else None
        first, last = job.span
        entered = max((span for span in job.spans if span[0] < second), default=None)
        if second + SLACK_S < first or (entered is not None and entered[0] > first):
            first, last = entered or (second - 1, second - 1)
        before, after = self._step
        if first <= before and last < after <= second:
            last = after - 1
        if second - last > OUTAGE_S and second - schedule.after(last) > OUTAGE_S:
            last = second - 1
        is_unrecorded = job.first is None and last > SET_S
        return max(last, 0) if last != second_of(job.done) or is_unrecorded else None

    def is_late(self, name: str, job: JobState, number: int, second: int) -> bool:
        """Return whether an occurrence must be abandoned, and so no longer be sent to the executor."""
        return self._late(name, job, number, second) >= number

    def _late(self, name: str, job: JobState, number: int, second: int) -> int:
        """Return the highest occurrence to abandon; a value below `number`, the next occurrence, means none."""
        rule, schedule = self._missed.get(name, _EACH), self._schedules.get(name)
        if schedule is None:
            return job.noticed - 1 if rule.latest else 0
        late = second - rule.expires - 1 if rule.expires else -1
        is_interrupted = self._leased and not job.is_committed and job.attempts[-1].outcome != "failed"
        if rule.latest and not is_interrupted:  # bisect for the greatest x that is followed by a due occurrence
            low, high = second_of(number) - 1, second
            while high - low > 1:
                middle = (low + high) // 2
                low, high = (middle, high) if schedule.after(middle) <= second else (low, middle)
            late = max(late, low)
        return number - second_of(number) + late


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
    return try_decode(_ruling_decoder, data[len(RULING) :])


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
