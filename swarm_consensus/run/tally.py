"""Sweep statistics: how often each expectation passed, and which seeds to inspect."""

from __future__ import annotations

from bisect import insort
from collections.abc import Iterable

import numpy as np
from rich.table import Table

from swarm_consensus.evaluation.verdict import Verdict

# Metrics whose worst seed is reported: label, key, whether the smallest (1) or the largest (-1) is worst, and unit.
_EXTREMES = (
    ("smallest separation", "min_separation_m", 1, " m"),
    ("longest maintained link", "longest_held_link_m", -1, " m"),
    ("smallest lambda2, radio graph", "lambda2_min", 1, ""),
    ("smallest lambda2, maintained links", "lambda2_held_min", 1, ""),
)
_MOST_NAMED = 8  # failed seeds listed per expectation


class Tally:
    """Accumulates verdicts in any order, and keeps only what it displays."""

    def __init__(self) -> None:
        self.count = 0
        self.failed = 0  # runs in which an expectation failed
        self._scenario = ""
        self._failures: dict[str, int] = {}  # by expectation, in the verdict's order
        self._named: dict[str, list[int]] = {}  # the lowest failed seeds of each
        self._extremes: dict[str, tuple[float, int]] = {}  # by metric: signed value (smaller is worse), seed
        self._worst: tuple[tuple[float, ...], Verdict] | None = None

    def add(self, verdict: Verdict) -> None:
        """Count a run."""
        self.count += 1
        self.failed += not verdict.held
        self._scenario = verdict.scenario
        for expectation in verdict.expectations:
            self._failures.setdefault(expectation.name, 0)
            named = self._named.setdefault(expectation.name, [])
            if not expectation.held:
                self._failures[expectation.name] += 1
                insort(named, verdict.seed)
                del named[_MOST_NAMED:]
        for _, key, sign, _ in _EXTREMES:
            value = verdict.metrics[key]
            if value is not None:
                found = (sign * float(value), verdict.seed)
                self._extremes[key] = min(found, self._extremes.get(key, found))
        rank = (*_badness(verdict), -verdict.seed)
        if self._worst is None or rank > self._worst[0]:
            self._worst = rank, verdict

    @property
    def worst(self) -> Verdict:
        """The run to inspect first, ranked as in `worst`. At least one run must have been added."""
        if self._worst is None:
            raise ValueError("no run was counted")
        return self._worst[1]

    def table(self) -> Table:
        """Return a table of passes and failed seeds per expectation, followed by the worst values."""
        shown = Table("expectation", "held", "failed seeds", title=f"{self._scenario}, {self.count} seeds")
        for name, failures in self._failures.items():
            listed = ", ".join(map(str, self._named[name])) + (" ..." if failures > _MOST_NAMED else "")
            shown.add_row(name, f"{self.count - failures} of {self.count}", listed)
        shown.add_section()
        for name, key, sign, unit in _EXTREMES:
            if key in self._extremes:
                value, seed = self._extremes[key]
                shown.add_row(name, f"{sign * value:.3f}{unit}", f"seed {seed}")
        failures = _failures(self.worst)
        shown.add_row("worst seed", f"{failures} failed" if failures else "nothing failed", f"seed {self.worst.seed}")
        return shown


def table(verdicts: Iterable[Verdict]) -> Table:
    """Return the `Tally` table of the given runs."""
    return _tally(verdicts).table()


def worst(verdicts: Iterable[Verdict]) -> Verdict:
    """Return the run to inspect first.

    Runs are ranked by most failed expectations, then most contacts, then smallest separation, then lowest seed.
    """
    return _tally(verdicts).worst


def _tally(verdicts: Iterable[Verdict]) -> Tally:
    tally = Tally()
    for verdict in verdicts:
        tally.add(verdict)
    return tally


def _badness(verdict: Verdict) -> tuple[float, float, float]:
    separation = verdict.metrics["min_separation_m"]
    return _failures(verdict), verdict.metrics["contacts"], -np.inf if separation is None else -separation


def _failures(verdict: Verdict) -> int:
    return sum(not expectation.held for expectation in verdict.expectations)
