"""A search for contacts and standstills, with faults at the moments at which robots are closest.

``python bench/campaigns/contacts.py [RUNS] [--first SEED] [--physics ENGINE]`` runs 100 seeds by default.

- In a quarter of them, 3 to 5 robots cross at close range in the open: rovers, drones with simulated autopilots at
  different altitudes, and position errors of up to 2.5 m.
- In a quarter, up to 6 robots start in a dense grid, or rovers are abreast in a narrow aisle or at two stations.
- In the others, 2 or 3 rectangles and discs of different heights share a narrow door and a station. They also draw
  speed zones, automatic doors, dead spots and people.

A run without faults finds the critical moments. Four seeds each add one or two faults there, of which many never end:
radios or nodes fail, robots shut down, restart or are carried, ticks are late, a pallet is put down, or a person drives
with a joystick. In a building, every second seed makes a rover creep: a box partly blocks its way into or out of the
station, or a joystick sends one to three centimetres per second.

A run fails on a finding of the campaign's judge. A contact is only counted if a breach of A6, A9 or A11 concerns its
two bodies at that time. If all faults end, each robot must move again within 15 s beyond the waits of the protocols.
One that stands in traffic and says so, or rightly asks for a person, counts as a *jam*. Both are listed by seed.

``--without MUTANT ...`` tests the search itself. It applies each mutant of test/mutants/changes to a copy of the
checkout, and reports the first seed that fails there. ``--write SEED`` writes the world of one seed.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
import time
from collections import Counter
from functools import partial
from pathlib import Path

import _support
from _seeds import recorded
from campaign import shrinking
from campaign.contacts.search import PER_CROSSING, aimed_case
from campaign.findings import JAM, OUTSIDE, failures
from campaign.runs import run
from experiments.campaign import options
from experiments.records import Tally
from mutants import catalogue
from source_mutants import applied, copy_checkout

COUNTED = {"Failed": "failed", "Contacts outside the assumptions": OUTSIDE, "Ended in a jam": JAM}


def tallied(code: str, seeds: range, physics: str) -> Tally:
    """Run the seeds of one crossing."""
    began, counts, failed, counted = time.process_time(), Counter[str](), [], []
    for seed in seeds:
        findings = run(aimed_case(seed, physics))
        counted += [f"seed {seed}: {each}" for each in findings if not failures([each])]
        failed += [f"seed {seed}: {each}" for each in failures(findings)]
        counts.update({"failed" if failures([each]) else each.kind for each in findings})
    return Tally(code, seeds.start, seeds.stop, time.process_time() - began, dict(counts), failed, counted)


def search(seeds: range, chosen: argparse.Namespace) -> bool:
    """Run the remaining seeds, print the counts and the failures, and return whether there are any."""
    tallies = []
    for tally in recorded(partial(tallied, physics=chosen.physics), seeds, chosen, chosen.physics, PER_CROSSING):
        tallies.append(tally)
        if tally.violations and chosen.exit_first:
            print(tally.violations[0])
            return True
    counts = sum((Counter(each.counts) for each in tallies), Counter[str]())
    row = {"Runs": sum(each.last - each.first for each in tallies)} | {
        heading: counts[name] for heading, name in COUNTED.items()
    }
    counted = [line for each in sorted(tallies, key=lambda each: each.first) for line in each.counted]
    excused = dict.fromkeys(line.split()[1].rstrip(":") for line in counted if OUTSIDE in line)
    row["Seeds of these contacts"] = ", ".join(excused) or "none"
    print(*counted, *[line for each in tallies for line in each.violations], row, sep="\n")
    _support.store(row)
    return bool(counts["failed"])


def first_failure(name: str, chosen: argparse.Namespace) -> str:
    """Return the first failure that the search finds with a mutant, or ''."""
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder)
        copy_checkout(copy)
        limits = [str(chosen.runs), f"--first={chosen.first}", f"--jobs={chosen.jobs}", "--exit-first"]
        command = [sys.executable, "bench/campaigns/contacts.py", *limits]
        with applied(catalogue.read_mutants()[name], copy):
            environment = {**os.environ, "PYTHONPATH": folder}
            output = subprocess.run(command, cwd=copy, env=environment, capture_output=True, text=True, check=False)
    if output.returncode and not output.stdout.startswith("seed"):
        sys.exit(output.stderr)
    return output.stdout.splitlines()[0] if output.returncode else ""


def main() -> None:
    """Exit status 1 if a run fails, or if none fails with a mutant."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=100, help="number of runs (100)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    parser.add_argument("--physics", default="kinematic", choices=["kinematic", "pybullet"], help="engine (kinematic)")
    parser.add_argument("--exit-first", action="store_true", help="end at the first run that fails")
    parser.add_argument("--without", nargs="+", default=[], metavar="MUTANT", help="switch off these rules in turn")
    parser.add_argument("--write", type=int, metavar="SEED", help="write this seed's world to runs/")
    options(parser)
    chosen = parser.parse_args()
    if chosen.runs < 1:
        parser.error(f"runs is {chosen.runs}, must be at least 1")
    if min(chosen.first, chosen.write or 0) < 0:
        parser.error(f"a seed is {min(chosen.first, chosen.write or 0)}, must be at least 0")
    if unknown := [name for name in chosen.without if name not in catalogue.read_mutants()]:
        parser.error(f"there is no mutant '{unknown[0]}' in test/mutants/changes")
    if chosen.write is not None:
        print(shrinking.saved(aimed_case(chosen.write, chosen.physics), Path(f"runs/contacts_{chosen.write}.yaml")))
    elif chosen.without:
        found = []
        for name in chosen.without:
            found.append(first_failure(name, chosen))
            print(f"{name}: {found[-1] or 'nothing found'}", flush=True)
        sys.exit(not all(found))
    else:
        sys.exit(search(range(chosen.first, chosen.first + chosen.runs), chosen))


if __name__ == "__main__":
    main()
