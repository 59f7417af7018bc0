"""Random surveys with a camera, judged by the pictures that were really taken.

``python bench/campaigns/surveys.py [RUNS] [--first SEED]`` runs 30 seeds by default. Two to four drones with simulated
autopilots fly a field or a corridor at 4 to 12 m/s, half of the time over terrain. Cameras fail for a while, batteries
run low, and one computer may fail for good. A crew unplugs each drone that lands with a low battery, and arms it again.

A run fails on a contact or a ground hit, on a working drone that lands away from its pad, on a gap that no lost drone
explains, and on a survey that is done without a named gap although less than 99 % has the requested overlap. One that
has not ended after 600 s counts as a *jam*.
"""

from __future__ import annotations

import argparse
import sys

from _support import store
from campaign.judge import JAM
from campaign.surveys.search import run
from joblib import Parallel, delayed


def main() -> int:
    """Run the seeds, and return 1 if one fails."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", type=int, nargs="?", default=30, help="number of runs (30)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    chosen, failed, jams = parser.parse_args(), 0, 0
    seeds = range(chosen.first, chosen.first + chosen.runs)
    for seed, findings in zip(seeds, Parallel(-1, return_as="generator")(map(delayed(run), seeds)), strict=True):
        for finding in findings[:1]:
            failed, jams = failed + (finding.kind != JAM), jams + (finding.kind == JAM)
            print(f"seed {seed}: {finding}", flush=True)
    row = {"Runs": len(seeds), "Failed": failed, "Ended in a jam": jams}
    print(row)
    store(row)
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
