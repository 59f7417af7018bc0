"""Random worlds that mix all features and faults: every guarantee holds, and work resumes when the faults have ended.

``python bench/campaigns/mixed.py [RUNS] [--first SEED]`` runs 100 seeds by default. Any 46 consecutive seeds contain
every pair of compatible features. A world has kinematic physics and 2 to 12 robots. Its faults end after 24 s,
and the run ends when its outcome is settled. Exit status 1 if a run fails. A *jam* is counted but is no failure: a
robot stays blocked by another robot, a link or a wall, or is left out of radio range, a survey has a gap, or the log
waits for an operator. Seeds in a record file are skipped while the code is unchanged.

``--shrink SEED`` removes all that the failure or jam of one seed does not need, and writes the rest as a world file.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from pathlib import Path

import _support
import campaign
from campaign import shrinking
from campaign.cases import Case, case_of
from campaign.findings import failures
from campaign.runs import run
from campaign.selection import features_of_seed
from experiments.campaign import carried_on, options
from experiments.records import Tally, fingerprint, read
from joblib import delayed

import swarm_consensus


def tallied(code: str, seed: int) -> Tally:
    """Run one seed."""
    began, findings = time.process_time(), run(case_of(seed))
    failed = [f"seed {seed}: {each}" for each in failures(findings)]
    counts = {"failed": int(bool(failed)), "jammed": int(bool(findings) and not failed)}
    return Tally(code, seed, seed + 1, time.process_time() - began, counts, failed)


def shrink(seed: int, folder: Path) -> bool:
    """Write a small world with the first finding of a seed, and return whether there is one."""
    case = case_of(seed)
    findings = run(case)
    if not findings:
        print(f"Seed {seed} passes, so there is nothing to shrink.")
        return False
    first = (failures(findings) or findings)[0]
    print(f"Shrinking seed {seed}, which takes some minutes: {first}", flush=True)

    def fails(trial: Case) -> bool:
        return any(each.kind == first.kind for each in run(trial))

    case = shrinking.without_entries(shrinking.without_features(case, features_of_seed(seed), fails), fails)
    print(*run(case), f"Features: {', '.join(sorted(case.features))}", sep="\n")
    print(shrinking.saved(case, folder / f"mixed_{seed}.yaml"))
    return True


def main() -> None:
    """Run the remaining seeds, and print the counts and the runs that failed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=100, help="number of runs (100)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    parser.add_argument("--shrink", type=int, metavar="SEED", help="reduce this seed's failure to a small world file")
    parser.add_argument("--out", type=Path, default=Path("runs"), help="folder for that file (runs)")
    options(parser)
    chosen = parser.parse_args()
    if chosen.runs < 1:
        parser.error(f"runs is {chosen.runs}, must be at least 1")
    if min(chosen.first, chosen.shrink or 0) < 0:
        parser.error(f"a seed is {min(chosen.first, chosen.shrink or 0)}, must be at least 0")
    if chosen.shrink is not None:
        sys.exit(shrink(chosen.shrink, chosen.out))
    folders = [Path(package.__file__).parent for package in (campaign, swarm_consensus)]
    code = fingerprint(path for folder in folders for path in sorted(folder.rglob("*.py")))
    seeds = range(chosen.first, chosen.first + chosen.runs)
    known = {each.first: each for each in read(chosen.record, Tally) if each.code == code and each.first in seeds}
    jobs = (delayed(tallied)(code, seed) for seed in seeds if seed not in known)
    tallies = sorted([*known.values(), *carried_on(jobs, chosen)], key=lambda each: each.first)
    counts = sum((Counter(each.counts) for each in tallies), Counter[str]())
    print(f"{len(tallies)} runs: {counts['failed']} failed, {counts['jammed']} ended in a jam")
    for each in [each for each in tallies if each.violations]:
        print(*each.violations, f"  python bench/campaigns/mixed.py --shrink {each.first}", sep="\n")
    _support.store({"Runs": len(tallies), "Failed": counts["failed"], "Ended in a jam": counts["jammed"]})
    sys.exit(bool(counts["failed"]))


if __name__ == "__main__":
    main()
