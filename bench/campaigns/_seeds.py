"""The command line and the loop of a search whose seeds each give a list of findings."""

from __future__ import annotations

import argparse
from collections.abc import Callable

import _support  # noqa: F401
from campaign.cases import Case
from campaign.findings import Finding, failures
from campaign.runs import run
from joblib import Parallel, delayed


def chosen_seeds(description: str, runs: int) -> range:
    """Read the seeds from the command line; `runs` is their default number."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("runs", type=int, nargs="?", default=runs, help=f"number of runs ({runs})")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    chosen = parser.parse_args()
    return range(chosen.first, chosen.first + chosen.runs)


def _findings_of(case_of: Callable[[int], Case], seed: int) -> list[Finding]:
    return run(case_of(seed))


def search(case_of: Callable[[int], Case], seeds: range) -> tuple[int, int]:
    """Print the first finding of each seed, and return the numbers of failures and of jams."""
    failed = jams = 0
    results = Parallel(-1, return_as="generator")(delayed(_findings_of)(case_of, seed) for seed in seeds)
    for seed, findings in zip(seeds, results, strict=True):
        if found := failures(findings):
            failed += 1
            print(f"seed {seed}: {found[0]}", flush=True)
        elif findings:
            jams += 1
            print(f"seed {seed}: {findings[0]}", flush=True)
        if (done := seeds.index(seed) + 1) % 50 == 0:
            print(f"{done} of {len(seeds)} runs", flush=True)
    return failed, jams
