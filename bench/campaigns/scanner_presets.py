"""Each scanner preset in seeded rooms with unmapped boxes and posts, with scans as its driver publishes them.

In each world the robot drives to a goal twice: starting forwards, and starting with its back to the goal. In a third
run, velocity commands drive it at the obstacles, forwards and then in reverse. Ground truth decides.

Each of the eight presets gets 100 rooms.
"""

from __future__ import annotations

import argparse
import json
import sys
from pathlib import Path

import numpy as np
from _support import store
from experiments.scanner_presets import preset_run
from joblib import Parallel, delayed
from rich.console import Console
from rich.table import Table

from swarm_consensus.robot.presets import SCANNERS

MODES = ("forwards", "reverse", "commands")


def main() -> int:
    """Print one row per preset. The exit status is 1 after a contact, or if fewer than 95 % arrive."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("worlds", nargs="?", type=int, default=100, help="number of worlds per preset (100)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    parser.add_argument("--like", nargs="+", choices=SCANNERS, default=list(SCANNERS), help="presets (all)")
    parser.add_argument("--results", type=Path, help="append each run to this file, and skip the runs in it")
    parser.add_argument("--jobs", type=int, default=1, help="number of processes (1)")
    chosen = parser.parse_args()
    stored = chosen.results.read_text().splitlines() if chosen.results and chosen.results.exists() else []
    runs = {(run["like"], run["seed"], run["mode"]): run for run in map(json.loads, stored)}
    seeds = range(chosen.first, chosen.first + chosen.worlds)
    missing = [
        key for seed in seeds for like in chosen.like for mode in MODES if (key := (like, seed, mode)) not in runs
    ]
    found = Parallel(chosen.jobs, return_as="generator")(delayed(preset_run)(*key) for key in missing)
    for key, run in zip(missing, found, strict=True):
        runs[key] = run
        if chosen.results:
            with chosen.results.open("a") as file:
                print(json.dumps(run), file=file)
    table = Table("preset", "worlds", "contacts", "least gap, m", "arrived forwards", "in reverse", "failed seeds")
    is_wrong, contacts, late = False, 0, []
    for like in chosen.like:
        own = [runs[like, seed, mode] for seed in seeds for mode in MODES]
        gaps = np.array([run["gap"] for run in own])
        arrived = [sum(run["arrived"] is not None for run in own if run["mode"] == mode) for mode in MODES[:2]]
        failed = {run["seed"] for run in own if run["gap"] <= 0.0 or not (run["arrived"] or run["mode"] == "commands")}
        cells = (len(seeds), np.count_nonzero(gaps <= 0.0), f"{gaps.min():.3f}", *arrived, sorted(failed)[:8])
        table.add_row(like, *map(str, cells))
        contacts += int(np.count_nonzero(gaps <= 0.0))
        late += [like] * (2 * len(seeds) - sum(arrived))
        is_wrong |= gaps.min() <= 0.0 or min(arrived) < 0.95 * len(seeds)
    Console(width=120).print(table)
    each_mode = len(chosen.like) * len(seeds)
    arrivals = {"With a goal": 2 * each_mode, "Not arrived": len(late), "Their presets": ", ".join(sorted(set(late)))}
    store({"Runs": len(MODES) * each_mode, "Contacts": contacts} | arrivals)
    return int(is_wrong)


if __name__ == "__main__":
    sys.exit(main())
