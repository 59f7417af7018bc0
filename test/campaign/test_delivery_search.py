"""Cancels, failing and slow executors, broken robots and restarts cause no second load and no empty delivery."""

from __future__ import annotations

import pytest
from campaign.deliveries.search import delivery_case
from campaign.runs import run


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", [*range(1, 101), 3258])
def test_loads_are_handled_safely(seed: int) -> None:
    assert not run(delivery_case(seed))
