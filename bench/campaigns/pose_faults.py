"""Frozen poses, flipped headings, swapped bodies and bodies at the origin, in the two worlds of examples/lab.

``python bench/campaigns/pose_faults.py [RUNS] [--first SEED] [--physics ENGINE]`` runs 200 seeds by default.

Each run has one fault, which begins at a random time of the first 16 s. Half of the faults never end; the others last
0.1 to 6 s. The Crazyflies start in the air, and in a second form on the ground with simulated autopilots, in a
room that is 1.4 times as wide and with faults in the first 26 s.

The robots get poses with 0.5 mm of noise, and the velocity that the node ``mocap`` derives from them. The autopilots
keep a true estimate. A run fails on any contact, or if a body leaves the geofence. The travel is the farthest that the
robot comes from the place where its fault began.
"""

from __future__ import annotations

import argparse
import sys
from itertools import product

from _seeds import at_least
from _support import store
from experiments.pose_faults import KINDS, WORLDS, fault_of, run
from joblib import Parallel, delayed


def main() -> None:
    """Exit status 1 if a run fails."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=at_least(12), default=200, help="number of runs (200)")
    parser.add_argument("--first", type=at_least(0), default=0, help="seed of the first run (0)")
    parser.add_argument("--physics", default="kinematic", help="engine (kinematic)")
    parser.add_argument("--jobs", type=at_least(1), default=2, help="processes (2)")
    chosen = parser.parse_args()
    faults = {seed: fault_of(seed) for seed in range(chosen.first, chosen.first + chosen.runs)}
    found = Parallel(chosen.jobs)(delayed(run)(fault, seed, chosen.physics) for seed, fault in faults.items())
    outcomes = dict(zip(faults, found, strict=True))
    failed = [seed for seed, each in outcomes.items() if each.contacts or each.has_left_fence]
    for seed in failed:
        print(f"seed {seed}: {faults[seed]}: {outcomes[seed]}")
    rows = []
    for world, kind in product(WORLDS, KINDS):
        seeds = [seed for seed, fault in faults.items() if (fault.world, fault.kind) == (world, kind)]
        travel = max(outcomes[seed].travel for seed in seeds if faults[seed].is_gross)
        counts = {"Runs": len(seeds), "Failed": len(set(seeds) & set(failed))}
        rows.append({"World": world, "Fault": kind, **counts, "Longest travel": f"{travel:.2f} m"})
        print(rows[-1])
    store(*rows)
    sys.exit(bool(failed))


if __name__ == "__main__":
    main()
