"""Network partitions that outlast all timeouts: a minority stops, and separated groups do not collide."""

from __future__ import annotations

import numpy as np
import pytest
from experiments.random_scenario import Hardship, random_scenario
from msgspec.structs import replace

from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Expect, Mission, Partition, Radio, Robot, Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

SPLIT = Hardship(robots=(4, 12), loss=0.3, delay=0.15, outages=0, split=14.0, duration=24.0)
PLACES = {"a": [-3.0, 0.0], "b": [-3.0, 1.0], "c": [3.0, 0.0], "d": [3.0, 1.0], "e": [3.0, -1.0]}
SWAPPED = {"a": [3.0, 0.0], "b": [3.0, 1.0], "c": [-3.0, 0.0], "d": [-3.0, 1.0], "e": [-3.0, -1.0]}


def swap(names: str, group: list[str], until: float = 100.0) -> Scenario:
    """Return a scenario in which two groups swap positions during a partition between them."""
    scenario = Scenario(
        file_version=1,
        name="split_swap",
        bounds_m=[[-10.0, -6.0], [10.0, 6.0]],
        radio=Radio(range_m=8.0, loss=0.2, partitions=[Partition(from_s=1.0, until_s=until, groups=[group])]),
        robots=[Robot(vehicle="rover", name=name, position_m=PLACES[name]) for name in names],
        mission=Mission(behaviour="go_to", goals_m={name: SWAPPED[name] for name in names}),
        expect=Expect(contacts=0, links_kept=True, inside_fence=True),
        duration_s=40.0,
    )
    assert check(scenario) == []
    return scenario


def failed(verdict: Verdict) -> list[str]:
    return [e.name for e in verdict.expectations if not e.held]


class Bold(Liveness):
    """A mutant that keeps moving without a quorum."""

    def update(self, tick: int) -> None:
        self.has_quorum = self.has_lease = True


def bold(config: AgentConfig) -> Agent:
    agent = Agent(config)
    agent.neighbours.liveness.__class__ = Bold
    agent.neighbours.lease._is_quorum = lambda _: True
    return agent


@pytest.mark.release
@pytest.mark.parametrize(("names", "group"), [("abcd", ["a", "b"]), ("abcde", ["a", "b"]), ("abcde", ["c", "d", "e"])])
def test_partitioned_groups_never_collide(names: str, group: list[str]) -> None:
    assert failed(judged_run(swap(names, group), 0)) == []


class Ticks(list[TickRecord]):
    """An observer that keeps every tick."""

    def observe(self, path: Array) -> None: ...

    def record(self, record: TickRecord) -> None:
        self.append(record)


@pytest.mark.slow
def test_minority_reports_that_it_stops_for_lack_of_a_quorum() -> None:
    scenario = replace(swap("abcde", ["a", "b"]), duration_s=15.0)  # all timeouts have expired by then
    place_rng, run_rng = np.random.default_rng(0).spawn(2)
    robots = place(scenario, place_rng)
    simulation, ticks = Engine(scenario, robots, KinematicWorld(scenario, robots), run_rng), Ticks()
    simulation.observers.append(ticks)
    run_in_memory(simulation)
    statuses = [status for status in ticks[-1].status if status is not None]
    assert [status.reason is Reason.NO_QUORUM for status in statuses] == [True, True, False, False, False]
    assert all("no quorum: in contact with 2 of 5 robots" in status.mode for status in statuses[:2])
    path = np.array([record.truth.position[:2] for record in ticks if record.time >= 5.0])
    assert np.ptp(path, axis=0).max() < 0.05  # m; they only correct for odometry noise


@pytest.mark.release
def test_without_the_majority_rule_they_collide() -> None:
    assert "contacts" in failed(judged_run(swap("abcd", ["a", "b"]), 0, make_agent=bold))


@pytest.mark.release
def test_all_robots_resume_after_the_partition() -> None:
    # the partition ends at 12 s; the minority waits 5 s more, so that its state can reach the others
    scenario = swap("abcde", ["a", "b"], until=12.0)
    verdict = judged_run(scenario, 0)
    assert failed(verdict) == []
    walked = verdict.metrics["path_length_m"]
    assert min(walked.values()) > 5.0, walked


@pytest.mark.release
@pytest.mark.parametrize("seed", range(10))
def test_no_random_run_with_a_long_partition_ends_in_a_contact(seed: int) -> None:
    scenario = random_scenario(np.random.default_rng(1000 + seed), SPLIT)
    assert failed(judged_run(scenario, seed)) == []
