"""Whether one informed robot leads 3 to 100 robots to a goal 14 m away, with the defaults of the consensus law.

``python bench/campaigns/large_swarms.py [RUNS] [--first SEED]`` runs 10 seeds of each row, at 20 % packet loss and with
a radio range of 4 m. The robots start on a grid of 2 m. Odd seeds run at 10 Hz, and even ones at 20 Hz. Every fifth
seed runs in PyBullet, and every fourth has rovers in place of drones. A swarm has arrived when all robots report that,
and the ground truth agrees. Its speed is the mean of the centroid until then. Exit status 1 if a run fails.
"""

from __future__ import annotations

import argparse
import math
import statistics

from _support import store
from experiments.large_swarms import Outcome, outcome, world
from joblib import Parallel, delayed

ROWS = ((3, "open"), (12, "open"), (30, "open"), (60, "open"), (100, "open"), (12, "wall"), (12, "slalom"))


def run(count: int, course: str, seed: int) -> Outcome:
    """Run one seed, and print it if it fails."""
    values = world(count, seed, course, "rover" if seed % 4 == 3 else "multirotor", 10 if seed % 2 else 20)
    found = outcome(values, seed, "pybullet" if seed % 5 == 0 else "kinematic")
    if found.broken or math.isinf(found.arrived_s):
        print(f"{count} robots, {course}, seed {seed}: {found}", flush=True)
    return found


def main() -> None:
    """Print the failing seeds, and the counts."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=10, help="number of seeds (10)")
    parser.add_argument("--first", type=int, default=100, help="the first seed (100)")
    chosen = parser.parse_args()
    rows = []
    for count, course in ROWS:
        seeds = range(chosen.first, chosen.first + chosen.runs)
        found = Parallel(n_jobs=-1)(delayed(run)(count, course, seed) for seed in seeds)
        speeds = [100.0 * each.speed for each in found]
        row = {
            "Robots": count,
            "Course": course,
            "Runs": len(found),
            "Arrived connected, without contact": sum(math.isfinite(e.arrived_s) and not e.broken for e in found),
            "Median speed, % of the limit": round(statistics.median(speeds)),
            "Lowest": round(min(speeds)),
        }
        print(row, flush=True)
        rows.append(row)
    store(*rows)
    raise SystemExit(any(row["Arrived connected, without contact"] < row["Runs"] for row in rows))


if __name__ == "__main__":
    main()
