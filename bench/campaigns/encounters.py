"""Hostile drivers ram each other, and only their scanners are certain to keep them apart.

``python bench/campaigns/encounters.py [RUNS] [--first SEED]`` runs 100 seeds by default. Two or three rovers meet at
corners, doors, crossings and posts, mapped or not. Radios are off, one-way or flickering, scans are lost, ticks are
late, and nodes fail. One seed in 25 is repeated in PyBullet, and with lidar presets. Any contact fails the search.
"""

from __future__ import annotations

import statistics
import sys

from _seeds import chosen_seeds
from _support import store
from campaign.dead_spots.encounters import least_gap
from joblib import Parallel, delayed


def main() -> int:
    """Run the seeds, and return 1 if there is a contact."""
    seeds, rows = chosen_seeds(__doc__, 100), []
    variants = {
        "Kinematic": (seeds, {}),
        "PyBullet": (seeds[::25], {"physics": "pybullet"}),
        "Lidar presets": (seeds[::25], {"presets": True}),
    }
    for name, (chosen, settings) in variants.items():
        gaps, failed = [], 0
        results = Parallel(-1, return_as="generator")(delayed(least_gap)(seed, **settings) for seed in chosen)
        for seed, (gap, contacts) in zip(chosen, results, strict=True):
            gaps.append(gap)
            failed += bool(contacts)
            for contact in contacts[:1]:
                print(f"{name}, seed {seed}: {contact}", flush=True)
        row = {
            "Variant": name,
            "Runs": len(chosen),
            "Contacts": failed,
            "Least gap": f"{min(gaps):.2f} m",
            "Median": f"{statistics.median(gaps):.2f} m",
        }
        print(row, flush=True)
        rows.append(row)
    store(*rows)
    return int(any(row["Contacts"] for row in rows))


if __name__ == "__main__":
    sys.exit(main())
