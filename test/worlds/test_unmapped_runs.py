"""A sample of the random runs of bench/campaigns/unmapped_obstacles.py, and its mutants."""

import pytest
from experiments import unmapped_obstacles

pytestmark = pytest.mark.release


@pytest.mark.parametrize("seed", range(6))
def test_faulty_scanners_cause_no_contact_and_lose_no_link(seed):
    assert unmapped_obstacles.unmapped_run(seed).held


@pytest.mark.parametrize("mutant", unmapped_obstacles.MUTANTS)
def test_a_mutant_touches_an_obstacle(mutant):
    verdicts = (
        unmapped_obstacles.unmapped_run(seed, mutant) for seed in range(5, 60, 2)
    )  # those with a hostile program
    assert any(each.name == "contacts" and not each.held for verdict in verdicts for each in verdict.expectations)
