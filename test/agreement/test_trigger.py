"""Jobs: the attempts recorded in the log, and the effects at the executor under random faults. About 8 s."""

from __future__ import annotations

from dataclasses import dataclass, field

import msgspec
import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from simulator.cluster import BAD, Cluster
from simulator.faults import Faults
from simulator.host import Components, Host
from simulator.network import TICK

from swarm_consensus.agreement.errors import SettingsError
from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.agreement.schedule import Every, Schedule
from swarm_consensus.agreement.sessions import Machine, Outcome, Sessions
from swarm_consensus.agreement.trigger import (
    ERA,
    NOBODY,
    REMEMBERED,
    SPANS,
    Attempt,
    Begin,
    End,
    Executor,
    Foreman,
    GiveUp,
    MissedRule,
    Move,
    Notice,
    RenewJob,
    Request,
    Start,
    Triggers,
    pack,
    read,
    second_of,
)


def told(triggers: Triggers, index: int, request: Request) -> int:
    return msgspec.msgpack.decode(triggers.apply(index, pack(request)), type=int)


def test_malformed_request_or_unknown_job_returns_zero() -> None:
    triggers = Triggers(["report"])
    assert told(triggers, 1, Begin("tea", 5, 0)) == 0
    assert msgspec.msgpack.decode(triggers.apply(2, b"now")) == 0
    assert told(triggers, 3, End("report", 7, "done")) == 0
    assert told(triggers, 4, Start("tea", 5)) == 0


def test_an_attempt_has_the_index_of_its_entry_as_its_token_and_ends() -> None:
    triggers = Triggers(["report"])
    assert told(triggers, 4, Begin("report", 60, 2)) == 4
    assert triggers.jobs["report"].open == Attempt(4, 60, 2)
    assert told(triggers, 9, End("report", 4, "done")) == 1
    assert (triggers.jobs["report"].done, triggers.jobs["report"].open) == (60, None)
    assert told(triggers, 10, Begin("report", 60, 1)) == 0
    assert told(triggers, 11, Begin("report", 59, 1)) == 0


def test_an_outcome_that_was_lost_stays_in_the_log_as_unknown_until_it_is_found_out() -> None:
    triggers = Triggers(["report"])
    told(triggers, 4, Begin("report", 60, 2))
    assert told(triggers, 8, Begin("report", 61, 1)) == 0  # the one before must take effect first
    assert told(triggers, 9, Begin("report", 60, 1)) == 9
    assert [each.outcome for each in triggers.jobs["report"].attempts] == ["unknown", "open"]
    told(triggers, 10, End("report", 4, "done"))  # the first attempt's outcome arrives late
    assert triggers.jobs["report"].done == 60
    told(triggers, 11, End("report", 4, "failed"))  # nothing undoes an effect
    assert triggers.jobs["report"].attempts[0].outcome == "done"


def test_duplicate_notices_create_one_occurrence() -> None:
    triggers = Triggers(["alarm"])
    assert [told(triggers, k, Notice("alarm", 1)) for k in (1, 2, 3)] == [1, 0, 0]
    assert told(triggers, 4, Notice("alarm", 5)) == 0
    told(triggers, 5, Begin("alarm", 1, 0))
    told(triggers, 6, End("alarm", 5, "done"))
    assert told(triggers, 7, Notice("alarm", 2)) == 1


def test_few_attempts_are_remembered_and_a_snapshot_brings_everything_back() -> None:
    triggers, other = Triggers(["report"]), Triggers(["report"])
    for index in range(1, 50):
        told(triggers, index, Begin("report", 60, index % 3))
    assert len(triggers.jobs["report"].attempts) == REMEMBERED
    other.restore(triggers.snapshot())
    assert other.jobs == triggers.jobs
    assert other.snapshot() == triggers.snapshot()


REQUESTS = st.one_of(
    st.builds(Notice, st.just("a"), st.integers(0, 4)),
    st.builds(Start, st.just("a"), st.integers(0, 4)),
    st.builds(Move, st.just("a"), st.integers(0, 4), st.integers(0, 4)),
    st.builds(GiveUp, st.just("a"), st.integers(0, 4), st.integers(0, 9)),
    st.builds(Begin, st.just("a"), st.integers(0, 4), st.integers(0, 2)),
    st.builds(End, st.just("a"), st.integers(1, 30), st.sampled_from(["done", "failed"])),
)


