"""Five explorers on random floors, with frame loss, while the robot that plans and one other fail.

A run fails by a contact, by a maintained link that the radio does not carry, or if the team stays below 95 % of the
floor and no robot says why. A failed robot can split the team or block a door; the others then stop and say so.
"""

from __future__ import annotations

import argparse
import sys

from _support import store
from experiments.exploring import MOST, RADIOS, Outcome, explored, kind_of
from joblib import Parallel, delayed


def row(kind: str, runs: list[Outcome]) -> dict[str, object]:
    return {
        "Radio": kind,
        "Floors": len(runs),
        "95 % seen": sum(each.share >= MOST for each in runs),
        "Stopped, and said why": sum(each.share < MOST and not each.problems for each in runs),
        "Failed": sum(bool(each.problems) for each in runs),
    }


def main() -> None:
    """Run the seeds, and print each outcome."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("count", nargs="?", type=int, default=10, help="number of floors (10)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    parser.add_argument("--jobs", type=int, default=2, help="processes (2)")
    options = parser.parse_args()
    seeds, runs = range(options.first, options.first + options.count), []
    for outcome in Parallel(options.jobs, return_as="generator_unordered")(map(delayed(explored), seeds)):
        print(kind_of(outcome.seed), outcome, flush=True)
        runs.append(outcome)
    store(*(row(kind, [each for each in runs if kind_of(each.seed) == kind]) for kind in RADIOS))
    sys.exit(any(each.problems for each in runs))


if __name__ == "__main__":
    main()
