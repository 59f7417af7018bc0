"""A sample of the random worlds of bench/campaigns/behaviours.py."""

from __future__ import annotations

import pytest
from experiments.behaviour_worlds import KINDS, drawn, failed

from swarm_consensus.errors import SwarmError


# the shipped world `office` covers that kind, and the next test covers `formation`
@pytest.mark.release
@pytest.mark.parametrize("kind", [kind for kind in KINDS if kind not in ("office", "formation")])
def test_no_random_world_violates_a_guarantee(kind: str) -> None:
    assert failed(kind, 0) == ()


@pytest.mark.release
def test_robot_that_follows_a_link_through_a_wall_goes_around_the_wall() -> None:
    """Regression: one of nine robots was stuck in a concave corner, with the robot to follow behind the wall."""
    assert failed("formation", 3) == ()


@pytest.mark.slow
def test_seed_and_kind_determine_the_world() -> None:
    assert drawn("gather", 3) == drawn("gather", 3) != drawn("gather", 4)


def test_invalid_scenario_counts_as_rejected_and_not_as_failed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(KINDS, "gather", lambda rng: {"file_version": 1})
    assert failed("gather", 0) is None
    with pytest.raises(SwarmError):
        drawn("gather", 0)
