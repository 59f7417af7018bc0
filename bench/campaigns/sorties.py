"""Random sorties from power-on to landing, with faults in any phase, judged by the ground truth.

``python bench/campaigns/sorties.py 1000`` flies the seeds 0 to 999; ``--mutant NAME`` flies them with one of `MUTANTS`,
and ``--seed N --log`` prints one flight. Each flight has 2 to 4 drones behind the MAVLink driver and a simulated
ArduPilot or PX4, gets random orders, and ends with `disarm`. Three things are judged:

- ``unordered``: motors start without an `arm` of their own.
- ``contact``: two drones touch, or one hits the ground.
- ``airborne``: a drone has not landed and stopped its motors `DEADLINE_S` after the `disarm`.

A contact is counted apart, as ``excused``, if it lies outside the assumptions of the guarantees: a pilot or a
failsafe has control of one drone, and what it touches cannot give way. Exit status 1 if anything else fails.

Random sorties rarely place a failsafe landing above another drone; test/worlds/test_landings.py covers that case.
"""

from __future__ import annotations

import argparse
import sys
from collections import Counter

import yaml
from _support import store
from experiments.sorties import (
    MUTANTS,
    _plain,
    draw,
    fly,
    judge,
)
from joblib import Parallel, delayed


def main() -> None:
    """Run the benchmark and print its results."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("count", type=int, nargs="?", default=100, help="flights (100)")
    parser.add_argument("--seed", type=int, default=0, help="first seed (0)")
    parser.add_argument("--mutant", choices=MUTANTS, default="")
    parser.add_argument("--jobs", type=int, default=2, help="processes (2)")
    parser.add_argument("--log", action="store_true", help="print the world and each change of state")
    chosen = parser.parse_args()
    seeds = range(chosen.seed, chosen.seed + chosen.count)
    if chosen.log:
        world, orders = draw(chosen.seed)
        print(yaml.safe_dump(_plain(world), default_flow_style=None, width=120), *orders, sep="\n")
        print(fly(world, orders, chosen.seed, chosen.mutant, log=True).finish())
        return
    results = Parallel(n_jobs=chosen.jobs, return_as="generator")(delayed(judge)(each, chosen.mutant) for each in seeds)
    counts: Counter[str] = Counter()
    for seed, (failures, starts) in zip(seeds, results, strict=True):
        counts.update([*failures, *["starts"] * starts])
        if failures:
            print(f"seed {seed}: {', '.join(sorted(failures))}", flush=True)
    kinds = ("starts", "unordered", "contact", "airborne", "excused")
    print(f"{len(seeds)} flights: " + ", ".join(f"{counts[kind]} {kind}" for kind in kinds))
    failed = {"Start without an order": counts["unordered"], "Not landed": counts["airborne"]}
    contacts = {"Contact": counts["contact"], "Contact outside the assumptions": counts["excused"]}
    store({"Sorties": len(seeds)} | failed | contacts)
    sys.exit(any(counts[kind] for kind in kinds[1:4]))


if __name__ == "__main__":
    main()
