"""Deliveries per minute with 10 to 100 rovers, at 10 % and 30 % packet loss.

All fleets work in one hall of 80 by 50 m with 16 racks, and have more orders than they can serve. The rovers are
kinematic, drive at 1 m/s, tick at 10 Hz and are all in radio range. The rate includes the start, in which nothing ends.
The share of robots with a task, and the log's entries per finished task, are of the second half of the run.

Exit status 1 if a larger fleet does not deliver more, or after a contact or a task that is lost or done twice.
"""

from __future__ import annotations

import argparse
import sys
from itertools import pairwise, product

from _support import store
from experiments.large_fleets import depot, run_shift
from joblib import Parallel, delayed

SIZES = 10, 20, 35, 50, 100
LOSSES = 0.1, 0.3


def main() -> None:
    """Print one line per fleet."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("duration", type=float, nargs="?", default=180.0, help="of each run, s (180)")
    parser.add_argument("--seed", type=int, default=0)
    chosen = parser.parse_args()
    cases = list(product(reversed(SIZES), LOSSES))
    runs = (delayed(run_shift)(depot(*case, chosen.duration, chosen.seed), chosen.seed) for case in cases)
    shifts, rows = dict(zip(cases, Parallel(n_jobs=2)(runs), strict=True)), []
    for robots in SIZES:
        both = [shifts[robots, loss] for loss in LOSSES]
        rows.append(
            {
                "Robots": robots,
                "Tasks per minute": " / ".join(f"{60.0 * each.done / chosen.duration:.0f}" for each in both),
                "With a task": " / ".join(f"{each.busy:.0%}" for each in both),
                "Entries per task": " / ".join(f"{each.entries:.1f}" for each in both),
                "Faults": sum(len(each.problems) for each in both),
            }
        )
        print(rows[-1], *[problem for each in both for problem in each.problems])
    store(*rows)
    rises = all(shifts[few, loss].done < shifts[many, loss].done for few, many in pairwise(SIZES) for loss in LOSSES)
    sys.exit(not rises or any(each.problems for each in shifts.values()))


if __name__ == "__main__":
    main()
