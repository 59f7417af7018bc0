"""Random floors with zones, doors and rectangular robots, judged by ground truth.

``python bench/campaigns/buildings.py [RUNS] [--first SEED]`` runs 100 seeds by default. Three or four rovers deliver or
follow routes between two halls, through doors, airlocks, one-way lanes and passages for one, with kinematic physics.
For 30 s, robots restart, radios fail, doors jam, an operator closes a zone, and a joystick drives a robot at one.

A run fails on a finding of the campaign's judge: a contact with a robot, wall or door, a zone over its capacity or
speed, 1 m against a lane without a joystick, or a delivery that is not done 480 s after the faults have ended. It
counts as a *jam* if a robot has not reached the end of its route by then.
"""

from __future__ import annotations

import sys

from _seeds import chosen_seeds, search
from _support import store
from campaign.buildings.search import building_case


def main() -> int:
    """Run the seeds, and return 1 if one fails or jams."""
    seeds = chosen_seeds(__doc__, 100)
    failed, jams = search(building_case, seeds)
    row = {"Runs": len(seeds), "Failed": failed, "Ended in a jam": jams}
    print(row)
    store(row)
    return int(failed + jams > 0)


if __name__ == "__main__":
    sys.exit(main())
