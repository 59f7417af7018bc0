"""Results over all ticks so far that take constant memory, however long the run is."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.stretch import Ends, Stretch
from swarm_consensus.utilities.arrays import Array

TIME_TOLERANCE = 1e-9  # s
_SUMMED_AT_ONCE = 8192  # values
ROUND_OFF = 1e-9  # m, tolerance for a distance that equals its bound


class WorstValue:
    """The first occurrence of the largest value among those that count. NaN is larger than any number.

    While no value has counted, the latest one stands in: a run that is too short is evaluated at its end.
    """

    def __init__(self) -> None:
        self.value = math.nan
        self.where: Any = None  # what was given with it
        self.has_counted = False

    def add(self, value: float, where: Any, *, counts: bool = True) -> None:
        """Take a value, and what identifies it, such as its time."""
        if not self.has_counted or (counts and not math.isnan(self.value) and not value <= self.value):
            self.value, self.where, self.has_counted = value, where, counts


class RunningMean:
    """The mean of the values that are not NaN. Its rounding does not depend on how the values are batched."""

    def __init__(self) -> None:
        self._sum, self._count = 0.0, 0
        self._recent: Array = np.zeros(0)  # not yet in `_sum`

    def add(self, values: Array) -> None:
        self._count += int(np.count_nonzero(~np.isnan(values)))
        self._recent = np.concatenate([self._recent, values])
        while len(self._recent) >= _SUMMED_AT_ONCE:
            self._sum += float(np.nansum(self._recent[:_SUMMED_AT_ONCE]))
            self._recent = self._recent[_SUMMED_AT_ONCE:]

    @property
    def value(self) -> float:
        """NaN if there are no such values."""
        return (self._sum + float(np.nansum(self._recent))) / self._count if self._count else math.nan


@dataclass(frozen=True, slots=True)
class Extreme:
    """The worst value so far, with its time and the robots involved."""

    value: float
    time: float = 0.0  # s
    robots: tuple[str, ...] = ()


class PairBound:
    """Tracks pair distances against a lower bound, or an upper bound if `longer` is set.

    `names` is the roster, `step` the physics step in s, and `bound` is in m, or None for no bound.
    """

    def __init__(self, names: Sequence[str], step: float, bound: float | None, *, longer: bool) -> None:
        self.worst = Extreme(0.0 if longer else np.inf)  # m
        self.broken: Extreme | None = None  # the first violation
        self._names, self._step, self._sign = names, step, -1.0 if longer else 1.0
        self._bound = -np.inf if bound is None else self._sign * bound - ROUND_OFF

    def update(self, moves: Stretch, period: NDArray[np.intp], ends: Ends, since: int) -> list[float]:
        """Check e pairs, each in one control period of a stretch that begins after `since` physics steps.

        Return the worst distance of each period, m. A period without pairs gives inf, or 0 for an upper bound.
        """
        before = self._sign * moves.apart_before(period, ends)
        worst = np.full(len(moves.start), np.inf)
        np.minimum.at(worst, period, before)
        # only these can become the worst: two pairs have four ends, and each moves at most `moved`
        may = np.flatnonzero(before <= (worst + 4.0 * moves.moved)[period])
        period, ends = period[may], ends[:, may]
        value = self._sign * moves.apart(period, ends)
        worst[:] = np.inf
        np.minimum.at(worst, period, value.min(axis=1, initial=np.inf))
        least = float(worst.min())
        if least < self._sign * self.worst.value:
            self.worst = self._first(value, value <= least, period, ends, since)
        if self.broken is None and least < self._bound:
            self.broken = self._first(value, value < self._bound, period, ends, since)
        return [max(0.0, value) for value in (self._sign * worst).tolist()]

    def _first(
        self, value: Array, which: NDArray[np.bool_], period: NDArray[np.intp], ends: Ends, since: int
    ) -> Extreme:
        """Return the earliest of the selected distances (e, s), with its time and robots."""
        pair, step = np.nonzero(which)
        steps = period[pair] * value.shape[1] + step
        first = int(steps.argmin())
        found = self._sign * float(value[pair[first], step[first]])
        robots = tuple(self._names[robot] for robot in ends[:, pair[first]].tolist())
        return Extreme(found, (since + int(steps[first]) + 1) * self._step, robots)
