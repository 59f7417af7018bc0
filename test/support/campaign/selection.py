"""Selects the features of a seed: one row of a covering array, and some more at random.

Every pair of compatible features is in some row, so any `ROWS` consecutive seeds contain all pairs. The features in
`LARGE` are in no row, and only seeds from `ROWS` on draw them.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache
from itertools import combinations, cycle, islice
from random import Random

from campaign.features import FEATURES, INCOMPATIBLE, LARGE, MISSIONS

ROWS = 48
_SHARE = 0.04  # of the features outside its row that a seed gets
PAIRED = [name for name in FEATURES if name not in LARGE]


def with_needs(names: Iterable[str]) -> frozenset[str]:
    """Return the features with all that they need."""
    return frozenset(each for name in names for each in (name, *with_needs(FEATURES[name].needs)))


def are_compatible(names: frozenset[str]) -> bool:
    return not any(first in names and second in names for first, second in INCOMPATIBLE)


def compatible_pairs() -> list[tuple[str, str]]:
    return [pair for pair in combinations(PAIRED, 2) if are_compatible(with_needs(pair))]


@cache
def covering_array() -> list[frozenset[str]]:
    """Put each pair into the row whose squared size grows least, which keeps the rows small and even."""
    missions = cycle([*MISSIONS, "tasks", "tasks"])  # tasks are the main job
    rows = [with_needs([mission]) for mission in islice(missions, ROWS)]
    for pair in compatible_pairs():
        needed = with_needs(pair)
        by_growth = sorted(range(ROWS), key=lambda index: len(rows[index] | needed) ** 2 - len(rows[index]) ** 2)
        best = next((index for index in by_growth if are_compatible(rows[index] | needed)), None)
        assert best is not None, f"no row has room for {pair}; increase ROWS"
        rows[best] |= needed
    return rows


def features_of_seed(seed: int) -> frozenset[str]:
    chosen = covering_array()[seed % ROWS]
    for name in PAIRED if seed < ROWS else FEATURES:
        more = chosen | with_needs([name])
        if Random(f"{seed} {name}").random() < _SHARE and are_compatible(more):
            chosen = more
    return chosen
