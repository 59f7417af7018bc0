"""What the speed limit among people costs on an empty site, and whether it holds for people who hide at teammates.

``python bench/campaigns/people.py [ATTACKS] [--seeds N]`` first compares the mean true speed of a fleet with and
without the section ``people``. In each attack, a person then keeps behind or beside a teammate, and walks at a robot at
full speed. In every second attack, that robot's node also fails. The mutant takes teammates and their shadows to be
free of people.

Exit status 1 if a person touches a robot above the contact speed, or could have if the robot's node had failed.

Jackals shuttle across a hall for 40 s. The hall is open, or has two shelves and two doors of 1.6 m, all on the map. The
command timeout is 0.5 s unless stated.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from pathlib import Path

from _support import store
from experiments import people as scenes
from experiments.campaign import carried_on, options
from experiments.people import (
    TOUCH,
    Fleet,
    attack,
    mean_speed,
)
from experiments.records import Tally, fingerprint, read
from joblib import delayed
from rich.console import Console
from rich.table import Table

import swarm_consensus as sc

TOGETHER = 5  # attacks per job


FLEETS = (
    Fleet("open", 5, "360"),
    Fleet("open", 10, "360"),
    Fleet("open", 5, "rplidar_a1"),
    Fleet("open", 5, "270"),
    Fleet("shelves", 1, "270"),
    Fleet("shelves", 1, "270", 0.1),
    Fleet("shelves", 5, "270"),
    Fleet("shelves", 5, "360"),
)


def tallied(code: str, first: int, last: int) -> Tally:
    """Run the attacks with the seeds in [first, last); if both are negative, fleet ``~first`` with seed ``~last``."""
    began, counts, violations = time.process_time(), Counter[str](), []
    if first < 0:
        for people in (False, True):
            counts[f"{~first} {people}"] = round(1000 * mean_speed(FLEETS[~first], ~last, people))
    for seed in range(max(first, 0), last):
        for name in ("shield", "mutant"):
            found = attack(seed, name == "mutant")
            counts[f"{name} was fast"] += found.top > 0.6
            counts[f"{name} contacts"] += found.contact >= 0.0
            counts[f"{name} fast contacts"] += found.contact > TOUCH
            counts[f"{name} too near"] += found.slack < 0.0
            if name == "shield" and (found.contact > TOUCH or found.slack < 0.0):
                violations.append(f"seed {seed}: {found}")
    return Tally(code, first, last, time.process_time() - began, dict(counts), violations)


def main() -> int:
    """Run the remaining jobs, and print both tables."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("attacks", nargs="?", type=int, default=100, help="number of attacks (100)")
    parser.add_argument("--seeds", type=int, default=3, help="runs of each fleet (3)")
    options(parser)
    chosen = parser.parse_args()
    code = fingerprint([Path(__file__), Path(scenes.__file__), *sorted(Path(sc.__file__).parent.rglob("*.py"))])
    asked = [(first, min(first + TOGETHER, chosen.attacks)) for first in range(0, chosen.attacks, TOGETHER)]
    asked += [(~fleet, ~seed) for seed in range(chosen.seeds) for fleet in range(len(FLEETS))]
    known = {(each.first, each.last): each for each in read(chosen.record, Tally) if each.code == code}
    tallies = [known[each] for each in asked if each in known]
    tallies += carried_on((delayed(tallied)(code, *each) for each in asked if each not in known), chosen)
    counts, runs = sum((Counter(each.counts) for each in tallies), Counter[str]()), Counter(~t.first for t in tallies)
    speeds = Table(*Fleet._fields, "without, m/s", "with people, m/s", "share")
    rows = []
    for row, fleet in enumerate(FLEETS):
        if runs[row]:
            free, limited = (counts[f"{row} {people}"] / runs[row] / 1000 for people in (False, True))
            speeds.add_row(*map(str, fleet), f"{free:.2f}", f"{limited:.2f}", f"{limited / free:.0%}")
            site, robots, scanner, timeout = fleet
            setting = {"Site": site, "Robots": robots, "Scanner": scanner, "Timeout, s": timeout}
            rows.append(setting | {"Without, m/s": f"{free:.2f}", "Share kept, %": f"{100 * limited / free:.0f}"})
    store(*rows)
    columns = ("was fast", "contacts", "fast contacts", "too near")
    attacks = Table("", *columns, title=f"{sum(each.last - each.first for each in tallies if each.first >= 0)} attacks")
    for name in ("shield", "mutant"):
        attacks.add_row(name, *[str(counts[f"{name} {column}"]) for column in columns])
    violations = [line for each in tallies for line in each.violations]
    Console(highlight=False, markup=False).print(speeds, attacks, *violations[:20], sep="\n")
    return int(bool(violations))


if __name__ == "__main__":
    sys.exit(main())
