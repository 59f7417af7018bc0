"""The jobs of a stand-alone member, without clock or threads."""

from __future__ import annotations

import msgspec

from swarm_consensus.agreement.host import LogClient
from swarm_consensus.agreement.schedule import Every
from swarm_consensus.agreement.trigger import Attempt, End, Foreman, JobState, MissedRule, Times, Triggers
from swarm_consensus.agreement.trigger import pack as pack_job
from swarm_consensus.agreement.trigger import read as read_job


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


class MemberJobs(LogClient):
    """Begins the jobs that are due while the member leads, and collects the attempts that it must run."""

    def __init__(self, own: int, triggers: Triggers, rate: int, patience: int) -> None:
        self.schedules: dict[str, Times] = {}
        self.missed: dict[str, MissedRule] = {}
        self.due: dict[str, Attempt] = {}
        self._own, self._triggers, self._rate = own, triggers, rate
        self._foreman = Foreman(own, self.schedules, 0, patience, self.missed)
        self._last_attempt: dict[str, int] = {}  # by job: token of this member's latest attempt
        self._tick = -1

    def begin(self, tick: int, jump: int = 0) -> None:
        if self._tick < 0:
            self._foreman.since = tick // self._rate
        self._tick = max(tick, self._tick)

    def act(self, leads: bool) -> None:
        known = {name: self._triggers.jobs.get(name) or JobState() for name in self.schedules}
        for request in self._foreman.due(known, self._tick // self._rate, self._tick, leads):
            self.submit(pack_job(request))
        for name, job in known.items():
            attempt = job.open
            if attempt is not None and attempt.robot == self._own and attempt.token > self._last_attempt.get(name, 0):
                self._last_attempt[name] = attempt.token
                self.due[name] = attempt

    def next_tick(self) -> int | None:
        """Return the tick by which `act` must run again even if no message arrives; None without jobs."""
        return (self._tick // self._rate + 1) * self._rate if self.schedules else None

    def keep(self, name: str, every: int, missed: MissedRule) -> None:
        """Schedule a job at each multiple of `every` seconds, to run on the leader at that time."""
        self.schedules[name], self.missed[name] = Every(every), missed

    def end(self, name: str, attempt: Attempt, done: bool) -> None:
        """Report the outcome of an attempt."""
        self.due.pop(name, None)
        self.submit(pack_job(End(name, attempt.token, "done" if done else "failed")))
