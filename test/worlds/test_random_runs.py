"""A sample of `swarm bench safety`: no lost link and no contact on any radio, whereas baselines fail."""

from __future__ import annotations

import pytest
from experiments.random_scenario import Hardship
from experiments.safety import JUDGED, failures, random_run


@pytest.mark.release
@pytest.mark.parametrize("seed", range(20))
def test_no_random_run_violates_a_guarantee(seed: int) -> None:
    verdict = random_run(seed)
    assert [e.name for e in verdict.expectations] == list(JUDGED)
    assert verdict.held, [e for e in verdict.expectations if not e.held]


@pytest.mark.release
def test_classic_barrier_constraints_collide_in_a_run_that_ours_holds() -> None:
    outages = Hardship(robots=(6, 9), outages=9, obstacles=0)
    assert failures([random_run(31, "plain", outages)], "contacts")
    assert random_run(31, "ours", outages).held


@pytest.mark.release
def test_unbounded_potential_collides_at_20_hz() -> None:
    """The potential of M. Ji and M. Egerstedt, with the robots' speed limits applied."""
    assert failures([random_run(18, "tense")], "contacts")


@pytest.mark.release
def test_without_the_safety_filter_robots_collide_and_links_break() -> None:
    verdicts = [random_run(seed, "deaf") for seed in (0, 9)]
    assert failures(verdicts, "contacts")
    assert failures(verdicts, "links_kept")
