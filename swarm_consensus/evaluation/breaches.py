"""Breaches of the assumptions: the first of each, and for whom and how long each has lasted."""

from __future__ import annotations

import math
from collections.abc import Collection

import msgspec

_AFTERMATH_S = 3.0  # for which a breach can still cause a contact: a robot keeps its last command, and then brakes


class Breach(msgspec.Struct, frozen=True):
    """The first time that an assumption did not hold."""

    time: float  # s
    assumption: str  # "A1", ...
    robot: str
    what: str  # the quantity and its unit
    value: float
    bound: float

    def __str__(self) -> str:
        found = f"{self.what} is {self.value:.3g}, bound {self.bound:.3g}"
        return f"{self.assumption} at {self.time:.2f} s, {self.robot}: {found}"

    @property
    def row(self) -> tuple[str, str, str, str, str]:
        """Its cells in the table of a verdict: name, bound, measured value, outcome and detail."""
        detail = f"first at {self.time:.2f} s, {self.robot}: {self.what}"
        return f"assumption {self.assumption}", f"{self.bound:.3g}", f"{self.value:.3g}", "broken", detail


class BreachSpan(msgspec.Struct):
    first: Breach
    until: float  # s
    other: str  # the only other body that it concerns; '' for any


class BreachLog:
    def __init__(self) -> None:
        self._spans: dict[tuple[str, str, str], list[BreachSpan]] = {}  # by assumption, robot and other body

    def note(self, breach: Breach, lasts: bool = False, other: str = "") -> None:
        """Note a breach at one instant, or one that `lasts` for the rest of the run. It may lie in the future."""
        spans = self._spans.setdefault((breach.assumption, breach.robot, other), [])
        if not spans or spans[-1].until + _AFTERMATH_S < breach.time:
            spans.append(BreachSpan(breach, breach.time, other))
        spans[-1].until = math.inf if lasts else max(spans[-1].until, breach.time)

    def firsts(self, now: float) -> tuple[Breach, ...]:
        """Return the first breach of each assumption until a time, s, in time order."""
        found: dict[str, Breach] = {}
        for breach in sorted([spans[0].first for spans in self._spans.values()], key=_order):
            if breach.time <= now:
                found.setdefault(breach.assumption, breach)
        return tuple(found.values())

    def concerning(self, bodies: Collection[str], time: float) -> list[Breach]:
        """Return the breaches of these bodies that were in force at a time, s, or had just ended."""
        return [
            span.first
            for (_, robot, other), spans in self._spans.items()
            if robot in bodies and (not other or other in bodies)
            for span in spans
            if span.first.time < time <= span.until + _AFTERMATH_S
        ]


def _order(breach: Breach) -> tuple[float, str]:
    return breach.time, breach.assumption
