"""The path lengths from a robot to all docks, with a fixed number of path searches in each tick but the first."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable

from swarm_consensus.utilities.arrays import Array

PER_TICK = 2  # paths that are measured again


class DockDistances:
    """`measure` returns the length of a path, and `docks` has the centres, (k, 2); m."""

    def __init__(self, measure: Callable[[Array, Array], float], docks: Array) -> None:
        self._measure = measure
        self._docks = deque(docks)  # the next one first
        self._lengths: deque[float] = deque(maxlen=len(docks))  # m, less `_travel` at that time
        self._travel = 0.0  # m
        self._place: Array | None = None

    def longest(self, place: Array) -> float:
        """Return the longest path from a place, m; 0 without any. An older one counts with the travel since then."""
        self._travel += 0.0 if self._place is None else math.dist(self._place, place)
        self._place = place.copy()
        for _ in range(min(PER_TICK, len(self._docks)) if self._lengths else len(self._docks)):
            self._lengths.append(self._measure(place, self._docks[0]) - self._travel)
            self._docks.rotate()
        return max([length + self._travel for length in self._lengths if math.isfinite(length)], default=0.0)
