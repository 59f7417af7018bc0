"""Random runs in which every robot's `cmd_vel_in` is hostile, with and without the safety filter.

Each robot switches at random between full speed at its nearest neighbour, at the nearest wall and away from the swarm,
abrupt reversals, random numbers, NaN and silence. The radio loses and delays frames. Ground truth decides.

A run lasts 15 s and has 3 to 6 external robots of six vehicle presets, with the radio of safety.py.
"""

from __future__ import annotations

import argparse
import sys

from _support import store
from experiments.hostile_commands import (
    JUDGED,
    Hostile,
    Unfiltered,
    hostile_run,
)
from joblib import Parallel, delayed
from rich.console import Console
from rich.table import Table


def _missed(seed: int, kind: type[Hostile], physics: str) -> set[str]:
    return {each.name for each in hostile_run(seed, kind, physics).expectations if not each.held}


def main() -> int:
    """Print the number of failed runs with and without the filter. The exit status is 1 if one fails with it."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=1000, help="number of runs (1000)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    parser.add_argument("--unfiltered", type=int, default=1000, help="at most this many runs without the filter (1000)")
    parser.add_argument("--physics", default="kinematic", choices=("kinematic", "pybullet", "mujoco"))
    parser.add_argument("--jobs", type=int, default=2, help="number of processes (2)")
    chosen = parser.parse_args()
    table, failed = Table("filter", "runs", "failed", *JUDGED, "first seeds"), {}
    rows = []
    for name, kind, runs in (("on", Hostile, chosen.runs), ("off", Unfiltered, min(chosen.runs, chosen.unfiltered))):
        seeds = range(chosen.first, chosen.first + runs)
        missed = Parallel(chosen.jobs)(delayed(_missed)(seed, kind, chosen.physics) for seed in seeds)
        failed[name] = [seed for seed, names in zip(seeds, missed, strict=True) if names]
        counts = [sum(judged in names for names in missed) for judged in JUDGED]
        table.add_row(name, *map(str, (runs, len(failed[name]), *counts)), ", ".join(map(str, failed[name][:8])))
        rows.append({"Filter": name, "Runs": runs, "Failed": len(failed[name])})
    Console().print(table)
    store(*rows)
    return int(bool(failed["on"]))


if __name__ == "__main__":
    sys.exit(main())
