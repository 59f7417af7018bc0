"""Deliveries through dead spots, judged by the physical loads.

``python bench/campaigns/errands.py [RUNS] [--first SEED]`` runs 100 seeds by default. Two or three rovers with scanners
deliver in a hall of which the radio covers half, while one restarts, or is mute or deaf. A run fails on a finding of
the campaign's judge, such as a contact or a task that is not done after 300 s, and if a load is taken twice or not
delivered. It counts as a *jam* if the work remains because a robot is out of radio range.
"""

from __future__ import annotations

import sys

from _seeds import chosen_seeds, search
from _support import store
from campaign.dead_spots.errands import errand_case


def main() -> int:
    """Run the seeds, and return 1 if one fails or jams."""
    seeds = chosen_seeds(__doc__, 100)
    failed, jams = search(errand_case, seeds)
    row = {"Runs": len(seeds), "Failed": failed, "Ended in a jam": jams}
    print(row)
    store(row)
    return int(failed + jams > 0)


if __name__ == "__main__":
    sys.exit(main())
