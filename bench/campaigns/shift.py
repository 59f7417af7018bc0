"""A whole shift of the world `pilot`, with faults, and a person who answers the gateway's alarms.

``python bench/campaigns/shift.py [RUNS] [--first SEED] [--duration S]`` simulates two hours by default, which takes
hours. Orders come through the gateway's client at a steady rate, and a battery lasts for half of the shift. In its two
middle quarters the door jams, the walkway is closed, the access points and the server lose their power, so do all
robots, and one robot fails and is taken out. The seed sets their order. A record keeps only finished shifts.

A run fails as one of ``sites.py`` does, on any empty battery, or if the last quarter delivers less than 90 % of what
the first did. It goes on until the last order has ended.
"""

from __future__ import annotations

import sys
from functools import partial

from _seeds import at_least, recorded, recorded_options
from _support import store
from campaign.findings import JAM
from campaign.sites.shift import ORDERS_PER_HOUR, SHIFT_S, SHORTEST_S, shift_case
from campaign.sites.tallies import QUARTERS, tallied
from experiments.records import fingerprint

from swarm_consensus.scenario.reading.find import find_world


def main() -> int:
    """Run the shifts, and return 1 if one fails or remains to be run."""
    parser = recorded_options(__doc__, 1)
    parser.add_argument("--duration", type=at_least(SHORTEST_S), default=SHIFT_S, help=f"simulated seconds ({SHIFT_S})")
    parser.add_argument("--orders", type=at_least(1), default=ORDERS_PER_HOUR, help=f"per hour ({ORDERS_PER_HOUR})")
    chosen = parser.parse_args()
    chosen.jobs = min(chosen.jobs, chosen.runs)
    case_of = partial(shift_case, duration=chosen.duration, per_hour=chosen.orders, tell=partial(print, flush=True))
    seeds, rows = range(chosen.first, chosen.first + chosen.runs), []
    variant = f"{fingerprint([find_world('pilot')])} {chosen.duration} {chosen.orders}"
    for tally in recorded(partial(tallied, case_of), seeds, chosen, variant):
        counts = tally.counts
        row = {"Seed": tally.first, "Simulated seconds": counts.get("simulated"), "Deliveries": counts.get("delivered")}
        row |= {"By quarter": ", ".join(str(counts.get(each)) for each in QUARTERS)}
        row |= {"Full charges": counts.get("charged", 0) / 100, "Jams": sum(JAM in each for each in tally.counted)}
        rows.append(row | {"Failures": len(tally.violations)})
        print(*tally.counted, *tally.violations, rows[-1], sep="\n", flush=True)
    store(*rows)
    return int(len(rows) < len(seeds) or any(row["Failures"] for row in rows))


if __name__ == "__main__":
    sys.exit(main())
