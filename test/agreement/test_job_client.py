"""The jobs of `Member` in lockstep, under crashes, partitions and clock steps. About 10 s."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

import numpy as np
import pytest

from swarm_consensus.agreement import job_client, trigger
from swarm_consensus.agreement.job_client import NAMES, JobLease, MemberJobs, NamedJobs
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.participant import LogParticipant
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.trigger import SPANS, JobState, MissedRule, Move, Triggers, second_of

RATE, LEASE = 10, 40  # the 4 s and the 1 s election timeout of `Member`, at half its tick rate
SETTINGS = Settings(election_ticks=10, heartbeat_ticks=2, delay_ticks=1, snapshot_entries=40)
EPOCH, HOUR, YEAR = 1_800_000_000, 3600, 365 * 86_400
JOB, EVERY = "tea", 2
EACH, LATEST = MissedRule(), MissedRule(latest=True)
TAKEOVER_S = 5  # the lease and a commit; the election runs meanwhile


@dataclass
class Execution:
    """One call of the job function."""

    member: int
    lease: JobLease
    began: float  # true time, s
    ends: float
    succeeds: bool = True

    @property
    def second(self) -> int:
        return second_of(self.lease.number)


class Crew:
    """Members with one job. Every tick checks what must always hold."""

    def __init__(self, seed: int = 0, rule: MissedRule = LATEST, count: int = 3, timeout_s: float = math.inf) -> None:
        self.rng, self.rule, self.timeout_s = np.random.default_rng(seed), rule, timeout_s
        self.tick, self.loss, self.delay, self.takes_s, self.fails = 0, 0.0, 1, 0.5, 0
        self.cut: set[int] = set()
        self.off = [0] * count  # error of each wall clock, s
        self.disks = [MemoryStorage(members(range(count)), 1 + number) for number in range(count)]
        self.records: list[dict[str, tuple[int, int]]] = [{} for _ in range(count)]
        self.post: list[tuple[int, int, Message]] = []
        self.runs: list[Execution] = []
        self.running: list[Execution] = []
        self.logged: set[int] = set()  # the seconds that some member's log has shown as done
        self.up: dict[int, LogParticipant] = {}
        self.start(*range(count))

    @property
    def time(self) -> float:
        return EPOCH + self.tick / RATE

    @property
    def leader(self) -> int:
        return next(number for number, member in self.up.items() if member.leads and number not in self.cut)

    def state(self, number: int) -> JobState:
        return self.up[number].jobs._job(JOB)

    def start(self, *numbers: int) -> None:
        for number in numbers:
            rng = np.random.default_rng([number, self.tick])
            names, disk = "abcde"[: len(self.off)], self.disks[number]
            member = LogParticipant(number, names, disk, rng, SETTINGS, LeaseSettings(), {}, RATE, LEASE)
            member.jobs.wall = lambda number=number: self.time + self.off[number]  # type: ignore[misc]
            member.jobs.finished = dict(self.records[number])
            member.jobs.keep(JOB, EVERY, self.rule, self.timeout_s)
            self.up[number] = member

    def kill(self, *numbers: int) -> None:
        for number in numbers:
            del self.up[number]
        self.running = [run for run in self.running if run.member not in numbers]

    def wipe(self, number: int) -> None:
        self.disks[number], self.records[number] = MemoryStorage(members(range(len(self.off))), 100 + self.tick), {}

    def step(self) -> None:
        self.tick += 1
        due = [each for each in self.post if each[0] <= self.tick]
        self.post = [each for each in self.post if each[0] > self.tick]
        for number, member in self.up.items():
            received = [(clock, message) for _, clock, message in due if message.to == number]
            for clock, message in received:
                member.jobs.hear_clock(message.sender, clock)
            for message in member.act(self.tick, [message for _, message in received]):
                if self.rng.random() >= self.loss and not self.cut & {message.to, number}:
                    arrival = self.tick + int(self.rng.integers(1, self.delay + 1))
                    self.post.append((arrival, int(self.time + self.off[number]), message))
            for lease in member.jobs.start():
                self._begin(Execution(number, lease, self.time, self.time + self.takes_s, self.fails <= 0))
            self.logged |= {second_of(each.number) for each in self.state(number).attempts if each.outcome == "done"}
        for run in [run for run in self.running if run.ends <= self.time]:
            self.running.remove(run)
            self.up[run.member].jobs.end(run.lease, run.succeeds)
            self.records[run.member] = dict(self.up[run.member].jobs.finished)
        assert sum(map(self.holds, self.running)) <= 1, "two attempts hold the job"

    def _begin(self, run: Execution) -> None:
        assert run.second not in self.logged, "an occurrence runs again although the log has it as done"
        assert run.second != self.records[run.member].get(JOB, (0, 0))[1], "a member repeats what it has finished"
        assert not self.runs or run.lease.token > self.runs[-1].lease.token, "a token does not increase"
        self.fails -= 1
        self.runs.append(run)
        self.running.append(run)

    def holds(self, run: Execution) -> bool:
        """Ask on a copy, since the job function does not see the answer."""
        return self.up[run.member].jobs.holds(replace(run.lease), self.tick)

    def wait(self, seconds: float) -> list[Execution]:
        """Return the executions that begin within this time."""
        count = len(self.runs)
        for _ in range(round(seconds * RATE)):
            self.step()
        return self.runs[count:]

    def until(self, condition: Callable[[], object], most_s: float = 15) -> None:
        end = self.time + most_s
        while not condition():
            assert self.time < end, "jobs have stopped"
            self.step()

    def next_run(self, most_s: float = 15) -> Execution:
        count = len(self.runs)
        self.until(lambda: len(self.runs) > count, most_s)
        return self.runs[count]

    def seconds(self) -> list[int]:
        return [run.second for run in self.runs]

    def assert_on_time(self) -> None:
        """Check that each occurrence of the next 6 s starts within a second of the true time."""
        runs = self.wait(6)
        assert len(runs) >= 6 // EVERY - 1, "jobs have stopped"
        assert all(0 <= run.began - run.second < 1 for run in runs), "jobs follow a wrong clock"


def running(**arguments: Any) -> tuple[Crew, Execution]:
    """Return a crew in which an execution has just begun."""
    takes_s, crew = arguments.pop("takes_s", 0.5), Crew(**arguments)
    crew.wait(6)
    crew.until(lambda: not crew.running)
    crew.takes_s = takes_s
    run = crew.next_run()
    crew.takes_s = 0.5
    return crew, run


def test_each_occurrence_runs_once_on_the_leader_and_none_from_before_the_start() -> None:
    crew = Crew(rule=EACH)
    crew.wait(21)
    assert crew.seconds() == list(range(EPOCH, EPOCH + 21, EVERY))
    assert {run.member for run in crew.runs} == {crew.leader}


def test_a_long_job_keeps_its_lease_through_a_change_of_leader() -> None:
    crew, run = running(takes_s=30)
    crew.cut = {run.member}
    crew.until(lambda: any(member.leads for number, member in crew.up.items() if number != run.member))
    crew.cut = set()
    assert crew.wait(25) == []
    assert crew.holds(run)
    assert crew.next_run().second > run.second


@pytest.mark.parametrize("rule", [EACH, LATEST])
@pytest.mark.parametrize("fault", ["kill", "partition"])
def test_an_interrupted_occurrence_is_taken_over_with_a_higher_token(fault: str, rule: MissedRule) -> None:
    crew, run = running(takes_s=30, rule=rule)
    crew.kill(run.member) if fault == "kill" else crew.cut.add(run.member)
    again = crew.next_run(TAKEOVER_S)
    assert (again.second, again.member != run.member) == (run.second, True)
    assert fault == "kill" or not crew.holds(run)


def test_an_interrupted_occurrence_that_has_expired_is_dropped() -> None:
    crew, run = running(rule=MissedRule(expires=2))
    crew.kill(run.member)
    assert crew.next_run().second > run.second


def test_a_finished_occurrence_runs_twice_if_its_member_stays_out_of_contact() -> None:
    crew, run = running()
    crew.cut = {run.member}
    assert crew.next_run().second == run.second
    assert crew.records[run.member] == {JOB: (run.lease.token, run.second)}


@pytest.mark.parametrize("fault", ["partition", "restart", "night"])
def test_a_finished_occurrence_is_reported_later_and_not_repeated(fault: str) -> None:
    crew, run = running()
    crew.cut = {run.member}
    crew.wait(1)
    down = {"partition": [], "restart": [run.member], "night": [0, 1, 2]}[fault]
    crew.kill(*down)
    crew.tick += 10 * HOUR * RATE * (fault == "night")
    crew.cut = set()
    crew.start(*down)
    crew.wait(8)
    assert crew.seconds().count(run.second) == 1
    crew.assert_on_time()


def test_a_member_does_not_repeat_what_it_finished_even_if_its_report_is_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    crew, run = running()
    with monkeypatch.context() as patch:
        patch.setattr(Triggers, "_end", lambda *_: 0)
        crew.wait(1)
    state = crew.state(run.member)
    for number in crew.up:  # as if more attempts had followed than the log retains
        crew.state(number).attempts[-1] = trigger.Attempt(run.lease.token + 1, run.lease.number, 0, "unknown")
    crew.until(lambda: state.done >= run.lease.number)
    assert crew.seconds().count(run.second) == 1


@pytest.mark.parametrize("wiped", [False, True])
def test_a_member_that_catches_up_starts_nothing(wiped: bool) -> None:
    crew, run = running()
    crew.wait(1)
    crew.kill(run.member)
    crew.wait(3)
    if wiped:
        crew.wipe(run.member)
    crew.start(run.member)
    assert run.member not in {each.member for each in crew.wait(8)}
    assert len(set(crew.seconds())) == len(crew.runs)


@pytest.mark.parametrize("rule", [EACH, LATEST])
def test_a_failed_occurrence_is_retried_after_a_lease_unless_a_later_one_replaces_it(rule: MissedRule) -> None:
    crew, run = running(rule=rule)
    run.succeeds = False
    again = crew.next_run()
    assert (again.second == run.second) == (rule == EACH)
    assert 4 <= again.began - run.ends <= TAKEOVER_S


def test_an_attempt_that_exceeds_its_timeout_fails() -> None:
    crew, run = running(takes_s=100, rule=EACH, timeout_s=3)
    crew.wait(2.9)
    assert crew.holds(run)
    crew.wait(0.3)
    assert not crew.holds(run)
    assert crew.next_run().second == run.second


def test_an_attempt_that_was_told_that_it_lost_the_job_does_not_count_as_done() -> None:
    crew, run = running(takes_s=5)
    crew.cut = {0, 1, 2}
    crew.wait(4)
    assert not crew.up[run.member].jobs.holds(run.lease, crew.tick)
    crew.wait(2)
    crew.cut = set()
    assert crew.next_run().second == run.second


def test_leaving_reports_a_finished_attempt_and_begins_no_other() -> None:
    crew, run = running()
    crew.until(crew.up[run.member].jobs.leave, 1)
    assert run.second in crew.logged
    assert crew.wait(4) == []


def test_leaving_hands_over_an_unfinished_attempt_without_waiting_for_its_lease() -> None:
    crew, run = running(takes_s=30)
    crew.until(lambda: crew.up[run.member].jobs.leave(hand_over=True), 1)
    assert not crew.holds(run)
    crew.kill(run.member)
    assert crew.next_run(3.4).second == run.second  # an election; the lease had at least 3.4 s left


# clocks


@pytest.mark.parametrize("rule", [EACH, LATEST])
@pytest.mark.parametrize("error", [5 * YEAR, HOUR, -HOUR, 1000 - EPOCH])
def test_one_wrong_clock_has_no_effect_on_the_leader_or_on_a_follower(error: int, rule: MissedRule) -> None:
    crew, run = running(rule=rule)
    for wrong in (run.member, (run.member + 1) % 3):
        crew.off = [error * (number == wrong) for number in range(3)]
        crew.assert_on_time()


@pytest.mark.parametrize("error", [5 * YEAR, -5 * YEAR])
@pytest.mark.parametrize("wrong", [0, 1])
def test_of_two_clocks_that_disagree_the_one_nearer_to_the_schedule_counts(wrong: int, error: int) -> None:
    crew, _ = running(count=2)
    crew.off[wrong] = error
    crew.assert_on_time()


@pytest.mark.parametrize("rule", [EACH, LATEST])
@pytest.mark.parametrize("restart", [False, True])
@pytest.mark.parametrize("error", [5 * YEAR, -5 * YEAR])
@pytest.mark.parametrize("history", [0, 9])
def test_jobs_go_on_when_all_clocks_are_corrected(history: int, error: int, restart: bool, rule: MissedRule) -> None:
    crew = Crew(rule=rule)
    crew.wait(history)
    crew.until(lambda: not crew.running)
    crew.kill(0, 1, 2)
    crew.off = [error] * 3
    crew.start(0, 1, 2)
    assert abs(crew.next_run().second - error - crew.time) < 5
    crew.wait(1)
    crew.off = [0] * 3
    if restart:
        crew.kill(0, 1, 2)
        crew.start(0, 1, 2)
    crew.wait(20)  # `each` catches up first
    crew.assert_on_time()
    assert len(set(crew.seconds())) == len(crew.runs)


def test_occurrences_that_ran_early_are_left_out_when_their_time_comes() -> None:
    crew, _ = running()
    crew.off = [40] * 3
    early = [run.second for run in crew.wait(8)]
    crew.off = [0] * 3
    crew.wait(4)
    crew.assert_on_time()
    later = {run.second for run in crew.wait(40)}
    assert later >= {early[0] - EVERY, early[-1] + EVERY}
    assert len(set(crew.seconds())) == len(crew.runs)


def test_clocks_that_were_always_ahead_cause_a_pause_of_that_length() -> None:
    crew = Crew()
    crew.off = [20] * 3
    crew.wait(41)
    crew.off = [0] * 3
    assert crew.wait(20) == []
    crew.assert_on_time()


@pytest.mark.parametrize("step", [YEAR, HOUR, -HOUR, -YEAR])
def test_a_clock_step_during_a_job_neither_ends_its_lease_nor_repeats_it(step: int) -> None:
    crew, run = running(takes_s=6)
    crew.off = [step] * 3
    assert crew.wait(5.5) == []
    assert crew.holds(run)
    assert abs(crew.next_run(4).second - step - crew.time) <= EVERY + 1


def test_the_log_retains_a_bounded_number_of_jobs() -> None:
    jobs = NamedJobs(())
    for index in range(1, NAMES + 50):
        jobs.apply(2 * index, trigger.pack(Move(f"order {index}", EPOCH, 0)))
        jobs.apply(2 * index + 1, trigger.pack(Move(JOB, EPOCH, EPOCH * (index > 1))))
    assert len(jobs.jobs) == NAMES
    assert JOB in jobs.jobs
    assert "order 1" not in jobs.jobs


# random faults


def storm(seed: int) -> None:
    """Inject crashes, lost disks, partitions, packet loss and clock steps; then check that nothing was dropped."""
    crew = Crew(seed, count=3 + 2 * (seed % 3 == 2))
    rng, count, wiped = crew.rng, len(crew.off), False
    crew.wait(5)
    for _ in range(14):
        victim = crew.runs[-1].member if crew.runs and rng.random() < 0.7 else int(rng.integers(count))
        crew.loss, crew.delay = float(rng.choice([0, 0, 0.2, 0.4])), int(rng.choice([1, 1, 4]))
        crew.takes_s, crew.cut = float(rng.choice([0.1, 1, 3, 9])), set()
        fault = rng.choice(["crash", "blackout", "partition", "partition", "one clock", "all clocks"])
        error = int(rng.choice([0, 0, 0, -7, 30, HOUR, -HOUR, 5 * YEAR, -5 * YEAR]))
        if fault in ("crash", "blackout"):
            down = [victim] if fault == "crash" else range(count)
            crew.kill(*down)
            crew.wait(rng.uniform(0, 3))
            if fault == "crash" and not wiped:  # a second lost disk could take the quorum
                wiped = True
                crew.wipe(victim)
            crew.start(*down)
        elif fault == "partition":
            crew.cut = {victim}
        else:
            crew.off = [error if fault == "all clocks" or number == victim else 0 for number in range(count)]
        crew.wait(rng.uniform(1, 7))
    crew.loss, crew.delay, crew.takes_s, crew.cut, crew.off = 0.0, 1, 0.5, set(), [0] * count
    crew.wait(40)  # until the occurrences that ran 30 s early are past
    crew.assert_on_time()
    assert set(crew.seconds()[:-1]) <= crew.logged, "an interrupted occurrence was dropped"
    assert len(crew.state(0).spans) <= SPANS


SEEDS = range(16)


@pytest.mark.release
def test_jobs_keep_their_promises_under_random_faults() -> None:
    for seed in SEEDS:
        storm(seed)


def forgetful_move(self: Triggers, index: int, job: JobState, request: Move, move: Any = Triggers._move) -> int:
    job.first, job.spans = second_of(job.done), []
    return int(move(self, index, job, request))


def replaying(self: MemberJobs, start: Any = MemberJobs.start) -> list[JobLease]:
    attempt = self._job(JOB).open
    if attempt is not None and attempt.robot == self._foreman._own and JOB not in self._held:
        self._held[JOB] = JobLease(JOB, attempt.number, attempt.token, self._tick)
    return list(start(self))


def dropping(self: trigger.Foreman, *arguments: Any, late: Any = trigger.Foreman._late) -> int:
    self._leased = False
    found = int(late(self, *arguments))
    self._leased = True
    return found


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("target", "name", "mutant", "violation"),
    [
        (job_client, "TRUSTED", 3.0, "two attempts hold"),
        (Triggers, "_move", forgetful_move, "runs again"),
        (Triggers, "_move", lambda *_: 0, "have stopped"),
        (MemberJobs, "start", replaying, "token does not increase"),
        (trigger.Foreman, "_late", dropping, "was dropped"),
    ],
    ids=["lease outlasts the takeover", "no spans", "schedule never moves", "runs what it replays", "drops"],
)
def test_mutants_fail(
    monkeypatch: pytest.MonkeyPatch, target: object, name: str, mutant: object, violation: str
) -> None:
    monkeypatch.setattr(target, name, mutant)
    with pytest.raises(AssertionError, match=violation):
        test_jobs_keep_their_promises_under_random_faults()
