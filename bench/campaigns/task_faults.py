"""Tasks under crashes, restarts, partitions, one-way loss and low batteries: none is lost, and none is done twice.

``python bench/campaigns/task_faults.py [RUNS] [--first SEED] [--mutant NAME]`` runs 100 seeds by default. A run ends
when its faults are over and only stranded loads are open. Exit status 1 if a run has a contact, an empty battery, a
duplicate, or a task that is lost, unfinished or failed without a wreck on the site.

A run gives 3 or 4 rovers 3 or 4 tasks in a hall of 9 m by 6 m, with kinematic physics, at 5 Hz and with up to 20 %
packet loss. Robots crash, shut down, become mute or deaf, or are cut off, for up to 24 s. In every tenth run the whole
fleet loses power, in every second batteries are low, and in every twentieth a robot never returns. The mutants remove
the lease, its expiry or the token; each fails in a world of test/systems/tasks/test_task_runs.py that is built for it.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from pathlib import Path

from _support import store
from experiments import task_runs
from experiments.campaign import carried_on, options
from experiments.records import Tally, fingerprint, read
from joblib import delayed
from source_marker import is_compiled

import swarm_consensus

TOGETHER = 10  # seeds per recorded batch


def tallied(code: str, mutant: str, first: int, last: int) -> Tally:
    """Run the seeds in [first, last)."""
    began, counts, violations = time.process_time(), Counter[str](), []
    for seed in range(first, last):
        result = task_runs.random_run(seed, mutant)
        counts += result.counts + Counter(runs=1)
        violations += [f"seed {seed}: {'; '.join(result.problems)}"] if result.problems else []
    return Tally(code, first, last, time.process_time() - began, dict(counts), violations)


def main() -> None:
    """Run the remaining batches, and print the counts and the runs that failed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=100, help="number of runs (100)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    parser.add_argument("--mutant", choices=task_runs.MUTANTS, default="", help="remove one mechanism")
    options(parser)
    chosen = parser.parse_args()
    if chosen.mutant == "no token" and is_compiled(task_runs.TaskWorker):
        parser.error("this mutant patches compiled code; set SWARM_COMPILED=0")
    sources = sorted(Path(swarm_consensus.__file__).parent.rglob("*.py"))
    code, end = fingerprint([Path(task_runs.__file__), *sources]) + chosen.mutant, chosen.first + chosen.runs
    asked = [(first, min(first + TOGETHER, end)) for first in range(chosen.first, end, TOGETHER)]
    known = {(each.first, each.last): each for each in read(chosen.record, Tally) if each.code == code}
    tallies = [known[each] for each in asked if each in known]
    tallies += carried_on((delayed(tallied)(code, chosen.mutant, *each) for each in asked if each not in known), chosen)
    counts = sum((Counter(each.counts) for each in tallies), Counter[str]())
    violations = [line for each in sorted(tallies, key=lambda each: each.first) for line in each.violations]
    print(f"{counts['runs']} runs, {len(violations)} failed; {counts['takeovers']} takeovers")
    print(f"{counts['tasks']} tasks: {counts['done']} done, {counts['open']} open, {counts['failed']} failed")
    print(*violations[:20], sep="\n")
    tasks = {"Tasks": counts["tasks"], "Stranded or failed": counts["open"] + counts["failed"]}
    store({"Runs": counts["runs"], "Failed runs": len(violations)} | tasks)
    sys.exit(bool(violations))


if __name__ == "__main__":
    main()
