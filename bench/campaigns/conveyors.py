"""How exactly a rectangular rover docks 4 cm from a conveyor.

``python bench/campaigns/conveyors.py [APPROACHES]``. The rover measures 0.89 by 0.58 m, has two lidars of 270 degrees,
and states a position error of 3 cm. Its odometry has the default noise; in the last row it also drifts by up to that
bound. The approaches begin at random poses, in PyBullet. The figures are the ground truth at the action.
"""

from __future__ import annotations

import argparse
import sys

from _support import store
from experiments.conveyors import WAYS, conveyor_world, handed_over
from joblib import Parallel, delayed


def row_of(way: str, seeds: range, drifts: bool) -> dict[str, object]:
    worlds = [(conveyor_world(way, seed, drifts=drifts), seed) for seed in seeds]
    runs = Parallel(-1)(delayed(handed_over)(world, seed, "pybullet") for world, seed in worlds)
    gaps = [100.0 * handover.gap for handover, _ in runs]
    return {
        "Way": way + ", with drift" * drifts,
        "Approaches": len(runs),
        "Left without a contact": sum(has_left for _, has_left in runs),
        "Gap, cm": f"{min(gaps):.1f} to {max(gaps):.1f}",
        "Worst angle": f"{max(handover.angle for handover, _ in runs):.1f}°",
    }


def main() -> int:
    """Return 1 if a rover has not docked and left, or has touched the conveyor."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("approaches", type=int, nargs="?", default=12, help="number of approaches without drift (12)")
    count = parser.parse_args().approaches
    if count < len(WAYS):
        parser.error(f"approaches is {count}, must be at least {len(WAYS)}")
    rows = [row_of(way, range(index, count, len(WAYS)), False) for index, way in enumerate(WAYS)]
    rows.append(row_of(WAYS[0], range(0, count, len(WAYS)), True))
    print(*rows, sep="\n")
    store(*rows)
    return int(any(row["Left without a contact"] != row["Approaches"] for row in rows))


if __name__ == "__main__":
    sys.exit(main())
