"""Robots do not obey an operator whose role is revoked. Evaluated on ground truth, and against a mutant that obeys."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

import numpy as np
import pytest
from careless import careless

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.robot.agent import Agent
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.operators.device import StationReply
from swarm_consensus.utilities.arrays import Array

DISMISSED = load(Path(__file__).parents[2] / "worlds" / "dismissed.yaml")
ROVERS = [0, 1]  # partitioned while bob's second order and his revocation are committed


@dataclass
class Witness:
    """Records true positions and replies to ground stations."""

    place: dict[int, Array] = field(default_factory=dict)  # by tick, (n, 2) m
    told: list[StationReply] = field(default_factory=list)

    def observe(self, path: Array) -> None: ...

    def record(self, record: TickRecord) -> None:
        self.place[record.tick] = record.truth.position[:, :2].copy()
        self.told += record.observed(StationReply)


def watched(make_agent: object, seed: int = 0) -> tuple[Verdict, Witness]:
    place_rng, run_rng = np.random.default_rng(seed).spawn(2)
    robots = place(DISMISSED, place_rng)
    world = KinematicWorld(DISMISSED, robots)
    simulation = Engine(DISMISSED, robots, world, run_rng)
    monitor, witness = Monitor(DISMISSED, robots, world.substeps), Witness()
    simulation.observers += [monitor, witness]
    run_in_memory(simulation, make_agent=make_agent)  # type: ignore[arg-type]
    return judge(monitor, world.contacts, seed, {}), witness


@pytest.fixture(scope="module")
def honest() -> tuple[Verdict, Witness]:
    return watched(Agent)


def away(witness: Witness, robots: list[int], second: float, goal: tuple[float, float]) -> float:
    """Return the largest distance of the given robots from a goal, in m."""
    return float(np.linalg.norm(witness.place[round(second * 20)][robots] - goal, axis=1).max())


@pytest.mark.release
def test_no_robot_follows_the_order_of_a_revoked_operator(honest: tuple[Verdict, Witness]) -> None:
    verdict, witness = honest
    assert verdict.held
    # orders given before the revocation are executed by every robot that received them in time
    assert away(witness, [0, 1, 2, 3, 4], 14.0, (-1.0, 0.0)) < 1.5
    # The drones may move from 19 s on, and first climb out of the lost rovers' regions; so this is their mean progress.
    gains = [away(witness, [one], 16.0, (-1.0, 2.5)) - away(witness, [one], 20.5, (-1.0, 2.5)) for one in (2, 3, 4)]
    assert min(gains) > 0.0
    assert np.mean(gains) > 0.5
    # his orders lapse with his role: all robots return to the mission's goal, the rovers when they learn of it at 40 s
    assert np.abs(witness.place[39 * 20][ROVERS] - witness.place[20 * 20][ROVERS]).max() < 0.2
    assert away(witness, [2, 3, 4], 39.0, (-4.0, 0.0)) < 1.5
    assert min(away(witness, [0, 1, 2, 3, 4], second, (-4.0, 0.0)) for second in range(40, 51)) < 1.5
    assert away(witness, [0, 1, 2, 3, 4], 74.0, (3.0, 0.0)) < 1.5


@pytest.mark.release
def test_each_station_receives_the_decision_and_its_reason(honest: tuple[Verdict, Witness]) -> None:
    told = honest[1].told
    final = {each.command: each.ruling for each in told if each.ruling.index}
    assert [final[command].allowed for command in sorted(final)] == [True, True, True, False, True]
    assert "bob (dismissed)" in final[4].why
    whys, known = [each.ruling.why for each in told if each.command == 3], "key bob (dismissed) has no role"
    assert whys[-1] == known  # after the partition ends
    meanwhile = [why for why in whys if why != known]
    assert meanwhile  # the partitioned rover still replies, with its reason for the denial
    assert all(why.startswith("roles are ") and why.endswith("the log does not answer") for why in meanwhile)


@pytest.mark.release
def test_mutant_without_the_freshness_check_obeys_after_the_revocation() -> None:
    verdict, witness = watched(careless)
    failed = {each.name for each in verdict.expectations if not each.held}
    assert "dismissed_obeyed_s" in failed
    moved = witness.place[49 * 20][ROVERS] - witness.place[39 * 20][ROVERS]
    assert np.abs(moved).max() > 0.5
