"""Random deliveries in a small depot, judged by the physical loads.

``python bench/campaigns/deliveries.py [RUNS] [--first SEED]`` runs 100 seeds by default. Three or four rovers serve
three orders at two conveyors and two shelves, with kinematic physics. For 40 s, an operator cancels, redirects and
suspends, most often during an action. Actions take up to 4 s and may fail, a lift may be broken, and a robot may
restart and lose its executor's keys, or its disk. The operator then does what the alarms ask.

A run fails on a second load, an empty delivery, motion during an action, a forgotten load, or a finding of the
campaign's judge, such as a contact. Every fourth seed goes on until all work is done, and counts as a *jam* if that
takes 200 s more; the others end after 16 s.
"""

from __future__ import annotations

import sys

from _seeds import chosen_seeds, search
from _support import store
from campaign.deliveries.search import FINISHED, delivery_case


def main() -> int:
    """Run the seeds, and return 1 if one fails."""
    seeds = chosen_seeds(__doc__, 100)
    failed, jams = search(delivery_case, seeds)
    finished = sum(seed % FINISHED == 0 for seed in seeds)
    row = {"Runs": len(seeds), "Failed": failed, "Run to the end": finished, "Ended in a jam": jams}
    print(row)
    store(row)
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
