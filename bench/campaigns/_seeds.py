"""The command line and the loop of a search whose seeds each give a list of findings."""

from __future__ import annotations

import argparse
from collections.abc import Callable

import _support  # noqa: F401
from campaign.judge import JAM, Finding
from joblib import Parallel, delayed


def chosen_seeds(description: str, runs: int) -> range:
    """Read the seeds from the command line; `runs` is their default number."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("runs", type=int, nargs="?", default=runs, help=f"number of runs ({runs})")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    chosen = parser.parse_args()
    return range(chosen.first, chosen.first + chosen.runs)


def search(run: Callable[[int], list[Finding]], seeds: range) -> tuple[int, int]:
    """Print the first finding of each seed, and return the numbers of failures and of jams."""
    failed = jams = 0
    for seed, findings in zip(seeds, Parallel(-1, return_as="generator")(map(delayed(run), seeds)), strict=True):
        for finding in findings[:1]:
            failed, jams = failed + (finding.kind != JAM), jams + (finding.kind == JAM)
            print(f"seed {seed}: {finding}", flush=True)
        if (done := seeds.index(seed) + 1) % 50 == 0:
            print(f"{done} of {len(seeds)} runs", flush=True)
    return failed, jams
