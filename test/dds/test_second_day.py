"""Two days of four real nodes and a newcomer in network namespaces. `swarm bench fleet_days` runs the full story."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from dds.days import Days, fleet_of
from dds.lab import LabError


@pytest.fixture
def days(tmp_path: Path) -> Iterator[Days]:
    with ExitStack() as stack:
        try:
            made = stack.enter_context(fleet_of(4, tmp_path))
        except LabError as error:
            pytest.skip(f"no network namespaces here: {error}")
        yield made


@pytest.mark.release
def test_a_fleet_shuts_down_starts_elsewhere_changes_and_keeps_its_log(days: Days) -> None:
    days.first_day()
    days.evening()
    days.night(-20.0)
    days.morning_without("rover_1")
    days.add()
    days.retire("rover_2")
    days.order(190.0, -40.0)
    days.partition(["rover_4"])
    assert days.separation() > days.contact
