"""Robots that leave radio range, under crashes, restarts, one-way loss, lost grants and slow disks.

``python bench/campaigns/territories.py [RUNS] [--first SEED] [--mutant NAME]`` runs 200 seeds by default. Exit status 1
if a run has a contact, two robots hold the same space, or a body crosses the border of a territory.

A run has 2 to 5 rovers and drones of four presets for 24 s in an open square, without walls, autopilots or a log.
Robots drive straight at random places. In two runs of three they claim, narrow and release territories at random,
without regard for the others. Up to 30 % of the packets are lost, and half of the runs have slow disks. A territory
counts from when its holder has stored the grant, also while that robot is off.

Of the first 30 seeds, the mutant that frees a territory on a timeout fails 3, the one that skips the grant fails 1, and
the one that ignores other claims and robots fails 20.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from pathlib import Path

from _support import store
from experiments import excursions
from experiments.campaign import carried_on, options
from experiments.records import Tally, fingerprint, read
from joblib import delayed

import swarm_consensus

TOGETHER = 10  # seeds per recorded batch


def tallied(code: str, mutant: str, first: int, last: int) -> Tally:
    """Run the seeds in [first, last)."""
    began, counts, violations = time.process_time(), Counter[str](), []
    for seed in range(first, last):
        result = excursions.random_run(seed, mutant)
        counts += result.counts + Counter(runs=1)
        violations += [f"seed {seed}: {'; '.join(result.problems)}"] if result.problems else []
    return Tally(code, first, last, time.process_time() - began, dict(counts), violations)


def main() -> None:
    """Run the remaining batches, and print the counts and the runs that failed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=200, help="number of runs (200)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    parser.add_argument("--mutant", choices=excursions.MUTANTS, default="", help="remove one mechanism")
    options(parser)
    chosen = parser.parse_args()
    sources = sorted(Path(swarm_consensus.__file__).parent.rglob("*.py"))
    code, end = fingerprint([Path(excursions.__file__), *sources]) + chosen.mutant, chosen.first + chosen.runs
    asked = [(first, min(first + TOGETHER, end)) for first in range(chosen.first, end, TOGETHER)]
    known = {(each.first, each.last): each for each in read(chosen.record, Tally) if each.code == code}
    tallies = [known[each] for each in asked if each in known]
    tallies += carried_on((delayed(tallied)(code, chosen.mutant, *each) for each in asked if each not in known), chosen)
    counts = sum((Counter(each.counts) for each in tallies), Counter[str]())
    violations = [line for each in sorted(tallies, key=lambda each: each.first) for line in each.violations]
    print(f"{counts['runs']} runs, {len(violations)} failed; {sum(each.seconds for each in tallies):.0f} CPU s")
    print(f"{counts['territories']} territories held, {counts['released']} released")
    print(f"{counts['ticks without a quorum']} ticks of holders without a quorum")
    print(*violations[:20], sep="\n")
    store({"Runs": counts["runs"], "Contact or overlap": len(violations)})
    sys.exit(bool(violations))


if __name__ == "__main__":
    main()
