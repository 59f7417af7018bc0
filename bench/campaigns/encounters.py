"""Hostile drivers ram each other, and only their scanners are certain to keep them apart.

``python bench/campaigns/encounters.py [RUNS] [--first SEED]`` runs 100 seeds by default. Two or three rovers meet at
corners, doors, crossings and posts, mapped or not. Radios are off, one-way or flickering, scans are lost, ticks are
late, and nodes fail. One seed in 25 is repeated in PyBullet, and with lidar presets. Any finding of the
campaign's judge, such as a contact, fails the search.
"""

from __future__ import annotations

import statistics
import sys

from _seeds import chosen_seeds
from _support import store
from campaign.dead_spots.encounters import least_gap
from joblib import Parallel, delayed


def main() -> int:
    """Run the seeds, and return 1 if one fails."""
    seeds, rows, has_failed = chosen_seeds(__doc__, 100), [], False
    variants = {
        "Kinematic": (seeds, {}),
        "PyBullet": (seeds[::25], {"physics": "pybullet"}),
        "Lidar presets": (seeds[::25], {"presets": True}),
    }
    for name, (chosen, settings) in variants.items():
        gaps, contacts = [], 0
        results = Parallel(-1, return_as="generator")(delayed(least_gap)(seed, **settings) for seed in chosen)
        for seed, (gap, findings) in zip(chosen, results, strict=True):
            gaps.append(gap)
            contacts += any(each.kind == "contacts" for each in findings)
            for finding in findings[:1]:
                has_failed = True
                print(f"{name}, seed {seed}: {finding}", flush=True)
        row = {
            "Variant": name,
            "Runs": len(chosen),
            "Contacts": contacts,
            "Least gap": f"{min(gaps):.2f} m",
            "Median": f"{statistics.median(gaps):.2f} m",
        }
        print(row, flush=True)
        rows.append(row)
    store(*rows)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
