"""Random runs among obstacles that are not on the map, with faulty scanners and a lossy radio, and with mutants.

Posts of 7.5 cm and boxes stand around three or four robots. A third of them absorb the beams. Scanners have random
fields of view, resolutions, mounts and latencies; they lose beams and scans, fall silent and send malformed scans. In
every second run a hostile program drives at the nearest obstacle. Walls block the radio in every fourth. Ground truth
decides.

A run lasts 15 s, with the radio of safety.py. Scanners see 90 to 360 degrees in steps of 1 to 4 degrees. They lose up
to 5 % of the beams and 30 % of the scans, fall silent for up to 4 s, and send 3 % malformed scans. Of 40 runs, 16 have
a contact if NaN counts as free, and 8 if the last scan stays current.
"""

from __future__ import annotations

import argparse
import sys
from functools import partial

import numpy as np
from _support import store
from experiments.hostile_commands import JUDGED
from experiments.unmapped_obstacles import MUTANTS, Scanned, unmapped_run, unmapped_world
from joblib import Parallel, delayed
from msgspec import structs
from rich.console import Console
from rich.table import Table

from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.sweep import judged_run


def _blind_run(seed: int, physics: str) -> Verdict:
    """Run the seed's world without scanners, so that the roster and the systems do not expect scans either."""
    world = unmapped_world(seed)
    vehicles = {name: structs.replace(vehicle, scanner=None) for name, vehicle in world.vehicles.items()}
    world = structs.replace(world, vehicles=vehicles)
    return judged_run(world, seed, physics, partial(Scanned, world=world, seed=seed))


def _outcome(seed: int, mutant: str, physics: str) -> tuple[set[str], float]:
    verdict = _blind_run(seed, physics) if mutant == "blind" else unmapped_run(seed, mutant, physics)
    return {each.name for each in verdict.expectations if not each.held}, float(
        np.mean([*verdict.metrics["path_length_m"].values()])
    )


def main() -> int:
    """Print the number of failed runs. The exit status is 1 if a run fails, or if a mutant fails in none."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=2000, help="number of runs (2000)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    parser.add_argument("--mutants", type=int, default=50, help="at most this many runs of each mutant (50)")
    parser.add_argument("--physics", default="kinematic", choices=("kinematic", "pybullet", "mujoco"))
    parser.add_argument("--jobs", type=int, default=2, help="number of processes (2)")
    chosen = parser.parse_args()
    table, is_wrong = Table("robot", "runs", "failed", *JUDGED, "m per robot", "first seeds"), False
    rows = []
    for mutant, name in {"": "as shipped", **(MUTANTS if chosen.mutants else {})}.items():
        seeds = range(chosen.first, chosen.first + (min(chosen.runs, chosen.mutants) if mutant else chosen.runs))
        found = Parallel(chosen.jobs)(delayed(_outcome)(seed, mutant, chosen.physics) for seed in seeds)
        failed = [seed for seed, (names, _) in zip(seeds, found, strict=True) if names]
        counts = [sum(judged in names for names, _ in found) for judged in JUDGED]
        travelled = f"{np.mean([length for _, length in found]):.1f}"
        table.add_row(name, *map(str, (len(seeds), len(failed), *counts)), travelled, ", ".join(map(str, failed[:8])))
        is_wrong |= bool(failed) != bool(mutant)
        if scanner := {"": "faulty", "blind": "none"}.get(mutant):
            failures = {"Contact": counts[JUDGED.index("contacts")], "Lost link": counts[JUDGED.index("links_kept")]}
            rows.append({"Scanner": scanner, "Runs": len(seeds)} | failures)
    Console(width=120).print(table)
    store(*rows)
    return int(is_wrong)


if __name__ == "__main__":
    sys.exit(main())