@pytest.mark.slow
@given(st.lists(REQUESTS, max_size=30))
def test_done_occurrence_never_restarts_and_at_most_one_attempt_is_open(requests: list[Request]) -> None:
    triggers, done = Triggers(["a"]), 0
    for index, request in enumerate(requests, 1):
        answer = told(triggers, index, request)
        job = triggers.jobs["a"]
        assert job.done >= done
        done = job.done
        assert sum(attempt.outcome == "open" for attempt in job.attempts) <= 1
        assert [each.token for each in job.attempts] == sorted({each.token for each in job.attempts})
        if isinstance(request, Begin) and answer:
            assert request.number > job.done
            assert answer == index


@pytest.mark.parametrize(
    ("commands", "snapshot"),
    [
        (
            (
                "9402a16100a66661696c6564 9403a1610100 9300a16102 9300a16103 9300a16103 9401a1610301 9403a1610301 "
                "9402a16106a66661696c6564 9402a16106a66661696c6564"
            ),
            "81a1619301039194060301a66661696c6564",
        ),
        (
            (
                "9401a1610200 9402a16101a66661696c6564 9404a1610101 9300a16103 9402a16102a4646f6e65 9401a1610100 "
                "9404a1610301 9300a16104 9403a1610503"
            ),
            "81a1619305049194010200a66661696c6564",
        ),
    ],
    ids=["0.1.0", "0.2.0"],
)
def test_commands_of_released_versions_replay_to_the_snapshot_that_those_wrote(commands: str, snapshot: str) -> None:
    replayed, restored = Triggers(["a"]), Triggers(["a"])
    for index, command in enumerate(map(bytes.fromhex, commands.split()), 1):
        replayed.apply(index, command)
        assert pack(read(command) or Notice("", 0)) == command
    restored.restore(bytes.fromhex(snapshot))
    assert replayed.snapshot().hex() == snapshot
    assert restored.jobs == replayed.jobs


@pytest.mark.parametrize("late", [Begin("a", 60, 1, seen=4), GiveUp("a", 60, 4, seen=4)])
def test_a_renewal_that_is_committed_first_defeats_a_takeover(late: Begin | GiveUp) -> None:
    triggers = Triggers(["a"])
    assert told(triggers, 4, Begin("a", 60, 0, seen=0)) == 4
    assert told(triggers, 5, RenewJob("a", 4)) == 4
    assert told(triggers, 6, late) == 0
    assert told(triggers, 7, msgspec.structs.replace(late, seen=5))
    assert told(triggers, 8, RenewJob("a", 4)) == 0


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(1, 400), st.integers(0, 5)), max_size=60))
def test_no_second_is_passed_twice_however_the_schedule_moves(moves: list[tuple[int, int]]) -> None:
    triggers, foreman = Triggers(["a"]), Foreman(0, {"a": Every(1)}, since=0, patience=0)
    job, passed, index = triggers.jobs["a"], set(), 0
    for second, count in moves:
        told(triggers, index := index + 1, Move("a", second, job.done))
        assert job.span[0] <= second <= job.span[1]
        for _ in range(count):
            (request,) = foreman.due(triggers.jobs, second_of(job.done) + 1, index, leads=True)
            told(triggers, index := index + 1, request)
            if isinstance(request, Begin):
                assert second_of(request.number) not in passed
                passed.add(second_of(request.number))
                told(triggers, index + 1, End("a", index, "done"))
        assert len(job.spans) <= SPANS
    restored = Triggers(["a"])
    restored.restore(triggers.snapshot())
    assert restored.jobs == triggers.jobs


def test_a_released_log_whose_schedule_is_years_ahead_recovers() -> None:
    now, triggers = 1_800_000_030, Triggers(["a"])
    foreman = Foreman(0, {"a": Every(60)}, since=now, patience=20)
    told(triggers, 1, Start("a", now + 10**8))
    told(triggers, 2, *foreman.due(triggers.jobs, now, 1, leads=True))
    assert foreman.due(triggers.jobs, now + 30, 2, leads=True) == [Begin("a", ERA + now + 30, 0)]


def test_attempts_follow_their_robots_through_a_change_of_roster() -> None:
    triggers = Triggers(["a"])
    empty = triggers.snapshot()
    told(triggers, 1, Begin("a", 60, 0))
    told(triggers, 2, Begin("a", 60, 1))
    triggers.renumber(Renumbering(["bea", "cid"], ["ada", "eve", "bea"]))
    assert [each.robot for each in triggers.jobs["a"].attempts] == [2, NOBODY]
    triggers.restore(empty)
    assert triggers.jobs["a"].is_new


