"""Line-of-sight checks between robots. The exact test runs only for lines that may have reached a wall."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.stretch import Ends, Stretch
from swarm_consensus.network.walls import Wall, cut_by_walls


class SightLines:
    """Tests the lines between robots against the walls that block the radio; `walls` may be empty."""

    def __init__(self, walls: Sequence[Wall]) -> None:
        self.walls = walls
        self._union = shapely.union_all([shapely.Polygon(corners) for corners, _ in walls])
        shapely.prepare(self._union)

    def cut(self, moves: Stretch, period: NDArray[np.intp], ends: Ends) -> NDArray[np.bool_]:
        """Return the steps, (e, s), at which a wall blocks the line of each of e pairs, each in its own period."""
        cut = np.zeros((len(period), moves.path.shape[1]), dtype=bool)
        if not (self.walls and len(period)):
            return cut
        count = moves.path.shape[2]
        pairs, which = np.unique(ends[0] * count + ends[1], return_inverse=True)
        clear = self._clear(moves.start[0, pairs // count], moves.start[0, pairs % count])
        unsure = np.flatnonzero(clear[which.ravel()] <= moves.strayed[period])
        period, ends = period[unsure], ends[:, unsure]
        close = self._clear(moves.start[period, ends[0]], moves.start[period, ends[1]]) <= moves.moved[period]
        period, ends = period[close], ends[:, close]
        first, second = (moves.path[period, :, end].reshape(-1, 3) for end in ends)
        cut[unsure[close]] = cut_by_walls(first, second, self.walls).reshape(-1, cut.shape[1])
        return cut

    def _clear(self, first: Array, second: Array) -> Array:
        """Return the planar distance from each segment, with ends (e, 3), to the nearest wall, (e,) m."""
        lines = shapely.linestrings(np.stack((first[:, :2], second[:, :2]), axis=1))
        return np.asarray(shapely.distance(lines, self._union))
