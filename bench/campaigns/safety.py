"""Safety in random connected starts, checked on the ground truth at every integrator step and compared with baselines.

``python bench/campaigns/safety.py [RUNS [WIDE [DEADLY [LATE [MISLED]]]]]`` sets the number of in-memory runs per
family:

- RUNS (1,000): the scenarios that `Hardship` describes.
- WIDE (200): up to 50 robots, a worse radio, outages of up to 50 robots, and radio-blocking walls in every second run.
- DEADLY (200): up to four rovers crash, and some restart.
- LATE (200): fewer than half of the robots join late or never.
- MISLED (200): localisation drifts, jumps, lags and drops out.

Each baseline gets a tenth of the runs, at most `TAUGHT`. Exit status 1 if our controller fails a run. ``make campaign``
runs 1,000 and 10,000, which takes hours. Runs listed in a record file are skipped while trajectories are unchanged.
``--first`` selects a part of a campaign.

A run of the first family lasts 15 s with kinematic physics. It has 3 to 20 rovers or multirotors, up to 5 obstacles, up
to 50 % packet loss, 0.3 s of latency and 0.1 s of jitter, and outages of up to 2 s for up to 4 robots. No robot fails,
and no outage reaches ``lost_after_s``.

The baselines are ``plain`` (control barrier functions on the last received positions), ``tense`` (links maintained by a
potential; Ji and Egerstedt, 2007) and ``deaf`` (no filter). In their first 10 seeds, ``plain`` loses a link once and
``tense`` never. That sample is too small to rank the controllers.
"""

from __future__ import annotations

import argparse
import dataclasses
import sys
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from _support import store
from experiments import baselines
from experiments.campaign import carried_on, options
from experiments.random_scenario import Hardship
from experiments.records import Judged, fingerprint, named, read
from experiments.safety import JUDGED, KINDS, deadly_run, late_run, random_run
from joblib import delayed
from rich.console import Console
from rich.table import Table

from swarm_consensus.evaluation.verdict import Verdict

TOGETHER = 10  # seeds per recorded batch
TAUGHT = 100  # runs per baseline; enough to show that these scenarios detect faults
EXAMPLES = (1, 12, 20011, 20014)  # wide seeds that fingerprint the motion; some include yield requests
HEADINGS = {
    "contacts": "Contact",
    "connected": "Disconnected",
    "links_kept": "Lost link",
    "inside_fence": "Geofence violation",
}
WIDE = Hardship(robots=(3, 50), loss=0.6, delay=0.5, outages=50)
MISLED = Hardship(tracking=0.6, duration=25.0)


def wide_run(seed: int, kind: str = "ours") -> Verdict:
    """Run a `WIDE` scenario. Walls block the radio for odd seeds."""
    return random_run(seed, kind, dataclasses.replace(WIDE, walls="block" if seed % 2 else "pass"))


def misled_run(seed: int, kind: str = "ours") -> Verdict:
    """Run a scenario with localisation errors."""
    return random_run(seed, kind, MISLED)


SETS: dict[str, Callable[[int, str], Verdict]] = {
    "random": random_run,
    "wide": wide_run,
    "deadly": deadly_run,
    "late": late_run,
    "misled": misled_run,
}


def movement() -> str:
    """Return a fingerprint of the robots' motion: their path lengths in a few runs, to a millimetre.

    A code change that preserves it does not invalidate the results of a campaign that took days.
    """
    ways = [wide_run(seed).metrics["path_length_m"] for seed in EXAMPLES]
    return named(repr(ways).encode())


def judged(code: str, drawn: str, robots: str, first: int, last: int) -> Judged:
    """Run the seeds in [first, last) of one scenario family."""
    began = time.perf_counter()
    failed = {}
    for seed in range(first, last):
        missed = tuple(each.name for each in SETS[drawn](seed, robots).expectations if not each.held)
        if missed:
            failed[seed] = missed
    return Judged(code, drawn, robots, first, last, time.perf_counter() - began, failed)


def table(drawn: str, runs: list[Judged], first: int) -> Table:
    """Return a table with one row per controller."""
    title = f"{drawn} runs, seeds from {first} on"
    shown = Table("robots", "runs", *(f"{name} failed" for name in JUDGED), "first seeds", title=title)
    for kind in KINDS:
        mine = [run for run in runs if (run.set, run.robots) == (drawn, kind)]
        failed = {seed: names for run in mine for seed, names in run.failed.items()}
        counts = [str(sum(name in names for names in failed.values())) for name in JUDGED]
        if drawn in ("deadly", "late"):  # connectivity is not guaranteed in these families
            counts[JUDGED.index("connected")] = "-"
        total = sum(run.last - run.first for run in mine)
        shown.add_row(kind, str(total), *counts, ", ".join(map(str, sorted(failed)[:5])))
    return shown


def summary(runs: list[Judged], kind: str) -> dict[str, int]:
    """Count one controller's runs, and those that fail each guarantee."""
    mine = [run for run in runs if run.robots == kind]
    failed = Counter(name for run in mine for names in run.failed.values() for name in names)
    return {"Runs": sum(run.last - run.first for run in mine)} | {HEADINGS[name]: failed[name] for name in HEADINGS}


def main() -> None:
    """Run the remaining batches and print a table for each family."""
    parser = argparse.ArgumentParser(description=__doc__)
    for name, number in zip(SETS, (1000, 200, 200, 200, 200), strict=True):
        parser.add_argument(name, nargs="?", type=int, default=number, help=f"number of runs ({number})")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run of each set (0)")
    options(parser)
    chosen = parser.parse_args()
    code = movement()
    planted = f"{code}-{fingerprint((Path(baselines.__file__),))}"  # `code` does not cover the baselines
    codes = {kind: code if kind == "ours" else planted for kind in KINDS}
    counts = {name: getattr(chosen, name) for name in SETS}
    asked = [
        (name, kind, first, min(first + TOGETHER, end))
        for name, count in counts.items()
        for kind in KINDS
        for end in [chosen.first + (count if kind == "ours" else min(count // 10, TAUGHT))]
        for first in range(chosen.first, end, TOGETHER)
    ]
    lines = [run for run in read(chosen.record, Judged) if run.code == codes.get(run.robots)]
    known = {(run.set, run.robots, run.first, run.last): run for run in lines}
    runs = [known[each] for each in asked if each in known]
    runs += carried_on((delayed(judged)(codes[each[1]], *each) for each in asked if each not in known), chosen)
    for name, count in counts.items():
        if count:
            Console().print(table(name, runs, chosen.first))
    store({"Filter": "on"} | summary(runs, "ours"), {"Filter": "off"} | summary(runs, "deaf"))
    sys.exit(any(run.failed and run.robots == "ours" for run in runs))


if __name__ == "__main__":
    main()
