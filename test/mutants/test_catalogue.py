"""The catalogue of mutants fits the present source and tests. The benchmark ``source_mutants`` runs the mutants."""

from __future__ import annotations

import re
import subprocess
import sys

import pytest
from mutants.catalogue import PACKAGE, ROOT, read_detectors, read_groups, read_mutants

MUTANTS, DETECTORS = read_mutants(), read_detectors()
# Those of docs/specification that have no number: in the pages on guarantees, agreement, tasks, stations and updates.
UNNUMBERED = {
    *("shield", "partitions", "motion lease", "commands that pass through", "position errors", "reconnection"),
    *("world files", "site updates", "charger's limit"),
    *("commands take effect once", "linearizable reads", "membership changes", "logs never mix", "damaged files"),
    *("squads", "a leader emerges"),
    *("no load is taken twice", "actions run once", "rounds keep their work"),
    *("loads stay with the robot", "actions run at rest", "orders run once", "the gateway's token"),
}


def test_names_are_unique() -> None:
    assert sum(map(len, read_groups().values())) == len(MUTANTS) >= 100


def test_each_mutant_applies_to_the_source() -> None:
    """If this fails, make the same fault in the new code, and run the benchmark with the mutant's name."""
    sources = {each.file: (ROOT / PACKAGE / each.file).read_text(encoding="utf-8") for each in MUTANTS.values()}
    assert [name for name, each in MUTANTS.items() if sources[each.file].count(each.old) != 1] == []
    assert [name for name, each in MUTANTS.items() if each.old == each.new] == []


@pytest.mark.slow
def test_each_mutant_is_valid_python() -> None:
    """Any test would detect a syntax error."""
    for name, each in MUTANTS.items():
        compile(each.applied_to((ROOT / PACKAGE / each.file).read_text(encoding="utf-8")), name, "exec")


def test_each_guarantee_has_a_mutant() -> None:
    page = (ROOT / "docs" / "specification" / "guarantees.md").read_text(encoding="utf-8")
    numbered = set(re.findall(r"\b[SL]\d+\b", page))
    assert {each.guarantee for each in MUTANTS.values()} - {""} == numbered | UNNUMBERED


def test_each_mutant_of_a_guarantee_has_a_detector() -> None:
    assert [name for name, each in MUTANTS.items() if each.guarantee and name not in DETECTORS] == []
    assert DETECTORS.keys() <= MUTANTS.keys()


@pytest.mark.slow
def test_each_detector_exists_and_runs_in_ci() -> None:
    tests = set(DETECTORS.values())
    files = sorted({test.partition("::")[0] for test in tests})
    command = [sys.executable, "-m", "pytest", "--collect-only", "-m", "not release", "-p", "no:cacheprovider", *files]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert sorted(tests - set(done.stdout.splitlines())) == []
