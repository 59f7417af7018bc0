"""Two days of `swarm bench week`, with five robots."""

from __future__ import annotations

import pytest
from experiments import week


@pytest.mark.release
def test_a_fleet_that_shrinks_and_is_replaced_works_on_both_days() -> None:
    assert week.live(days=2, seed=0, robots=5).problems == []
