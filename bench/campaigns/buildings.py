"""Random floors with zones, doors and rectangular robots, judged by ground truth.

``python bench/campaigns/buildings.py [RUNS] [--first SEED]`` runs 100 seeds by default. Three or four rovers deliver or
follow routes between two halls, through doors, airlocks, one-way lanes and passages for one, with kinematic physics.
For 30 s, robots restart, radios fail, doors jam, an operator closes a zone, and a joystick drives a robot at one.

A run fails on a contact with a robot, wall or door, a zone over its capacity or speed, or 1 m against a lane without a
joystick. It counts as a *jam* if work remains 480 s after the faults have ended.
"""

from __future__ import annotations

import sys

from _seeds import chosen_seeds, search
from _support import store
from campaign.buildings.search import run


def main() -> int:
    """Run the seeds, and return 1 if one fails or jams."""
    seeds = chosen_seeds(__doc__, 100)
    failed, jams = search(run, seeds)
    row = {"Runs": len(seeds), "Failed": failed, "Ended in a jam": jams}
    print(row)
    store(row)
    return int(failed + jams > 0)


if __name__ == "__main__":
    sys.exit(main())
