"""Random deliveries in a small depot, judged by the physical loads.

``python bench/campaigns/deliveries.py [RUNS] [--first SEED]`` runs 100 seeds by default. Three or four rovers serve
three orders at two conveyors and two shelves, with kinematic physics. For 40 s, an operator cancels, redirects and
suspends, most often during an action. Actions take up to 4 s and may fail, a lift may be broken, and a robot may
restart and lose its executor's keys, or its disk. The operator then does what the alarms ask.

A run fails on a second load, an empty delivery, motion during an action, a forgotten load or a contact. Every fourth
seed goes on until all work is done, and counts as a *jam* if that takes 200 s more; the others end after 15 s.
"""

from __future__ import annotations

import argparse
import sys

from _support import store
from campaign.deliveries.search import FINISHED, run
from campaign.judge import JAM
from joblib import Parallel, delayed


def main() -> int:
    """Run the seeds, and return 1 if one fails."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", type=int, nargs="?", default=100, help="number of runs (100)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    chosen, failed, jams = parser.parse_args(), 0, 0
    seeds = range(chosen.first, chosen.first + chosen.runs)
    for seed, findings in zip(seeds, Parallel(-1, return_as="generator")(map(delayed(run), seeds)), strict=True):
        for finding in findings[:1]:
            failed, jams = failed + (finding.kind != JAM), jams + (finding.kind == JAM)
            print(f"seed {seed}: {finding}", flush=True)
    finished = sum(seed % FINISHED == 0 for seed in seeds)
    row = {"Runs": len(seeds), "Failed": failed, "Run to the end": finished, "Ended in a jam": jams}
    print(row)
    store(row)
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