def test_executor_rejects_stale_tokens_and_done_occurrences() -> None:
    executor = Executor()
    assert executor.admits(Attempt(5, 60, 0), "report") == "go"
    assert executor.admits(Attempt(9, 60, 1), "report") == "done"
    assert executor.admits(Attempt(5, 61, 0), "report") == "stale"
    assert executor.admits(Attempt(5, 61, 0), "other") == "go"
    again = Executor(executor.done, executor.highest)
    assert again.admits(Attempt(9, 60, 1), "report") == "done"
    assert again.admits(Attempt(10, 120, 1), "report") == "go"


def test_only_the_leader_starts_due_jobs_and_retries_overdue_attempts() -> None:
    triggers, foreman = Triggers(["report"]), Foreman(1, {"report": Every(60)}, since=0, patience=20)
    told(triggers, 1, Start("report", 99))
    assert foreman.due(triggers.jobs, 119, 1, leads=True) == []
    assert foreman.due(triggers.jobs, 120, 2, leads=False) == []
    assert foreman.due(triggers.jobs, 120, 3, leads=True) == [Begin("report", 120, 1)]
    assert foreman.due(triggers.jobs, 121, 4, leads=True) == []
    told(triggers, 1, Begin("report", 120, 1))
    assert [foreman.due(triggers.jobs, 121, tick, leads=True) for tick in range(5, 25)] == [[]] * 20
    assert foreman.due(triggers.jobs, 122, 25, leads=True) == [Begin("report", 120, 1)]
    told(triggers, 2, End("report", 1, "done"))
    # missed occurrences run in order, without a pause between them
    assert foreman.due(triggers.jobs, 300, 26, leads=True) == [Begin("report", 180, 1)]


def test_occurrences_before_startup_are_skipped_once() -> None:
    """Real clocks count from 1970; without this, every occurrence since then would be run."""
    now = 1_800_000_030
    triggers, foreman = Triggers(["report"]), Foreman(1, {"report": Every(60)}, since=now, patience=20)
    assert foreman.due(triggers.jobs, now, 1, leads=True) == [Move("report", now - 1, 0)]
    assert foreman.due(triggers.jobs, now, 2, leads=True) == []
    assert foreman.due(triggers.jobs, now, 21, leads=True) == [Move("report", now - 1, 0)]  # it was lost
    assert told(triggers, 3, Move("report", now - 1, 0)) == 1
    assert told(triggers, 4, Move("report", now + 500, 0)) == 0  # from a robot that started later
    assert foreman.due(triggers.jobs, now + 1, 22, leads=True) == []
    later = Foreman(2, {"report": Every(60)}, since=now + 500, patience=20)  # a leader that started later
    assert later.due(triggers.jobs, now + 501, 23, leads=True) == [Begin("report", now + 30, 2)]


def test_new_leader_waits_for_an_open_attempt_and_repeats_lost_proposals() -> None:
    triggers, foreman = Triggers(["report"]), Foreman(1, {"report": Every(60)}, since=0, patience=20)
    told(triggers, 1, Begin("report", 120, 0))
    assert [foreman.due(triggers.jobs, 121, tick, leads=True) for tick in range(5, 25)] == [[]] * 20
    assert foreman.due(triggers.jobs, 122, 25, leads=True) == [Begin("report", 120, 1)]
    assert foreman.due(triggers.jobs, 122, 26, leads=True) == []
    assert foreman.due(triggers.jobs, 122, 45, leads=True) == [Begin("report", 120, 1)]


