"""The radio graph of a site with access points: all robots that reach one are linked, and the others are alone."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.stretch import Ends, Stretch
from swarm_consensus.network.access_points import AccessPoints
from swarm_consensus.utilities.arrays import Array


class AccessPointGraph:
    """Has the methods of `RadioGraph`. No guarantee concerns it, so it is evaluated once per control period."""

    def __init__(self, count: int, access_points: AccessPoints) -> None:
        self._access_points = access_points
        self.living = np.arange(count)

    def keep(self, alive: NDArray[np.bool_]) -> None:
        self.living = np.flatnonzero(alive)

    def update(self, seen: Stretch, near: Ends) -> tuple[Array, NDArray[np.int_]]:
        parts, count = self._parts(self._covered(seen)), len(self.living)
        return np.where((parts == 1) & (count > 1), float(count), 0.0), parts

    def watch(self, moves: Stretch, near: Ends) -> tuple[int, tuple[int, int, NDArray[np.intp]] | None]:
        covered, steps = self._covered(moves), moves.path.shape[1]
        parts = self._parts(covered)
        whole, first = int((parts <= 1).sum()) * steps, int((parts > 1).argmax())
        return whole, (first * steps, int(parts[first]), self.living[~covered[first]]) if parts[first] > 1 else None

    def _covered(self, stretch: Stretch) -> NDArray[np.bool_]:
        position = stretch.start[:, self.living]
        return self._access_points.cover(position.reshape(-1, 3)).reshape(position.shape[:2])

    @staticmethod
    def _parts(covered: NDArray[np.bool_]) -> NDArray[np.int_]:
        return np.asarray((~covered).sum(axis=1) + covered.any(axis=1))
