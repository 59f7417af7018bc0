"""The worlds of the pairwise campaign with ``separation: scanner``, less the features that it refuses."""

from __future__ import annotations

from campaign.cases import Case, drawn, first_valid
from campaign.selection import features_of_seed, with_needs

_REFUSED = {"drones", "apart", "redundant_links"}


def _drawn(seed: int, attempt: int, features: frozenset[str]) -> Case:
    case = drawn(seed, attempt, features)
    case.world["control"]["separation"] = "scanner"
    case.world["expect"].pop("one_side_moves", None)
    return case


def scanning_case(seed: int) -> Case:
    kept = [name for name in features_of_seed(seed) if not with_needs([name]) & _REFUSED]
    return first_valid(seed, with_needs([*kept, "scanners", "no_links"]), _drawn)