@pytest.mark.parametrize("seed", range(12))
@pytest.mark.parametrize("rule", [MissedRule(), MissedRule(latest=True), MissedRule(expires=25), MissedRule(True, 25)])
def test_missed_occurrences_follow_their_rule(rule: MissedRule, seed: int) -> None:
    """The executor or the leader is unavailable for up to three minutes at a time; a job is due every 10 s."""
    rng = np.random.default_rng(seed)
    triggers, executor, index = Triggers([NAME]), Executor(), 0
    foreman = Foreman(0, {NAME: Every(10)}, since=0, patience=3, missed={NAME: rule})
    effects: dict[int, int] = {}  # by occurrence: when
    away, there = 0, True
    for second in range(1, 1200):
        if second >= away:
            there, away = not there, second + int(rng.integers(5, 180))
        leads = there or seed % 2 == 0
        for request in foreman.due(triggers.jobs, second, second, leads):
            index += 1
            told(triggers, index, request)
        attempt = triggers.jobs[NAME].open
        if there and attempt and not foreman.is_late(NAME, triggers.jobs[NAME], attempt.number, second):
            index += 1
            if executor.admits(attempt, NAME) == "go":
                assert attempt.number not in effects
                effects[attempt.number] = second
            told(triggers, index, End(NAME, attempt.token, "done"))
    assert list(effects) == sorted(effects)
    late = {number: second - number for number, second in effects.items()}
    if rule == MissedRule():
        assert list(effects) == list(range(10, max(effects) + 1, 10))
        assert max(late.values()) > 25
    if rule.expires:
        assert max(late.values()) <= rule.expires + 3  # it was begun in time
    if rule.latest:
        assert max(late.values()) < 10 + 3 + 3  # another one is due by then; and an attempt waits for its answer
        assert len(effects) < 1200 // 10 - 10


# schedules


def test_zero_period_is_rejected() -> None:
    with pytest.raises(SettingsError, match="a period is 0 s, must be at least 1"):
        Every(0)


def test_cron_expressions_are_read_in_utc() -> None:
    pytest.importorskip("croniter")
    daily = Schedule("30 6 * * *")
    assert daily.after(0) == (6 * 60 + 30) * 60
    assert daily.after((6 * 60 + 30) * 60) == (30 * 60 + 30) * 60
    assert Schedule("*/5 * * * *").after(299) == 300


