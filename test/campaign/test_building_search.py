"""Zones, doors and rectangles keep their rules under faults, and the work gets done afterwards."""

from __future__ import annotations

import pytest
from campaign.buildings.search import building_case
from campaign.runs import run


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", [*range(1, 201), 261, 299, 405, 442, 455, 2216, 2894])
def test_no_rule_is_broken_and_no_jam_remains(seed: int) -> None:
    assert not run(building_case(seed))
