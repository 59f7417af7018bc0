"""Random scenarios cover the parameter ranges that docs/specification/guarantees.md states."""

from __future__ import annotations

from typing import Literal

import numpy as np
import pytest
from experiments.random_scenario import Hardship, random_scenario

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check


@pytest.fixture(scope="module")
def sample() -> list[Scenario]:
    return [random_scenario(np.random.default_rng(seed)) for seed in range(300)]


@pytest.mark.slow
def test_every_number_of_robots_from_3_to_20_is_drawn(sample: list[Scenario]) -> None:
    assert {len(scenario.robots) for scenario in sample} == set(range(3, 21))


def test_swarms_are_of_one_kind_or_mixed(sample: list[Scenario]) -> None:
    kinds = {frozenset(robot.vehicle for robot in scenario.robots) for scenario in sample}
    assert kinds == {frozenset({"rover"}), frozenset({"multirotor"}), frozenset({"rover", "multirotor"})}


def test_loss_and_delay_approach_but_never_exceed_their_limits(sample: list[Scenario]) -> None:
    hard = Hardship()
    for drawn, most in (([s.radio.loss for s in sample], hard.loss), ([s.radio.delay_s for s in sample], hard.delay)):
        assert 0.9 * most < max(drawn) <= most
    assert (hard.loss, hard.delay) == (0.5, 0.3)
    assert {len(s.radio.partitions) for s in sample} == set(range(hard.outages + 1))


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("walls", ["pass", "block"])
def test_random_scenarios_are_valid(walls: Literal["pass", "block"], sample: list[Scenario]) -> None:
    hard = Hardship(walls=walls, obstacles=12)
    drawn = [random_scenario(np.random.default_rng(seed), hard) for seed in range(40)]
    assert [problem for scenario in [*drawn, *sample[:50]] for problem in check(scenario)] == []
