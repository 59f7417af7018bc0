"""The campaign's worlds contain every pair of compatible features."""

from __future__ import annotations

from functools import cache
from itertools import combinations

import pytest
from campaign.cases import Case, case_of, drawn
from campaign.draft import UnsuitableDrawError
from campaign.features import FEATURES, INCOMPATIBLE
from campaign.selection import ROWS, compatible_pairs, features_of_seed, with_needs

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario

PLAIN = {
    "file_version": 1,
    "name": "plain",
    "bounds_m": [[-4, -4], [4, 4]],
    "radio": {"range_m": 20},
    "robots": [{"name": "r0", "vehicle": "rover", "position_m": [0, 0]}],
    "mission": {"behaviour": "wait"},
    "duration_s": 10,
}
REFUSALS = (
    "with claims it must be pass",
    "a fixed (set of voters|number|roster)",
    "one log",
    "cannot wait in a door",
    "leaves the scan plane",
    "need no territories",
    "robots keep no links",
    "pedestrians need level ground",
)
# These keys change no robot's behaviour, or the reader converts them into other keys.
NOT_DRAWN = {"description", "floor_plan", "origin", "map", "included_map"}


@cache
def first_cases() -> list[Case]:
    return [case_of(seed) for seed in range(ROWS + 1)]


def missing_pairs(worlds: list[frozenset[str]]) -> list[tuple[str, str]]:
    return [pair for pair in compatible_pairs() if not any(features.issuperset(pair) for features in worlds)]


@pytest.mark.slow
def test_each_pair_of_compatible_features_is_in_a_world_that_ci_runs_also_with_the_next_seeds() -> None:
    worlds = [case.features for case in first_cases()]
    assert not missing_pairs(worlds[:-1])
    assert not missing_pairs(worlds[1:])
    assert missing_pairs(worlds[: ROWS // 2])


@pytest.mark.slow
def test_each_section_of_a_world_file_is_drawn() -> None:
    drawn_keys = {key for case in first_cases() for key in case.world}
    assert set(Scenario.__struct_encode_fields__) - drawn_keys == NOT_DRAWN


@pytest.mark.slow
def test_any_consecutive_seeds_select_all_pairs() -> None:
    assert not missing_pairs([features_of_seed(seed) for seed in range(1001, 1001 + ROWS)])


def test_no_feature_counts_in_a_world_that_lacks_it() -> None:
    assert not Case(PLAIN).features


def test_only_declared_reasons_exclude_a_pair() -> None:
    assert all(set(pair) <= FEATURES.keys() for pair in INCOMPATIBLE)
    for pair in set(combinations(FEATURES, 2)) - set(compatible_pairs()):
        assert any(with_needs(pair).issuperset(each) for each in INCOMPATIBLE)


@pytest.mark.slow
@pytest.mark.parametrize("pair", [pair for pair, reason in INCOMPATIBLE.items() if reason.startswith("refused")])
def test_product_refuses_the_pairs_that_are_excluded_for_that_reason(pair: tuple[str, str]) -> None:
    for attempt in range(10):
        try:
            case = drawn(0, attempt, with_needs(pair if "tasks" in pair else [*pair, "patrol"]))
        except UnsuitableDrawError:
            continue
        with pytest.raises(InputError, match="|".join(REFUSALS)):
            _ = case.scenario
        return
    pytest.fail("no attempt has drawn a world")


@pytest.mark.slow
def test_seed_determines_the_world() -> None:
    assert case_of(0) == case_of(0) != case_of(ROWS)
