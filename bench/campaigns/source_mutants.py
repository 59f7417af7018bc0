"""The power of the tests: the share of the mutants in test/mutants that the tests of CI detect.

Each mutant is applied to a copy of the checkout and runs from source. The search stops at the first test that fails,
provided that it passes without the mutant. It begins with the test that detected the mutant last time, and continues
with the most relevant files, mostly those of the mutant's own package. test/mutants/detectors.yaml records the result.
"""

from __future__ import annotations

import argparse
import shutil
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.util import cache_from_source
from pathlib import Path

import msgspec
from _support import store
from experiments import records
from mutants import catalogue, random_changes, trial
from mutants.catalogue import PACKAGE, ROOT, Mutant
from mutants.relevance import Relevance
from rich.console import Console
from rich.table import Table

DETECTED, EQUIVALENT, STALE = "detected", "equivalent", "does not apply"
OUTCOMES = {  # by the outcome of the trial
    "failed": DETECTED,
    "limit": "not detected within the limit",
    "passed": "survived the whole tier",
    "broken": "broke the run",
}
BATCH = 12  # mutants whose detecting tests share one trial without a mutant


class Finding(msgspec.Struct, frozen=True):
    """One line of the record."""

    name: str
    outcome: str
    last: trial.Outcome | None = None


def copy_checkout(copy: Path) -> None:
    """Copy the files that differ. The others keep their bytecode."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    for name in subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout.split("\0"):
        source, target = ROOT / name, copy / name
        if source.is_file() and not (target.exists() and target.read_bytes() == source.read_bytes()):
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, target)


@contextmanager
def applied(mutant: Mutant, copy: Path) -> Iterator[None]:
    """Mutate the copy for the duration of the block."""
    path = copy / PACKAGE / mutant.file
    source = path.read_text(encoding="utf-8")

    def write(text: str) -> None:
        path.write_text(text, encoding="utf-8")
        Path(cache_from_source(path)).unlink(missing_ok=True)  # it may have the same size and second

    write(mutant.applied_to(source))
    try:
        yield
    finally:
        write(source)


class Search:
    """Searches for detecting tests, and leaves out those that fail without a mutant."""

    def __init__(self, copy: Path, chosen: argparse.Namespace) -> None:
        self._copy = copy
        self._chosen = chosen
        self._relevance = Relevance(ROOT)
        self._failing: set[str] = set()

    def find(self, mutants: dict[str, Mutant]) -> list[Finding]:
        """Search for each mutant's test. One trial then shows that all these tests pass on the unchanged source."""
        found = {name: self._candidate(name, mutant) for name, mutant in mutants.items()}
        while tests := {each.last.test for each in found.values() if each.outcome == DETECTED}:
            plain = trial.run(self._copy, sorted(tests), limit=len(tests) * (self._chosen.limit + 60.0))
            if plain.kind == "passed" and plain.cases >= len(tests):
                break
            function = trial.function_of(plain.test)
            if plain.kind != "failed" or plain.test not in tests or function in self._failing:
                sys.exit(f"the tests {', '.join(sorted(tests))} do not run without a mutant: {plain}")
            print(f"left out, because it fails without a mutant: {function}: {plain.message}", flush=True)
            self._failing.add(function)
            for name, each in found.items():
                if each.outcome == DETECTED and trial.function_of(each.last.test) == function:
                    found[name] = self._candidate(name, mutants[name])
        return list(found.values())

    def _candidate(self, name: str, mutant: Mutant) -> Finding:
        if mutant.equivalent:
            return Finding(name, EQUIVALENT)
        if (self._copy / PACKAGE / mutant.file).read_text(encoding="utf-8").count(mutant.old) != 1:
            return Finding(name, STALE)
        chosen, recorded = self._chosen, catalogue.read_detectors().get(name)
        first, files = chosen.first + ([recorded] if recorded else []), self._relevance.ordered(mutant)
        with applied(mutant, self._copy):
            last = trial.run(self._copy, first, files, limit=chosen.limit, left_out=self._failing, quick=chosen.quick)
        return Finding(name, OUTCOMES[last.kind], last)


