"""Evaluator for the replicated log: consistency, minority commits and recovery time.

Each robot's status reports its commit index and a digest of the applied entries. Partitions and crashes are taken from
the scenario's faults, not from the robots.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.agreement.quorum import has_majority
from swarm_consensus.evaluation.judge import Expectation, Judge, at_most
from swarm_consensus.network.channel import Outage
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import computer_names
from swarm_consensus.simulation.radio import channel_model
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.shared_log.configuration import log_config_of
from swarm_consensus.systems.shared_log.status import LogStatus

REPORT_S = 0.5  # s, status period over DDS
_COMPARED = 2000  # digests kept; each covers all entries before it, so a later comparison finds an older difference


@dataclass(slots=True)
class _Interval:
    """An interval with constant partitions and a constant set of running robots."""

    since: float  # s
    what: str  # the event that started it
    majority: frozenset[int]  # robots connected to a majority of the voters; may be empty
    highest: int  # highest commit index at its start
    allowed: int  # highest commit index that the minority may report
    waiting: set[int] = field(default_factory=set)  # majority robots that have not passed `highest` yet


class LogJudge(Judge):
    """Tracks the log status of all robots."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        config = log_config_of(scenario)
        assert config is not None
        self._scenario = scenario
        self._names = (*[robot.name for robot in robots], *computer_names(scenario))
        self._voters = config.voters
        self._outages: tuple[Outage, ...] = channel_model(scenario, robots).partitions
        self._rate = scenario.control.rate_hz
        # s: lifetime of a message already in transit, plus the age of a status over DDS
        self._settling = config.mesh.lifetime / self._rate + REPORT_S
        self._end_s = 0.0  # of the latest tick
        self._interval: _Interval | None = None
        self._topology: tuple[object, ...] = ()  # active partitions and running robots in the previous tick
        self._digests: dict[tuple[int, int], tuple[str, int]] = {}  # by log and index: first digest, and its robot
        self._highest = ((0, 0), "")  # log and index, and the digest there
        self._leaders: dict[tuple[int, int], str] = {}  # by log and term
        self.commit: NDArray[np.int_] = np.zeros(len(self._names), dtype=int)  # as each robot last reported
        self.alive: NDArray[np.bool_] = np.ones(len(self._names), dtype=bool)
        self.diverged: tuple[float, str] | None = None  # time, s, and description of the first contradiction
        self.minority = 0  # entries committed without a majority
        self.minority_who = ""
        self.slowest = 0.0  # s, longest time from a change until the whole majority had a new commit
        self.slowest_when = ""
        self.terms = 0
        self.stopped: dict[str, str] = {}  # robots whose replica has stopped, with the reason

    def look(self, record: TickRecord) -> None:
        self.alive, self._end_s = record.roster_alive, record.time + 1.0 / self._rate
        self._note_changes(record.time)
        for robot, status in enumerate((*record.status, *record.computers)):
            reported = status.report_of(LogStatus) if status is not None else None
            if status is None or reported is None or not self.alive[robot]:
                continue
            log = self._log_of(status)
            if reported.stopped:
                self.stopped.setdefault(self._names[robot], reported.stopped)
            self._compare(record.time, robot, (log, reported.index), reported.digest)
            self._note_leader(record.time, robot, (log, reported.term), reported.leader)
            self._note_commit(record.time, robot, reported.commit)

    # consistency

    def _log_of(self, status: Status) -> int:
        """Return which log a status describes; without squads there is only one."""
        return 0

    def _compare(self, time: float, robot: int, index: tuple[int, int], digest: str) -> None:
        first, who = self._digests.setdefault(index, (digest, robot))
        if index > self._highest[0] or not self._highest[1]:
            self._highest = index, first
        if len(self._digests) > _COMPARED:
            del self._digests[next(iter(self._digests))]
        if first != digest:
            self._contradict(time, f"{self._names[who]} and {self._names[robot]} differ at entry {index[1]}")

    def _note_leader(self, time: float, robot: int, term: tuple[int, int], leader: str) -> None:
        self.terms = max(self.terms, term[1])
        known = self._leaders.setdefault(term, leader) if leader else leader
        if leader and known != leader:
            self._contradict(time, f"{known} and {leader} both lead term {term[1]}, according to {self._names[robot]}")

    def _contradict(self, time: float, what: str) -> None:
        self.diverged = self.diverged or (time, what)

    # minority commits and recovery time

    def _note_commit(self, time: float, robot: int, commit: int) -> None:
        self.commit[robot] = commit
        interval = self._interval
        if interval is None:
            return
        if robot in interval.waiting and commit > interval.highest:
            interval.waiting.discard(robot)
            self._note_wait(interval, time)
        if robot in interval.majority:
            return
        if time - interval.since <= self._settling:
            interval.allowed = max(interval.allowed, commit)
            return
        allowed = interval.allowed
        if self._may_hear_majority(robot, time):
            allowed = max([allowed, *self.commit[list(interval.majority)].tolist()])
        if commit - allowed > self.minority:
            self.minority = commit - allowed
            self.minority_who = f"{self._names[robot]} at {time:.2f} s"

    def _may_hear_majority(self, robot: int, time: float) -> bool:
        """Return whether a robot is only mute, or an attacker may have replayed frames across the partition."""
        if any("replay" in attacker.does and attacker.from_s <= time for attacker in self._scenario.attackers):
            return True
        return any(
            fault.mute_s is not None and fault.mute_s <= time < (fault.until_s or math.inf)
            for fault in self._scenario.faults
            if fault.robot == self._names[robot]
        )

    def _note_wait(self, interval: _Interval, time: float) -> None:
        if time - interval.since > self.slowest:
            self.slowest, self.slowest_when = time - interval.since, f"after {interval.what} at {interval.since:.2f} s"

    def _note_changes(self, time: float) -> None:
        """Start a new interval when a partition starts or heals, or a robot crashes or restarts."""
        active = tuple(outage.start <= time < outage.end for outage in self._outages)
        reported = (active, self.alive.tobytes())
        if reported == self._topology:
            return
        before, self._topology = self._topology, reported
        groups = self._groups(active)
        self._end(time)
        majority = frozenset().union(*(group for group in groups if self._has_majority(group, self.alive)))
        majority = frozenset(robot for robot in majority if self.alive[robot])
        highest = int(self.commit.max(initial=0))
        what = (
            "the start" if not before else "a partition or its healing" if before[0] != active else "a crash or restart"
        )
        self._interval = _Interval(time, what, majority, highest, highest, set(majority))

    def _groups(self, active: Sequence[bool]) -> list[frozenset[int]]:
        """Return the groups into which the active partitions split the robots."""
        key = [
            tuple(int(outage.group[robot]) for outage, on in zip(self._outages, active, strict=True) if on)
            for robot in range(len(self._names))
        ]
        return [frozenset(robot for robot, each in enumerate(key) if each == one) for one in sorted(set(key))]

    def _has_majority(self, group: frozenset[int], alive: NDArray[np.bool_]) -> bool:
        return has_majority(self._voters, {robot for robot in group if alive[robot]})

    def _end(self, time: float) -> None:
        """Close the interval; robots that are still waiting for a commit have waited at least its length."""
        interval = self._interval
        if interval is not None and interval.waiting:
            self._note_wait(interval, time)

    # verdict

    def findings(self) -> Iterator[Expectation]:
        expect = self._scenario.expect
        if expect.one_log is not None:
            held = (self.diverged is None) == expect.one_log
            bound = "no two robots contradict each other" if expect.one_log else "two robots contradict each other"
            detail = f"at {self.diverged[0]:.2f} s {self.diverged[1]}" if self.diverged else ""
            yield Expectation("one_log", bound, "two logs" if self.diverged else "one log", held, detail)
        yield from at_most("minority_commits", expect.minority_commits, self.minority, self.minority_who)
        if expect.commits_at_least is not None:
            yield self._commits(expect.commits_at_least)
        if expect.resumes_within_s is not None:
            yield self._resumes(expect.resumes_within_s)

    def _commits(self, least: int) -> Expectation:
        living = np.flatnonzero(self.alive)
        if not len(living):
            return Expectation("commits_at_least", f"at least {least}", "nobody lives", False, "")
        worst = living[self.commit[living].argmin()]
        found = int(self.commit[worst])
        return Expectation("commits_at_least", f"at least {least}", str(found), found >= least, self._names[worst])

    def _resumes(self, most: float) -> Expectation:
        interval, slowest, when = self._interval, self.slowest, self.slowest_when
        if interval is not None and interval.waiting and self._end_s - interval.since > most:
            slowest, when = math.inf, f"never after {interval.what} at {interval.since:.2f} s"
        bound = f"at most {most:g} s after each change"
        return Expectation("resumes_within_s", bound, f"{slowest:.2f} s", slowest <= most, when)

    def metrics(self) -> dict[str, Any]:
        return {
            "log_commits": int(self.commit.max(initial=0)),
            "log_terms": self.terms,
            "log_digest": self._highest[1],
            "log_slowest_resume_s": round(self.slowest, 3),
            **(
                {"log_stopped": "; ".join(f"{who}: {why}" for who, why in self.stopped.items())} if self.stopped else {}
            ),
        }
