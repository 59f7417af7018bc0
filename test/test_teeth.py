"""Smoke tests: short runs keep the safety guarantees, and robots collide without the safety filter."""

from __future__ import annotations

from pathlib import Path

import pytest
from experiments.safety import KINDS, failures

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.refit import with_duration

WORLDS = Path(__file__).parents[1] / "worlds"
PROMISES = {"links_kept", "contacts", "inside_fence", "one_log", "over_places", "connected"}


@pytest.mark.slow
@pytest.mark.parametrize("name", ["swap", "corridor", "outage", "docks", "jobs", "formation"])
def test_world_keeps_its_guarantees_in_the_first_seconds(name: str) -> None:
    verdict = judged_run(with_duration(load(WORLDS / f"{name}.yaml"), 4.0), 0)
    judged = [each for each in verdict.expectations if each.name in PROMISES]
    assert len(judged) >= 2
    assert all(each.held for each in judged), judged
    assert min(verdict.metrics["path_length_m"].values()) > 0.1


@pytest.mark.parametrize("kind", ["ours", "deaf"])
def test_robots_that_meet_head_on_collide_only_without_the_safety_filter(kind: str) -> None:
    verdict = judged_run(with_duration(load(WORLDS / "swap.yaml"), 6.0), 0, make_agent=KINDS[kind])
    assert bool(failures([verdict], "contacts")) == (kind == "deaf")
