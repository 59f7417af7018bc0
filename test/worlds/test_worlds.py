"""Every shipped world meets its expectations and keeps the assumptions, and a seed determines its trajectories."""

from __future__ import annotations

from pathlib import Path

import pytest
from engines import BULLET, MUJOCO

from swarm_consensus.run.options import Physics
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.refit import with_duration

WORLDS = sorted((Path(__file__).parents[2] / "worlds").glob("*.yaml"))
LEVEL = [path for path in WORLDS if "\nterrain:" not in path.read_text()]  # rigid-body physics has no terrain
START_S = 1.5
BREAKS = {"second_day": {"A12"}}  # assumptions that a world breaks because that is its subject: here, a lost disk
PROMISES = {"links_kept", "contacts", "inside_fence", "one_log", "over_places", "overloaded", "run_dry"}


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("path", WORLDS, ids=lambda path: path.stem)
def test_world_meets_its_expectations(path: Path) -> None:
    verdict = judged_run(load(path), 0)
    assert verdict.expectations
    assert verdict.held, [e for e in verdict.expectations if not e.held]
    assert {each.assumption for each in verdict.breaches} == BREAKS.get(path.stem, set()), verdict.breaches


@pytest.mark.release
@pytest.mark.parametrize("physics", [BULLET])
@pytest.mark.parametrize("path", LEVEL, ids=lambda path: path.stem)
def test_world_meets_its_expectations_with_rigid_body_physics(path: Path, physics: Physics) -> None:
    verdict = judged_run(load(path), 0, physics)
    assert verdict.held, [e for e in verdict.expectations if not e.held]
    assert {each.assumption for each in verdict.breaches} == BREAKS.get(path.stem, set()), verdict.breaches


@pytest.mark.slow
@pytest.mark.parametrize("physics", [BULLET])
@pytest.mark.parametrize("path", LEVEL, ids=lambda path: path.stem)
def test_world_starts_safely_with_rigid_body_physics(path: Path, physics: Physics) -> None:
    verdict = judged_run(with_duration(load(path), START_S), 0, physics)
    judged = [each for each in verdict.expectations if each.name in PROMISES]
    assert len(judged) >= 2
    assert all(each.held for each in judged), judged
    assert not verdict.breaches


@pytest.mark.release
@pytest.mark.parametrize("physics", ["kinematic", BULLET, MUJOCO])
def test_the_same_seed_gives_the_same_bits_and_another_seed_does_not(physics: Physics) -> None:
    scenario = with_duration(load(next(path for path in WORLDS if path.stem == "outage")), 3.0)
    digests = [judged_run(scenario, seed, physics).metrics["trajectory_sha256"] for seed in (1, 1, 2)]
    assert digests[0] == digests[1] != digests[2]
