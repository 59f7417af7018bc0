"""Random surveys with a camera, judged by the pictures that were really taken.

``python bench/campaigns/surveys.py [RUNS] [--first SEED] [--record FILE]`` runs 30 seeds by default. Two to four
drones with simulated autopilots fly a field or a corridor at 4 to 12 m/s, half of the time over terrain. Cameras fail
for a while, batteries run low, one radio may fail for up to 30 s, and one computer for good. A crew unplugs each drone
that lands with a low battery, and arms it again.

A run fails on a finding of the campaign's judge, such as a contact or a ground hit, on a tracking error beyond its
bound, on a working drone that lands away from its pad, on a gap that no silent drone explains, and if over 1 % of the
area is in no named gap and lacks the requested overlap. A drone whose pad a displaced one closes, or one that is lost
by its computer or its radio, must land at the near edge of the closed space.

A run counts as a *jam* if it has not ended after 600 s, or if a drone without a territory lands because an outage or a
crash, and then battery changes, have kept it from a majority for ``land_after_s``.

With ``--wind``, the pads are up to 300 m from the field. A wind of up to 7 m/s slows the drones down, and their aged
batteries are partly used. A run then also fails if a drone lands below its reserve, and may last for 1,200 s.
"""

from __future__ import annotations

import sys
from collections import Counter
from functools import partial

from _seeds import recorded, recorded_options
from _support import store
from campaign.surveys.search import survey_case, windy_case
from campaign.surveys.tallies import tallied


def main() -> int:
    """Run the seeds, and return 1 if one fails or remains to be run."""
    parser = recorded_options(__doc__, 30)
    parser.add_argument("--wind", action="store_true", help="fly far from the pads, in wind and with aged batteries")
    chosen = parser.parse_args()
    case_of, variant = (windy_case, " wind") if chosen.wind else (survey_case, "")
    seeds, counts = range(chosen.first, chosen.first + chosen.runs), Counter[str]()
    for tally in recorded(partial(tallied, case_of), seeds, chosen, variant):
        counts.update(tally.counts | {"runs": 1})
        for line in (*tally.violations, *tally.counted):
            print(line, flush=True)
    row = {"Runs": counts["runs"], "Failed": counts["failed"], "Ended in a jam": counts["jammed"]}
    print(row)
    if not chosen.wind:
        store(row)
    elif returns := counts["returns"]:
        print(f"{returns} returns for a battery ended {counts['unused'] / returns:.1f} points above the reserve")
        print(f"{counts['early']} of them ended over 10 points above it")
    return int(counts["failed"] > 0 or counts["runs"] < len(seeds))


if __name__ == "__main__":
    sys.exit(main())
