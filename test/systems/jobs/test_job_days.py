"""Robots' jobs over several days: shutdowns, crashes and corrected clocks, against one executor. About 2 s."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

import msgspec
import numpy as np
import pytest
from changing_fleet import ChangingFleet, world

from swarm_consensus.agreement.machines import JOBS
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.schedule import Every
from swarm_consensus.agreement.trigger import (
    REMEMBERED,
    SPANS,
    Executor,
    JobRuling,
    JobState,
    MissedRule,
    Triggers,
    pack_ruling,
    second_of,
)
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.devices import EXECUTOR
from swarm_consensus.scenario.identities import verifier_of, voice_of
from swarm_consensus.systems.jobs.device import Effect, JobExecutor
from swarm_consensus.systems.jobs.worker import HAND_OVER_S, Effort, JobClient, JobConfig
from swarm_consensus.systems.shared_log.log_node import LogConfig, LogNode

RATE, EPOCH, HOUR, DAY = 10, 1_800_000_000, 3600, 86_400
ORDERS = LogConfig((0, 1, 2), Settings(snapshot_entries=40))
JOB, EACH, LATEST = "pump", MissedRule(), MissedRule(latest=True)


@dataclass
class Mailbox:
    """A robot's `Post`."""

    own: int
    sent: list[tuple[int, int, bytes]]
    lags = False

    def send(self, to: Iterable[int], payload: bytes) -> None:
        self.sent += [(self.own, robot, payload) for robot in to]


class PumpSite:
    """Three robots with a common clock, and the executor of their job."""

    def __init__(self, rule: MissedRule, every: int, seed: int = 0) -> None:
        self.config = JobConfig(((JOB, Every(every)),), missed=((JOB, rule),))
        self.disks = [MemoryStorage(ORDERS.config(3)) for _ in range(3)]
        self.rng, self.executor = np.random.default_rng(seed), Executor()
        self.tick, self.loss, self.replies = EPOCH * RATE, 0.0, True
        self.sent: list[tuple[int, int, bytes]] = []
        self.up: dict[int, tuple[LogNode, JobClient]] = {}
        self.requests: list[int] = []  # tokens that reached the executor
        self.effects: list[int] = []  # due seconds
        self.start(0, 1, 2)

    @property
    def second(self) -> int:
        return self.tick // RATE

    @property
    def leader(self) -> int:
        return next(number for number, (node, _) in self.up.items() if node.leads)

    def state(self, robot: int) -> JobState:
        return self.up[robot][1].worker.triggers.jobs[JOB]

    def start(self, *robots: int) -> None:
        for own in robots:
            client = JobClient(own, self.config, RATE, ORDERS.settings.election_ticks)
            machines = {JOBS: client.worker.triggers}
            node = LogNode(own, 3, ORDERS, RATE, Mailbox(own, self.sent), self.disks[own], machines)
            node.attach(JOBS, client)
            self.up[own] = (node, client)

    def restart(self, seconds: int) -> None:
        """Switch all robots off, and on again when their clocks show this much more."""
        self.tick += seconds * RATE
        self.sent.clear()
        self.start(0, 1, 2)

    def wait(self, seconds: float) -> list[int]:
        """Return the effects within this time."""
        count = len(self.effects)
        for _ in range(round(seconds * RATE)):
            self.tick += 1
            arrived, self.sent[:] = [each for each in self.sent if self.rng.random() >= self.loss], []
            for own, (node, client) in self.up.items():
                node.begin(self.tick)
                for sender, to, payload in arrived:
                    if to == own:
                        node.take_in(sender, payload)
                node.act()
                for raw in client.worker.efforts(1000):
                    self._execute(msgspec.convert(msgspec.msgpack.decode(raw)[-1], Effort), client)
        return self.effects[count:]

    def _execute(self, effort: Effort, client: JobClient) -> None:
        attempt = effort.attempt
        verdict = self.executor.admits(attempt, JOB)
        self.requests.append(attempt.token)
        self.effects += [second_of(attempt.number)] * (verdict == "go")
        if self.replies and self.rng.random() >= self.loss:
            client.hear_executor(pack_ruling(JobRuling(JOB, attempt.robot, attempt.token, verdict, attempt.number)))

    def until_effect(self) -> None:
        assert any(self.wait(1 / RATE) for _ in range(10 * RATE))


