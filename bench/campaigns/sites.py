"""Random small sites with everything at once, and a person who answers the gateway's alarms.

``python bench/campaigns/sites.py [RUNS] [--first SEED] [--record FILE]`` runs 300 seeds by default. Three or four discs
or rectangles deliver between two rooms, through a door and an aisle, and share one or two chargers. Two seeds in seven
have lidars and dead spots. On each site the door jams, the aisle is closed, the power is cut, and a robot fails and is
taken out. A run ends when its orders are done and each robot has worked since the faults.

A run fails on a trap, a livelock, an empty battery while a dock could be reached, a lost or doubled order, a stop that
the gateway does not report, or a finding of the campaign's judge, such as a contact. A robot that stands for 45 s
without a fault and then goes on, or an order that fails, counts as a *jam*. ``--trace SEED`` shows one run's course.

With ``--updates``, most seeds update a small hall among old folders, replaced disks, parked robots and a geofence that
was ordered before, while hostile drivers steer. A run fails on a contact, on a version that nobody has asked for, if a
robot leaves that geofence, or if two replicas of the log differ.

Every 25th of those seeds, and each with ``--whole`` or ``--nav2``, updates one of the whole sites instead. One to three
updates move stations, and change zones, docks and keep-out areas. In a stage of each, the leader, another robot or all
lose their power or their radio. A run then also fails if a zone is broken, or if the robots and the gateway do not end
on the last version.

With ``--nav2``, a stand-in for Nav2 drives and docks the robots of either kind of run. It aborts goals and restarts.
"""

from __future__ import annotations

import sys
from collections import Counter
from functools import partial

from _seeds import at_least, recorded, recorded_options
from _support import store
from campaign.findings import CUT_OFF, JAM, failures
from campaign.nav2 import nav2_case
from campaign.runs import run
from campaign.sites.floors import site_case
from campaign.sites.tallies import tallied
from campaign.sites.updates import hall_or_site_case, update_case

COUNTED = {"Failed": "failed", "With a jam": JAM, "Empty with no way to a dock": CUT_OFF, "Deliveries": "delivered"}
_SHOWN = 10  # runs between two lines of progress


def main() -> int:
    """Run the seeds, and return 1 if one fails or remains to be run."""
    parser = recorded_options(__doc__, 300)
    parser.add_argument("--trace", type=at_least(0), metavar="SEED", help="print what the robots of this seed do")
    parser.add_argument("--updates", action="store_true", help="update each site, with faults in mid-update")
    parser.add_argument("--whole", action="store_true", help="with --updates: only whole sites, and no small halls")
    parser.add_argument("--nav2", action="store_true", help="let a stand-in for Nav2 drive the robots")
    chosen = parser.parse_args()
    case_of, variant = (hall_or_site_case, " updates") if chosen.updates else (site_case, "")
    if chosen.updates and (chosen.whole or chosen.nav2):
        case_of, variant = update_case, " whole updates"
    if chosen.nav2:
        case_of, variant = partial(nav2_case, case_of), f"{variant} nav2"
    if chosen.trace is not None:
        findings = run(case_of(chosen.trace, print))
        print(*findings, sep="\n")
        return int(bool(failures(findings)))
    seeds, counts, runs, seconds = range(chosen.first, chosen.first + chosen.runs), Counter[str](), 0, 0.0
    for runs, tally in enumerate(recorded(partial(tallied, case_of), seeds, chosen, variant), 1):
        counts.update(tally.counts)
        seconds += tally.seconds
        progress = [f"{runs} of {len(seeds)} runs, {seconds / runs:.0f} s each"] * (runs % _SHOWN == 0)
        for line in (*tally.violations, *tally.counted, *progress):
            print(line, flush=True)
    row = {"Runs": runs} | {heading: counts[name] for heading, name in COUNTED.items()}
    print(row | ({"Updates": counts["updates"]} if chosen.updates else {}))
    if not variant:
        store(row)
    return int(counts["failed"] > 0 or runs < len(seeds))


if __name__ == "__main__":
    sys.exit(main())
