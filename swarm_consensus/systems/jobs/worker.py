"""Scheduled and conditional jobs on one robot: detects due occurrences, executes attempts, and records outcomes.

A robot repeats its request until the executor replies, since only the executor knows whether the job took effect and
its replies may be lost. The robot then records the outcome in the log. It acts only on attempts that it has begun
since it started, so replaying a stored log sends nothing.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass

import msgspec
from msgspec import Raw

from swarm_consensus.agreement import trigger
from swarm_consensus.agreement.host import LogClient
from swarm_consensus.agreement.machines import JOBS
from swarm_consensus.agreement.trigger import (
    Attempt,
    Begin,
    End,
    Foreman,
    JobRuling,
    MissedRule,
    Notice,
    Times,
    Triggers,
)
from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import Note, packed
from swarm_consensus.robot.devices import EXECUTOR, Devices
from swarm_consensus.utilities.arrays import Array

AGAIN_S = 0.5  # retransmission interval
HAND_OVER_S = 1.0  # for which a robot that shuts down waits for the executor
Values = Callable[[str], Array | None]  # returns the robot's current estimate of a quantity


class Effort(msgspec.Struct, array_like=True, frozen=True):
    """A request to the executor."""

    job: str
    attempt: Attempt


_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Effort)


@dataclass(frozen=True, slots=True)
class Condition:
    """The trigger of a conditional job: it is due while a robot's estimate of a quantity exceeds a threshold."""

    quantity: str
    above: float  # in the quantity's unit
    quiet: int  # minimum ticks between two occurrences


@dataclass(frozen=True, slots=True)
class JobConfig:
    """The jobs by name; identical on all robots."""

    schedules: tuple[tuple[str, Times], ...] = ()  # with times in s from tick 0
    conditions: tuple[tuple[str, Condition], ...] = ()
    missed: tuple[tuple[str, MissedRule], ...] = ()  # policy for missed occurrences

    @property
    def names(self) -> tuple[str, ...]:
        """The scheduled jobs, then the conditional ones."""
        return tuple(name for name, _ in (*self.schedules, *self.conditions))


