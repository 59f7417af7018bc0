"""The command line and the loop of a search whose seeds each give a list of findings."""

from __future__ import annotations

import argparse
from collections.abc import Callable, Iterator
from pathlib import Path

import _support  # noqa: F401
import campaign
from campaign.cases import Case
from campaign.findings import Finding, failures
from campaign.runs import run
from experiments.campaign import carried_on, options
from experiments.records import Tally, fingerprint, read
from joblib import Parallel, delayed

import swarm_consensus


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


def recorded_options(description: str, runs: int) -> argparse.ArgumentParser:
    """Return the command line of a search that can be resumed; `runs` is the default number of seeds."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("runs", type=at_least(1), nargs="?", default=runs, help=f"number of runs ({runs})")
    parser.add_argument("--first", type=at_least(0), default=0, help="seed of the first run (0)")
    options(parser)
    return parser


def at_least(least: int) -> Callable[[str], int]:
    def integer(text: str) -> int:
        if int(text) < least:
            raise argparse.ArgumentTypeError(f"is {text}, must be at least {least}")
        return int(text)

    return integer


def recorded(
    tallied: Callable[[str, range], Tally], seeds: range, chosen: argparse.Namespace, variant: str = "", size: int = 1
) -> Iterator[Tally]:
    """Yield the tally of each `size` seeds: from the record if it has one for this source and `variant`, else anew."""
    folders = [Path(package.__file__).parent for package in (campaign, swarm_consensus)]
    code = fingerprint(path for folder in folders for path in sorted(folder.rglob("*.py"))) + variant
    done = {each.first: each for each in read(chosen.record, Tally) if each.code == code and each.first in seeds}
    yield from done.values()
    due = [seeds[index : index + size] for index in range(0, len(seeds), size)]
    yield from carried_on((delayed(tallied)(code, part) for part in due if part.start not in done), chosen)
