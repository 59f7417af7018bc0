"""Random runs in which robots start anywhere, shut down, crash, are carried, added and retired, under partitions.

A person changes the fleet just before and during each partition, and keeps to assumption A11 of the specification.
Each robot's program knows where all others truly are, heard or not, and drives at them. Ground truth decides whether
robots touch, and whether two sides of a partition move. Mutants of the membership rules must fail.

A run lasts 36 s, with 3 to 8 kinematic rovers, two partitions and up to 35 % packet loss. A third of the worlds have
parking areas, and a third have scanners.
"""

from __future__ import annotations

import argparse
import sys
from collections import Counter

from _support import store
from experiments.fleet_changes import (
    MUTANTS,
    random_run,
)
from joblib import Parallel, delayed


def first_failure(mutant: str, seeds: range) -> str:
    """Return the first seed that exposes a mutant, and how; '' if there is none."""
    for seed in seeds:
        result = random_run(seed, mutant)
        if result.failed:
            return f"seed {seed}: {'contact' if result.contacts else 'two sides move'}"
    return ""


def main() -> int:
    """Print the failed runs, and the first seed that exposes each mutant. The exit status is 0 if only mutants fail."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=2000, help="number of runs (2000)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    parser.add_argument("--mutants", type=int, default=300, help="at most this many runs of each mutant (300)")
    parser.add_argument("--jobs", type=int, default=2, help="number of processes (2)")
    parser.add_argument("--fsync", type=float, default=0.0, help="seconds per sync of a disk, except for mutants (0)")
    chosen = parser.parse_args()
    seeds, mutants = range(chosen.first, chosen.first + chosen.runs), list(MUTANTS) if chosen.mutants else []
    results = Parallel(chosen.jobs)(delayed(random_run)(seed, "", chosen.fsync) for seed in seeds)
    failed = {seed: result for seed, result in zip(seeds, results, strict=True) if result.failed}
    for seed, result in failed.items():
        print(f"seed {seed}: {result.contacts} contacts; two sides: {result.two_sides or 'no'}")
    print(f"{len(failed)} of {len(results)} runs failed; {sum(each.travelled for each in results):.0f} m travelled")
    print(", ".join(f"{what} {count}" for what, count in sum((each.done for each in results), Counter()).items()))
    touched, split = sum(bool(each.contacts) for each in results), sum(bool(each.two_sides) for each in results)
    store({"Runs": len(results), "Contact": touched, "Two sides move": split})
    tried = range(chosen.first, chosen.first + chosen.mutants)
    found = Parallel(chosen.jobs)(delayed(first_failure)(mutant, tried) for mutant in mutants)
    for mutant, failure in zip(mutants, found, strict=True):
        print(f"{mutant}: {failure or 'NOT FOUND'}")
    return int(bool(failed) or not all(found))


if __name__ == "__main__":
    sys.exit(main())
