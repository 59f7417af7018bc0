"""Missed pictures, battery changes, lost drones and terrain cause no contact, no false ending and no field landing."""

from __future__ import annotations

import pytest
from campaign.findings import failures
from campaign.runs import run
from campaign.surveys.search import survey_case, windy_case

REPAIRED = (57, 102, 220, 257, 269, 417, 523, 1160)  # each has shown a fault of its own


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", [*range(30), *REPAIRED])
def test_surveys_come_home_with_their_pictures(seed: int) -> None:
    assert not failures(run(survey_case(seed)))


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", [*range(5), 5000, 5001, 5005])
def test_drones_land_with_their_reserve_in_wind_and_with_aged_batteries(seed: int) -> None:
    assert not failures(run(windy_case(seed)))