class Jobs:
    """The job worker of robot `own`.

    Parameters
    ----------
    schedules, conditions, missed
        When each job is due, and the policy for missed occurrences; identical on all robots.
    rate
        Ticks per second.
    patience
        Ticks after which an attempt without an outcome is superseded.
    devices
        Authenticates the executor's replies.
    """

    def __init__(
        self,
        own: int,
        schedules: Iterable[tuple[str, Times]],
        conditions: Iterable[tuple[str, Condition]],
        rate: int,
        patience: int,
        devices: Devices | None = None,
        missed: Iterable[tuple[str, MissedRule]] = (),
    ) -> None:
        self._devices = devices or Devices()
        self._own = own
        self._conditions = dict(conditions)
        times = dict(schedules)
        self.triggers = Triggers([*times, *self._conditions])
        self.is_ours: Callable[[str], bool] = lambda _: True  # whether this log is responsible for a job
        self._foreman = Foreman(own, times, since=0, patience=patience, missed=dict(missed))
        self._rate = rate
        self._patience = patience
        self._begun: dict[str, int] = {}  # by job: token of the latest attempt that this worker began
        self._leaves: int | None = None  # tick at which the robot began to shut down
        self._sent: dict[str, tuple[int, int]] = {}  # by job: token and tick of the last request
        self._ruled: dict[str, int] = {}  # by job: token whose outcome was proposed
        self._rulings: list[JobRuling] = []  # received since the last tick
        self._noticed: dict[str, tuple[int, int]] = {}  # by job: newest occurrence, and the tick it was first seen
        self._asked: dict[str, int] = {}  # by job: tick at which it was last proposed as due
        self._efforts: dict[str, Effort] = {}  # by job: unsent request

    def start(self, tick: int, jump: int = 0) -> None:
        """Record when the robot started or its clock jumped; a new job has nothing due before that."""
        self._foreman.since = tick // self._rate
        self._foreman.clock_stepped((tick - jump) // self._rate, tick // self._rate)

    def began(self, job: str, token: int) -> None:
        """Record that the log accepted an attempt that this worker proposed."""
        self._begun[job] = token

    def begin_anew(self) -> None:
        """Forget all tokens, because another log has replaced this one."""
        for by_job in (self._begun, self._sent, self._ruled, self._efforts):
            by_job.clear()

    def leave(self, tick: int) -> bool:
        """Begin no further attempt; return whether the log has an outcome for each of this worker's attempts."""
        if self._leaves is None:
            self._leaves = tick
        return not self._held()

    def _held(self) -> dict[str, Attempt]:
        """Return the open attempts that this worker began."""
        found = ((name, job.open) for name, job in self.triggers.jobs.items())
        return {name: attempt for name, attempt in found if attempt and attempt.token == self._begun.get(name)}

    def take_ruling(self, packet: bytes, now: int = 0) -> None:
        """Handle a reply of the executor; `now` is this robot's clock, s."""
        answer = self._devices.heard(EXECUTOR, packet, now)
        ruling = None if answer is None else trigger.read_ruling(answer)
        if ruling is not None and ruling.robot == self._own:
            self._rulings.append(ruling)

    def act(self, tick: int, leads: bool, values: Values) -> list[bytes]:
        """Return the commands to propose in this tick."""
        wanted: list[trigger.Request] = [*self._ends(), *self._notices(tick, values)]
        ours = {name: job for name, job in self.triggers.jobs.items() if self.is_ours(name)}
        wanted += self._foreman.due(ours, tick // self._rate, tick, leads and self._leaves is None)
        wanted += self._handed_over(tick)
        self._do(tick)
        return [trigger.pack(each) for each in wanted]

    def efforts(self, room: int) -> tuple[Raw, ...]:
        """Return this tick's requests to executors, at most `room` bytes.

        The rest wait for the next frame; a restarted robot has requests for all of its open attempts at once.
        """
        messages = []
        for name, effort in list(self._efforts.items()):
            message = packed(Note(JOBS, Raw(_encoder.encode(effort))))
            room -= len(message)
            if room < 0:
                break
            messages.append(message)
            del self._efforts[name]
        return tuple(messages)

    def _ends(self) -> list[End]:
        """Return one `End` for each attempt that the executor has confirmed."""
        found = []
        for ruling in self._rulings:
            job = self.triggers.jobs.get(ruling.job)
            named = (ruling.token, ruling.number)
            mine = job is not None and any((each.token, each.number) == named for each in job.attempts)
            if mine and ruling.verdict != "stale" and self._ruled.get(ruling.job, 0) < ruling.token:
                self._ruled[ruling.job] = ruling.token
                found.append(End(ruling.job, ruling.token, "done"))
        self._rulings = []
        return found

    def _handed_over(self, tick: int) -> list[End]:
        """Give up the attempts that will get no answer, so that the leader goes on without waiting.

        These are all unanswered ones at a shutdown, and those that were granted too late to be sent.
        """
        leaves, tokens = self._leaves is not None and tick - self._leaves >= HAND_OVER_S * self._rate, {}
        for name, attempt in self._held().items():
            is_unsent = self._sent.get(name, (0, 0))[0] < attempt.token
            job, second = self.triggers.jobs[name], tick // self._rate
            is_void = leaves or (is_unsent and self._foreman.is_late(name, job, attempt.number, second))
            if is_void and self._ruled.get(name, 0) < attempt.token:
                tokens[name] = attempt.token
        self._ruled |= tokens
        return [End(name, token, "unknown") for name, token in tokens.items()]

    def _do(self, tick: int) -> None:
        """Queue a request for each of this robot's open attempts, until the executor replies."""
        for name, attempt in self._held().items():
            if self._ruled.get(name, 0) >= attempt.token:
                continue
            job = self.triggers.jobs[name]
            token, when = self._sent.get(name, (0, 0))
            again = attempt.token > token or tick - when >= AGAIN_S * self._rate
            if again and not self._foreman.is_late(name, job, attempt.number, tick // self._rate):
                self._sent[name] = (attempt.token, tick)
                self._efforts[name] = Effort(name, attempt)

    def _notices(self, tick: int, values: Values) -> list[Notice]:
        """Return a notice for each job whose condition holds; all robots that see it name the same occurrence."""
        found = []
        for name, condition in self._conditions.items():
            if not self.is_ours(name):
                continue
            job = self.triggers.jobs[name]
            newest, since = self._noticed.get(name, (-1, tick))
            if newest != job.noticed:
                newest, since = job.noticed, tick
                self._noticed[name] = (newest, since)
                self._asked.pop(name, None)
            quiet = newest > 0 and tick - since < condition.quiet
            value = values(condition.quantity)
            if quiet or value is None or not float(value[0]) > condition.above:
                continue
            if tick - self._asked.get(name, tick - self._patience) >= self._patience:
                self._asked[name] = tick
                found.append(Notice(name, max(job.noticed, job.done) + 1))
        return found


def nothing(_: str) -> None:
    """Return no value for any quantity."""


class JobClient(LogClient):
    """Connects a robot's job worker to the log. The arguments are as for `Jobs`."""

    def __init__(self, own: int, config: JobConfig, rate: int, patience: int, devices: Devices | None = None) -> None:
        self.worker = Jobs(own, config.schedules, config.conditions, rate, patience, devices, config.missed)
        self.values: Values = nothing  # for the conditions
        self._rate = rate
        self._tick = -1
        self._beginning: set[bytes] = set()  # proposed attempts without a result

    def begin(self, tick: int, jump: int = 0) -> None:
        if self._tick < 0 or jump:  # a clock that is set just after boot may jump by months, for which no job was due
            self.worker.start(tick, jump)
        self._tick = max(tick, self._tick)

    def act(self, leads: bool) -> None:
        for command in self.worker.act(self._tick, leads, self.values):
            if self.submit(command) and isinstance(trigger.read(command), Begin):
                self._beginning.add(command)

    def answered(self, command: bytes, result: bytes) -> None:
        self._beginning.discard(command)
        request = trigger.read(command)
        if isinstance(request, Begin) and (token := trigger.result_of(result)):
            self.worker.began(request.job, token)

    def begin_anew(self) -> None:
        self._beginning.clear()
        self.worker.begin_anew()

    def leave(self) -> bool:
        """Finish or hand over this robot's attempts; return whether that is done."""
        return self.worker.leave(self._tick) and not self._beginning

    def hear_executor(self, packet: bytes) -> None:
        """Handle a packet from a job executor."""
        self.worker.take_ruling(packet, max(self._tick, 0) // self._rate)


def read_effort(note: Note) -> Effort | None:
    """Decode a request to the executor; return None if it is malformed."""
    return try_decode(_decoder, note.words)
