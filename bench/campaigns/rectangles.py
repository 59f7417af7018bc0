"""Whether a rover of 0.89 by 0.58 m with a lidar passes an opening of 0.90 m, in PyBullet.

``python bench/campaigns/rectangles.py 100`` makes that many approaches to a door, and a tenth as many in each other
layout. The wall has any direction, and is on the map in every second run. The rover starts up to 2.5 m beside the
opening, with any heading. Its position drifts by up to 3 cm, and has a noise of 1 cm besides. It passes if it reaches
its goal within 90 s. The gap is the least between its true footprint and a wall. The target is 99 % at the door, and no
contact anywhere.
"""

from __future__ import annotations

import argparse
import math
import statistics
import sys

from _support import store
from experiments.rectangles import LAYOUTS, NarrowSite, driven


def main() -> int:
    """Run the approaches, and return 1 if the target is missed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("count", type=int, nargs="?", default=10, help="number of approaches to the door (10)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first approach (0)")
    chosen, rows, is_missed = parser.parse_args(), [], False
    for layout in LAYOUTS:
        seeds = range(chosen.first, chosen.first + max(chosen.count // (1 if layout == "door" else 10), 1))
        runs = [driven(NarrowSite(layout, seed, known=seed % 2 == 0).world(), seed, "pybullet") for seed in seeds]
        failed = [seed for seed, run in zip(seeds, runs, strict=True) if run.time == math.inf or run.contacts]
        contacts = sum(run.contacts for run in runs)
        rows.append(
            {
                "Layout": layout,
                "Runs": len(runs),
                "Passed": len(runs) - len(failed),
                "Contacts": contacts,
                "Least gap, cm": round(100.0 * min(run.gap for run in runs)),
                "Median time, s": f"{statistics.median(run.time for run in runs):.0f}",
            }
        )
        print("; ".join(f"{key}: {value}" for key, value in rows[-1].items()), f"(failed seeds: {failed})", flush=True)
        is_missed |= bool(contacts) or (layout == "door" and len(failed) > 0.01 * len(runs))
    store(*rows)
    return int(is_missed)


if __name__ == "__main__":
    sys.exit(main())
