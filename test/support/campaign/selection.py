"""Selects the features of a seed: one row of a covering array, and some more at random.

Every pair of compatible features is in some row, so any `ROWS` consecutive seeds contain all pairs.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache
from itertools import combinations
from random import Random

from campaign.features import FEATURES, INCOMPATIBLE, MISSIONS

_MISSIONS = [*MISSIONS] * 4 + ["tasks"] * 2  # of the rows; tasks are the main job
ROWS = len(_MISSIONS)
_RESTARTS = 20
_SHARE = 0.04  # of the features outside its row that a seed gets
_SMALL_FLEET = 4  # robots; the worlds of smaller fleets cost about as much


@cache
def _with_own_needs(name: str) -> frozenset[str]:
    return with_needs(FEATURES[name].needs) | {name}


def with_needs(names: Iterable[str]) -> frozenset[str]:
    """Return the features with all that they need."""
    return frozenset().union(*map(_with_own_needs, names))


def are_compatible(names: frozenset[str]) -> bool:
    return not any(first in names and second in names for first, second in INCOMPATIBLE)


def compatible_pairs() -> list[tuple[str, str]]:
    return [pair for pair in combinations(FEATURES, 2) if are_compatible(with_needs(pair))]


@cache
def _fleet_size(names: frozenset[str]) -> int:
    return max(_SMALL_FLEET, *[FEATURES[name].robots for name in names])


def _cost(names: frozenset[str]) -> int:
    return sum(FEATURES[name].cost for name in names)


def _growth(row: frozenset[str], more: frozenset[str]) -> tuple[int, int, int]:
    """Return what it costs to add features to a row: first in robots, then in CPU time, then in crowding.

    Large fleets are slow, so they get few rows and few features. Costly features gather in few rows.
    """
    before = _fleet_size(row)
    after = max(before, _fleet_size(more))
    crowding = (after * len(row | more)) ** 2 - (before * len(row)) ** 2
    return after - before, after * _cost(more - row), crowding


def _difficulty(names: frozenset[str]) -> tuple[int, bool, int, int]:
    """Few rows have a large fleet, or any one mission. Among those, features that exclude others have least choice."""
    exclusions = sum(not names.isdisjoint(pair) for pair in INCOMPATIBLE)
    return _fleet_size(names), not names.isdisjoint(MISSIONS), exclusions, _cost(names)


def _add(rows: list[frozenset[str]], needed: frozenset[str]) -> bool:
    """Put some features into the row where they cost least, and return whether any row has room for them."""
    if any(needed <= row for row in rows):
        return True
    for index in sorted(range(ROWS), key=lambda index: _growth(rows[index], needed)):
        if are_compatible(rows[index] | needed):
            rows[index] |= needed
            return True
    return False


@cache
def covering_array() -> list[frozenset[str]]:
    """Add the pairs in the order of their difficulty. If one finds no room, begin again with it."""
    pairs = sorted(map(with_needs, compatible_pairs()), key=_difficulty, reverse=True)
    for _ in range(_RESTARTS):
        rows = [with_needs([mission]) for mission in _MISSIONS]
        left_out = next((pair for pair in pairs if not _add(rows, pair)), None)
        if left_out is None:
            return rows
        pairs.insert(0, left_out)
    raise AssertionError(f"no row has room for {', '.join(sorted(left_out))}; add one to _MISSIONS")


def features_of_seed(seed: int) -> frozenset[str]:
    chosen = covering_array()[seed % ROWS]
    size = _fleet_size(chosen)
    for name in FEATURES:
        more = chosen | with_needs([name])
        if Random(f"{seed} {name}").random() < _SHARE and are_compatible(more) and _fleet_size(more) == size:
            chosen = more
    return chosen
