"""Generated and altered data on every way into a simulated robot.

``python bench/campaigns/inputs.py [SEEDS] [--first SEED]`` runs each search with 20 seeds by default, and 100 cases per
seed. JSON with extreme numbers, surrogates, control characters and depth goes through the gateway, the log, a restart
and every query, and through each text topic. A task's data must return unchanged or be refused. Signed orders, log
entries and stored files are altered so that most still parse. No robot may meet an exception, even one that it
survives. Otherwise the exit status is 1.
"""

from __future__ import annotations

import argparse
import sys
import traceback
from collections import Counter
from collections.abc import Callable

import _support  # noqa: F401
from experiments.altered_records import altered_entries, altered_files, altered_orders
from experiments.awkward_inputs import through_gateway, through_topics
from joblib import Parallel, delayed

CASES = 100
SEARCHES = (through_gateway, through_topics, altered_orders, altered_entries, altered_files)


def outcomes_of(search: Callable[[int, int], Counter[str]], seed: int) -> Counter[str]:
    try:
        return search(seed, CASES)
    except Exception:  # any exception is a finding
        print(f"{search.__name__} fails with seed {seed}:\n{traceback.format_exc()}", flush=True)
        return Counter(["FAILED"])


def main() -> int:
    """Return 1 if a search has found a fault."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", type=int, nargs="?", default=20, help="number of seeds (20)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    chosen = parser.parse_args()
    seeds, failures = range(chosen.first, chosen.first + chosen.seeds), 0
    for search in SEARCHES:
        total = sum(Parallel(n_jobs=2)(delayed(outcomes_of)(search, seed) for seed in seeds), Counter[str]())
        print(f"{search.__name__}: {dict(sorted(total.items()))}", flush=True)
        failures += total["FAILED"]
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