@pytest.mark.parametrize(
    ("rule", "hours"), [(EACH, range(1, 11)), (LATEST, [10]), (MissedRule(expires=2 * HOUR), [9, 10])]
)
def test_the_occurrences_of_a_night_follow_the_rule(rule: MissedRule, hours: Iterable[int]) -> None:
    site = PumpSite(rule, HOUR)
    assert site.wait(5) == [EPOCH]
    site.restart(10 * HOUR)
    assert site.wait(15) == [EPOCH + hour * HOUR for hour in hours]


def test_a_clock_that_starts_in_1970_and_is_then_set_loses_no_occurrence_of_the_night() -> None:
    site = PumpSite(EACH, HOUR)
    site.wait(5)
    site.restart(100 - site.second)
    assert site.wait(5) == []
    site.tick = (EPOCH + 3 * HOUR) * RATE
    assert site.wait(10) == [EPOCH + hour * HOUR for hour in (1, 2, 3)]


@pytest.mark.parametrize(("step", "caught_up"), [(5 * HOUR, 5), (2 * DAY, 0)])
def test_a_step_forward_is_caught_up_unless_it_exceeds_a_day(step: int, caught_up: int) -> None:
    site = PumpSite(EACH, HOUR)
    site.wait(5)
    site.tick += step * RATE
    assert len(site.wait(10)) == caught_up


@pytest.mark.parametrize("rule", [EACH, LATEST])
def test_an_unchanged_executor_goes_on_after_clocks_that_were_years_ahead(rule: MissedRule) -> None:
    site = PumpSite(rule, 2)
    site.wait(5)
    site.restart(2000 * DAY)
    assert 0 < len(site.wait(7)) <= 4  # an outage of over a year is not caught up
    site.restart(-2000 * DAY)
    assert abs(site.wait(15)[-1] - site.second) < 3
    assert len(set(site.effects)) == len(site.effects)


def test_a_restarted_robot_sends_nothing_for_the_attempts_that_it_replays() -> None:
    site = PumpSite(EACH, 2)
    site.wait(5)
    site.replies = False
    site.until_effect()
    earlier, site.requests, site.replies = set(site.requests), [], True
    site.restart(0)
    site.wait(8)
    assert site.requests
    assert not earlier & set(site.requests)
    assert site.effects == list(range(EPOCH, site.effects[-1] + 1, 2))


@pytest.mark.parametrize(("replies", "outcome"), [(True, "done"), (False, "unknown")])
def test_a_robot_that_shuts_down_reports_its_attempt_or_hands_it_over(replies: bool, outcome: str) -> None:
    site = PumpSite(EACH, 2)
    site.wait(5)
    site.replies = replies
    site.until_effect()
    leaving, began = site.leader, site.tick
    assert not site.up[leaving][1].leave()
    while not site.up[leaving][1].leave():
        assert site.tick - began < (HAND_OVER_S + 0.5) * RATE
        site.wait(1 / RATE)
    assert site.state(leaving).attempts[-1].outcome == outcome
    assert site.wait(3) == []
    del site.up[leaving]
    site.replies = True
    assert site.wait(8)
    assert site.effects == list(range(EPOCH, site.effects[-1] + 1, 2))


def weeks(seed: int) -> None:
    """Run 25 short days. The clocks are wrong on some, and robots crash while packets are lost."""
    site, error = PumpSite(LATEST, 2, seed), 0
    for _ in range(25):
        site.loss = 0.3
        site.wait(3)
        site.start(int(site.rng.integers(3)))
        site.wait(2)
        site.loss = 0.0
        site.wait(6)
        assert abs(site.effects[-1] - site.second) < 4, "jobs have stopped"
        wrong = int(site.rng.choice([0, 0, HOUR, -3 * HOUR, 900 * DAY, -900 * DAY]))
        site.restart(DAY + wrong - error)
        error = wrong
    assert len(set(site.effects)) == len(site.effects)
    site.wait(4)
    assert len(site.state(0).spans) == SPANS
    assert len(site.state(0).attempts) == REMEMBERED


