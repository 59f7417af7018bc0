"""Results over all ticks so far that take constant memory, however long the run is."""

from __future__ import annotations

import math
from typing import Any

import numpy as np

from swarm_consensus.arrays import Array

TIME_TOLERANCE = 1e-9  # s
_SUMMED_AT_ONCE = 8192  # values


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