def report(found: Finding) -> None:
    """Print a finding, and record its test as the mutant's detector."""
    if found.outcome == DETECTED:
        catalogue.write_detectors(catalogue.read_detectors() | {found.name: found.last.test})
        print(f"{found.name}: detected by {found.last.test} in {found.last.seconds:g} s", flush=True)
    else:
        print(f"{found.name}: {found.outcome}", flush=True)


def arguments() -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="mutants, or files of test/mutants/changes without the suffix (all)")
    parser.add_argument("--limit", type=float, default=60.0, help="CPU seconds of the search for each mutant (60)")
    parser.add_argument("--first", action="append", default=[], metavar="TEST", help="file or test to begin with")
    parser.add_argument("--quick", action="store_true", help="leave out slow cases, except recorded ones and --first")
    parser.add_argument("--record", type=Path, help="file that records finished mutants, for resuming")
    parser.add_argument("--scratch", type=Path, help="folder that keeps the copy and its bytecode between runs")
    parser.add_argument("--draw", type=int, nargs=2, metavar=("SEED", "COUNT"), help="only print new random mutants")
    chosen, groups = parser.parse_args(), catalogue.read_groups()
    known = {name: [name] for group in groups.values() for name in group} | groups
    if unknown := [name for name in chosen.names if name not in known]:
        parser.error(f"there is no mutant or file '{unknown[0]}' in test/mutants/changes")
    if not 0.0 < chosen.limit <= 1e6:
        parser.error(f"--limit is {chosen.limit:g}, must be above 0 and at most 1000000")
    chosen.names = list(dict.fromkeys(name for each in chosen.names or groups for name in known[each]))
    return chosen


def score(findings: dict[str, Finding]) -> list[dict[str, object]]:
    """Count the outcomes of the mutants that break a guarantee, and of the others by their file."""
    groups: dict[str, Counter[str]] = defaultdict(Counter)
    for file, mutants in catalogue.read_groups().items():
        for name in mutants.keys() & findings.keys():
            groups["of a guarantee" if mutants[name].guarantee else f"other: {file}"][findings[name].outcome] += 1
    found = {each.outcome for each in findings.values()}
    outcomes = [each for each in (*OUTCOMES.values(), EQUIVALENT, STALE) if each in found]
    return [
        {"Mutants": group, "Number": counts.total()} | {each.capitalize(): counts[each] for each in outcomes}
        for group, counts in sorted(groups.items())
    ]


def main() -> None:
    """Print each outcome and the score; exit status 1 if a mutant of a guarantee is not detected."""
    chosen, mutants = arguments(), catalogue.read_mutants()
    if chosen.draw:
        print(catalogue.as_yaml(random_changes.draw(*chosen.draw), "Random changes, none selected or dropped."), end="")
        return
    findings = {each.name: each for each in records.read(chosen.record, Finding) if each.name in chosen.names}
    trial.prepare()
    with tempfile.TemporaryDirectory() as temporary:
        copy = (chosen.scratch or Path(temporary)).resolve() / "mutated_copy"
        copy_checkout(copy)
        search, names = Search(copy, chosen), [name for name in chosen.names if name not in findings]
        for start in range(0, len(names), BATCH):
            for found in search.find({name: mutants[name] for name in names[start : start + BATCH]}):
                findings[found.name] = found
                report(found)
                records.add(chosen.record, found)
    rows = score(findings)
    table = Table(*rows[0], title="Mutants that the tests of CI detect")
    for row in rows:
        table.add_row(*map(str, row.values()))
    Console().print(table)
    store(*rows)
    sys.exit(any(mutants[name].guarantee and each.outcome != DETECTED for name, each in findings.items()))


if __name__ == "__main__":
    main()