@pytest.mark.release
@pytest.mark.parametrize("seed", range(3))
def test_jobs_go_on_for_weeks_with_bounded_state(seed: int) -> None:
    weeks(seed)


def test_a_schedule_that_cannot_move_back_stops(monkeypatch: pytest.MonkeyPatch) -> None:
    move = Triggers._move
    monkeypatch.setattr(Triggers, "_move", lambda *words: move(*words) if words[3].second >= words[2].done else 0)
    with pytest.raises(AssertionError, match="jobs have stopped"):
        weeks(0)


class JobFleet(ChangingFleet):
    """Whole robots, whose logs and files are kept by name from one day to the next."""

    def __init__(self, names: list[str], added: int = 0, yesterday: JobFleet | None = None) -> None:
        described = world(len(names) - added, added)
        for robot, name in zip(described["robots"], names, strict=True):
            robot["name"] = name
        described["agreement"] = {"voters": names[:3], "jobs": [{"name": JOB, "every_s": 2, "missed": "latest"}]}
        super().__init__(described, make_agent=self._agent)
        self.logs: dict[str, MemoryStorage] = {}
        self.device = JobExecutor(verifier_of(self.scenario), self.rng, 0.0, voice_of(self.scenario, EXECUTOR))
        self.effects: list[Effect] = []
        if yesterday is not None:
            files = {robot.name: disk for robot, disk in zip(yesterday.robots, yesterday.disks, strict=True)}
            self.disks = [files.get(name, disk) for name, disk in zip(names, self.disks, strict=True)]
            self.logs, self.device.executor = yesterday.logs, yesterday.device.executor
            self.tick, self.effects = yesterday.tick + DAY * RATE, yesterday.effects

    def _agent(self, config: AgentConfig, **parts: Any) -> Agent:
        assert config.founders is not None
        blank = MemoryStorage(config.founders, 1 + len(self.logs))
        return Agent(config, self.logs.setdefault(config.roster[config.index].name, blank), **parts)

    def step(self) -> None:
        super().step()
        effects = self.device.execute([self.sent.get(robot) for robot in range(len(self.robots))])
        self.effects += [effect for effect in effects if effect.verdict == "go"]
        for robot, answers in enumerate(self.device.answers(len(self.robots))):
            for answer in answers:
                self.send(answer, robot)

    def worker(self, seconds: float) -> int:
        """Run on, and return the robot that then runs the job on time."""
        self.run(seconds)
        assert self.effects[-1].number >= self.tick // RATE - 3, "jobs have stopped"
        return self.effects[-1].robot


@pytest.mark.release
def test_jobs_go_on_with_an_added_robot_through_shutdowns_and_with_an_edited_roster() -> None:
    fleet = JobFleet(["ada", "bea", "cid", "dan"], added=1).switch_on(0, 1, 2)
    fleet.worker(8)
    fleet.switch_on(3).worker(8)
    for _ in range(3):  # until only the added robot is left
        fleet.shut_down(min(set(fleet.agents) - {3}, key=lambda robot: robot != fleet.effects[-1].robot)).worker(8)
    assert fleet.worker(2) == 3
    numbers = [effect.number for effect in fleet.effects]
    assert numbers == list(range(numbers[0], numbers[-1] + 1, 2))
    fleet.shut_down(3).run(4)
    fleet = JobFleet(["eve", "dan", "cid", "ada"], yesterday=fleet).switch_on(0, 1, 2, 3)
    fleet.worker(12)
    tokens = [effect.token for effect in fleet.effects]
    assert tokens == sorted(set(tokens))
