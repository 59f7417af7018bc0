"""Rovers whose scanners keep them apart touch nothing, and do each task once."""

import pytest
from campaign.dead_spots.encounters import least_gap
from campaign.dead_spots.errands import errand_case
from campaign.runs import run


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize("seed", range(100))
def test_hostile_drivers_cause_no_contact(seed):
    assert not least_gap(seed)[1]


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", range(40))
def test_each_task_is_done_once(seed):
    assert not run(errand_case(seed))
