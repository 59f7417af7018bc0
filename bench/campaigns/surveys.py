"""Random surveys with a camera, judged by the pictures that were really taken.

``python bench/campaigns/surveys.py [RUNS] [--first SEED]`` runs 30 seeds by default. Two to four drones with simulated
autopilots fly a field or a corridor at 4 to 12 m/s, half of the time over terrain. Cameras fail for a while, batteries
run low, one radio may fail for up to 30 s, and one computer for good. A crew unplugs each drone that lands with a low
battery, and arms it again.

A run fails on a finding of the campaign's judge, such as a contact or a ground hit, on a tracking error beyond its
bound, on a working drone that lands away from its pad, on a gap that no silent drone explains, and if over 1 % of the
area is in no named gap and lacks the requested overlap. A drone whose pad a lost or displaced one closes must land at
the near edge of the closed space.

A run counts as a *jam* if it has not ended after 600 s, or if a drone without a territory lands because an outage and
then battery changes have kept it from a majority for ``land_after_s``.
"""

from __future__ import annotations

import sys

from _seeds import chosen_seeds, search
from _support import store
from campaign.surveys.search import survey_case


def main() -> int:
    """Run the seeds, and return 1 if one fails."""
    seeds = chosen_seeds(__doc__, 30)
    failed, jams = search(survey_case, seeds)
    row = {"Runs": len(seeds), "Failed": failed, "Ended in a jam": jams}
    print(row)
    store(row)
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
