"""The worst distance between pairs of robots in a run, and the first violation of its bound."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.stretch import Ends, Stretch

ROUND_OFF = 1e-9  # m, tolerance for a distance that equals its bound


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