def test_day_and_weekday_together_mean_what_they_do_in_a_crontab() -> None:
    pytest.importorskip("croniter")
    day = 86400  # the first of January 1970 was a Thursday
    assert [Schedule("0 0 2 * MON").after(at * day) // day for at in (0, 1)] == [1, 4]  # either
    assert Schedule("0 0 */2 * MON").after(4 * day) // day == 18  # both: the 19th is the next odd Monday


@pytest.mark.parametrize("expression", ["every day", "61 * * * *", "", "* * *"])
def test_malformed_schedule_is_rejected(expression: str) -> None:
    pytest.importorskip("croniter")
    with pytest.raises(SettingsError, match=f"schedule '{expression}' can't be read".replace("*", r"\*")):
        Schedule(expression)


def test_schedule_that_is_never_due_is_rejected() -> None:
    pytest.importorskip("croniter")
    with pytest.raises(SettingsError, match="is never due"):
        Schedule("0 0 31 2 *")


@pytest.mark.parametrize("expression", ["R * * * *", "0 r(0-6) * * *", "0 0 * * R/2", "0,R 0 * * *"])
def test_random_schedule_is_rejected(expression: str) -> None:
    pytest.importorskip("croniter")
    with pytest.raises(SettingsError, match="R is a random value, so robots would disagree on when it is due"):
        Schedule(expression)
    assert Schedule("0 0 * MAR FRI").after(0) == 64 * 86400  # Friday, 6 March 1970


def test_schedule_with_a_year_field_is_rejected() -> None:
    pytest.importorskip("croniter")
    with pytest.raises(SettingsError, match="its seventh field is a year"):
        Schedule("0 0 1 1 * 0 1971")
    assert Schedule("0 0 1 1 * 30").after(0) == 30


# fault injection

EVERY = 25  # ticks between two occurrences
NAME = "report"


class Jobs(Sessions):
    """The job state machine without sessions, so that requests may be duplicated, delayed and reordered."""

    machine = Triggers

    def __init__(self, machine: Machine, most: int = 0) -> None:
        super().__init__(machine, most)
        self.triggers = self.machine([NAME])

    def apply(self, index: int, data: bytes) -> Outcome:
        return Outcome(0, 0, "done", self.triggers.apply(index, data))

    def snapshot(self) -> bytes:
        return self.triggers.snapshot()

    def restore(self, state: bytes) -> None:
        if state:
            self.triggers.restore(state)


class NeverAgain(Triggers):
    """Mutant: never retries an attempt whose outcome was lost."""

    def _begin(self, index: int, job: object, request: Begin) -> int:
        return 0 if job.open is not None else super()._begin(index, job, request)  # type: ignore[attr-defined, arg-type]


class Abandoning(Jobs):
    machine = NeverAgain


class Gullible(Executor):
    """Mutant: performs every attempt."""

    def admits(self, attempt: Attempt, job: str) -> str:  # type: ignore[override]
        return "go"


class NoMemory(Executor):
    """Mutant: checks only the token."""

    def admits(self, attempt: Attempt, job: str) -> str:  # type: ignore[override]
        self.done.clear()
        return super().admits(attempt, job)


@dataclass
class Office:
    """The executor, with a record of the effects."""

    executor: Executor
    effects: list[int] = field(default_factory=list)  # occurrences, in the order in which they took effect
    refused: int = 0

    def hear(self, attempt: Attempt) -> str:
        verdict = self.executor.admits(attempt, NAME)
        if verdict == "go":
            self.effects.append(attempt.number)
        self.refused += verdict == "stale"
        return verdict


class Worker:
    """Starts due jobs while it leads, and runs its own attempts. Its messages to the executor may be delayed."""

    def __init__(self, cluster: Cluster, host: Host, office: Office) -> None:
        self._cluster, self._host, self._office = cluster, host, office
        self._forget()
        cluster.clock.after(cluster.dice.between(1, TICK), self._turn)

    def _forget(self) -> None:
        self._foreman = Foreman(self._host.number, {NAME: Every(EVERY)}, since=0, patience=20)
        self._did: set[int] = set()  # tokens
        self._replica = self._host.replica

    def _turn(self) -> None:
        clock, host = self._cluster.clock, self._host
        clock.after(host.tick_length, self._turn)
        if host.replica is not self._replica:
            self._forget()
        if host.replica is None or host.is_asleep:
            return
        now = clock.now // TICK
        node, triggers = host.replica.node, host.replica._sessions.triggers  # type: ignore[attr-defined]
        for begin in self._foreman.due(triggers.jobs, now, now, leads=node.lead is not None):
            node.propose(pack(begin))
        attempt = triggers.jobs[NAME].open
        if attempt is not None and attempt.robot == host.number and attempt.token not in self._did:
            self._did.add(attempt.token)
            late = self._cluster.dice.between(0, 60 * TICK if self._cluster.dice.chance(0.3) else TICK)
            clock.after(late, self._carry_out, attempt)
        host.pump()

    def _carry_out(self, attempt: Attempt) -> None:
        """Deliver an attempt. Its outcome is lost if the robot has crashed since sending it."""
        verdict = self._office.hear(attempt)
        replica = self._host.replica
        if replica is not None and verdict != "stale" and not self._host.is_asleep:
            replica.node.propose(pack(End(NAME, attempt.token, "done")))


def work(seed: int, executor: type[Executor] = Executor, sessions: type[Jobs] = Jobs) -> tuple[Cluster, Office]:
    """Simulate a period of faults, followed by a period of recovery."""
    cluster, office = Cluster(seed, Components(sessions=sessions)), Office(executor())
    for client in cluster.clients:
        client.resting = True
    for host in cluster.hosts:
        Worker(cluster, host, office)
    cluster.faults = Faults(cluster)
    cluster.clock.run(BAD * TICK)
    cluster.faults.end()
    cluster.clock.run((BAD + 400) * TICK)
    return cluster, office


SEEDS = range(10)


@pytest.mark.release
def test_each_occurrence_takes_effect_exactly_once_and_in_order() -> None:
    refused = 0
    for seed in SEEDS:
        _, office = work(seed)
        # Every occurrence up to the last took effect once, and the last one falls in the recovery period.
        assert office.effects == list(range(EVERY, office.effects[-1] + 1, EVERY)), f"seed {seed}"
        assert office.effects[-1] > BAD + 200, f"seed {seed}"
        refused += office.refused
    assert refused > 0


@pytest.mark.parametrize("executor", [Gullible, NoMemory])
def test_executor_without_checks_repeats_effects(executor: type[Executor]) -> None:
    assert any(len(effects) > len(set(effects)) for effects in (work(seed, executor)[1].effects for seed in SEEDS))


@pytest.mark.slow
def test_without_another_attempt_a_lost_outcome_ends_the_job() -> None:
    assert any(work(seed, sessions=Abandoning)[1].effects[-1:] < [BAD + 200] for seed in SEEDS)


def test_a_job_that_is_removed_and_listed_again_does_not_repeat_an_occurrence() -> None:
    without = Triggers([])
    told(without, 1, Begin("report", 5, 0))
    told(without, 2, End("report", 1, "done"))
    again = Triggers(["report"])
    again.restore(without.snapshot())
    assert told(again, 3, Begin("report", 5, 0)) == 0
    assert told(again, 4, Begin("report", 6, 0)) == 4
