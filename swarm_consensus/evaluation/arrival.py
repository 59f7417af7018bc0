"""When each robot arrived at its goal, and how far away it was after the deadline."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from swarm_consensus.evaluation.running import ROUND_OFF
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class ArrivalRecord:
    """Running results for n robots; each array has shape (n,)."""

    within: float  # m, tolerance of an arrival
    since: Array  # s, from when a robot has stayed within the tolerance; NaN if it is not there
    farthest: Array  # m, largest distance after the deadline; -inf if there is none
    farthest_at: Array  # s
    first_away: Array  # s, first time after the deadline outside the tolerance; inf if there is none

    @classmethod
    def start(cls, count: int, within: float) -> ArrivalRecord:
        """Return the record before the first tick."""
        return cls(within, np.full(count, np.nan), np.full(count, -np.inf), np.zeros(count), np.full(count, np.inf))

    def after(self, times: Array, distance: Array, deadline: float) -> ArrivalRecord:
        """Return the record after t more ticks: their times, s, and the distances, (t, n) m, NaN without power."""
        away = ~(distance <= self.within + ROUND_OFF)
        back = np.append(times, np.nan)[len(times) - away[::-1].argmax(axis=0)]
        since = np.where(away.any(axis=0), back, np.fmin(self.since, times[0]))
        judged = np.where((times >= deadline)[:, None] & ~np.isnan(distance), distance, -np.inf)
        farthest = np.maximum(self.farthest, judged.max(axis=0))
        farthest_at = np.where(farthest > self.farthest, times[judged.argmax(axis=0)], self.farthest_at)
        first_away = np.where(judged > self.within + ROUND_OFF, times[:, None], np.inf).min(axis=0)
        return ArrivalRecord(self.within, since, farthest, farthest_at, np.minimum(self.first_away, first_away))

    def forgetting(self, robots: list[int]) -> ArrivalRecord:
        """Return the record without what some robots did after the deadline."""
        farthest, first_away = self.farthest.copy(), self.first_away.copy()
        farthest[robots], first_away[robots] = -np.inf, np.inf
        return ArrivalRecord(self.within, self.since, farthest, self.farthest_at, first_away)
