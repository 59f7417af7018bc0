"""Contacts while radios fail in one direction: mute and deaf robots, and one-way outages between pairs and groups.

``python bench/campaigns/one_way.py [RUNS] [--first SEED]`` runs 200 seeds by default. Each has 3 to 7 robots of one or
two vehicles. Robots come in pairs: one drives to a place that the other crosses a little later, and the radio of the
first usually fails as it sets out. Further outages start and end at random, overlap, and may come with a crash.

The table also counts the runs in which a lost robot moved (A4), and shows the mean distance travelled, since a swarm
that never moves touches nothing. Exit status 1 if a run has a contact, or if the mean is below `LEAST_TRAVEL`.

The check of A4 also counts a lost robot that moves within the growing region that the others keep clear of.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from pathlib import Path

from _support import store
from experiments import one_way
from experiments.campaign import carried_on, options
from experiments.one_way import (
    FLEETS,
    LEAST_TRAVEL,
    fleet_of,
    random_run,
    travel,
)
from experiments.records import Tally, fingerprint, read
from joblib import delayed
from rich.console import Console
from rich.table import Table

import swarm_consensus

TOGETHER = 10  # seeds per recorded batch


def tallied(code: str, first: int, last: int) -> Tally:
    """Run the seeds in [first, last), and count by fleet."""
    began, counts, violations = time.process_time(), Counter[str](), []
    for seed in range(first, last):
        verdict, fleet = random_run(seed), fleet_of(seed)
        counts[f"{fleet} runs"] += 1
        counts[f"{fleet} contacts"] += not verdict.held
        counts[f"{fleet} A4"] += any(breach.assumption == "A4" for breach in verdict.breaches)
        counts[f"{fleet} mm"] += round(1000 * travel(verdict))
        if not verdict.held:
            violations.append(f"seed {seed} ({fleet}): {verdict.expectations[0].detail}")
    return Tally(code, first, last, time.process_time() - began, dict(counts), violations)


def main() -> None:
    """Run the remaining batches and print one row per fleet."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=200, help="number of runs (200)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    options(parser)
    chosen = parser.parse_args()
    code = fingerprint(
        [Path(__file__), Path(one_way.__file__), *sorted(Path(swarm_consensus.__file__).parent.rglob("*.py"))]
    )
    end = chosen.first + chosen.runs
    asked = [(first, min(first + TOGETHER, end)) for first in range(chosen.first, end, TOGETHER)]
    known = {(each.first, each.last): each for each in read(chosen.record, Tally) if each.code == code}
    tallies = [known[each] for each in asked if each in known]
    tallies += carried_on((delayed(tallied)(code, *each) for each in asked if each not in known), chosen)
    counts = sum((Counter(each.counts) for each in tallies), Counter[str]())
    for column in ("runs", "contacts", "A4", "mm"):
        counts[f"all {column}"] = sum(counts[f"{fleet} {column}"] for fleet in FLEETS)
    table = Table("fleet", "runs", "with contact", "break A4", "mean travel, m", title=f"seeds from {chosen.first} on")
    for fleet in (*FLEETS, "all"):
        if runs := counts[f"{fleet} runs"]:
            found = [str(counts[f"{fleet} {column}"]) for column in ("runs", "contacts", "A4")]
            table.add_row(fleet, *found, f"{counts[f'{fleet} mm'] / runs / 1000:.1f}")
    console, runs = Console(highlight=False, markup=False), max(counts["all runs"], 1)
    console.print(table, f"{sum(each.seconds for each in tallies) / runs:.2f} CPU s per run")
    for line in [line for each in sorted(tallies, key=lambda each: each.first) for line in each.violations][:20]:
        console.print(line)
    store({"Runs": counts["all runs"], "Contact": counts["all contacts"], "Flagged for A4": counts["all A4"]})
    sys.exit(counts["all contacts"] > 0 or counts["all mm"] < 1000 * LEAST_TRAVEL * runs)


if __name__ == "__main__":
    main()
