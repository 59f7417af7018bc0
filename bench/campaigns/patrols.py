"""How long the points of a loop wait for a patrol, before and after one robot leaves.

`patrols.py N` runs N seeds for each number of robots and each way of leaving.

Rovers start in a row on a loop of 30 m with a point every 3 m, at 10 % loss. After 2.5 laps, one crashes or leaves to
charge. A point waits while no robot is within 0.6 m, by ground truth; points within 2 m of a crashed robot are left
out. The unit is the lap time at full speed, divided by the number of robots that patrol. The first 1.5 laps do not
count. The point just ahead of a robot that leaves waits about two such units, once.
"""

from __future__ import annotations

import sys

import numpy as np
from _support import store
from experiments.arguments import number
from experiments.patrols import patrol
from rich.console import Console
from rich.table import Table

TARGET = 1.25  # lap times over the number of robots


def main() -> None:
    """Print the worst seed of each case; fail if a settled patrol misses the target."""
    seeds, held = number(__doc__, "seeds", 3), True
    ratios = []
    table = Table("robots", "one leaves by", "spread", "closing the gap", "afterwards")
    for count in (3, 4, 6):
        for leaves in ("crash", "charging"):
            spread, leaving, after = np.max([patrol(count, leaves, seed) for seed in range(seeds)], axis=0)
            table.add_row(str(count), leaves, f"{spread:.2f}", f"{leaving:.2f}", f"{after:.2f}")
            ratios.append((spread, leaving, after))
            held = held and max(spread, after) <= TARGET
    Console().print(table)
    ranges = [f"{each.min():.2f} to {each.max():.2f}" for each in np.transpose(ratios)]
    store(dict(zip(("Settled", "After one leaves", "1.5 laps later"), ranges, strict=True)))
    sys.exit(not held)


if __name__ == "__main__":
    main()
