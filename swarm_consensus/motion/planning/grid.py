"""The 8-connected graph of an occupancy grid, for exploration. Paths come from `path_planner`, which is exact."""

from __future__ import annotations

import math

import numpy as np
import shapely
from numpy.typing import NDArray
from scipy.sparse import coo_array, csr_array

from swarm_consensus.arrays import Array

_MOVES = ((1, 0), (0, 1), (1, 1), (1, -1))


def moves(free: NDArray[np.bool_], width: float, height: float) -> csr_array[np.float64]:
    """Return the lengths of the moves between free cells, shape (a b, a b), m, each move once.

    `free` has shape (a, b), and cell (i, j) has the index i b + j. `width` and `height` are the cell size along the two
    axes, m. A diagonal move also needs both adjacent cells free.
    """
    number = np.arange(free.size).reshape(free.shape)
    rows, columns, lengths = [], [], []
    for dx, dy in _MOVES:
        here = (slice(0, -dx or None), slice(max(0, -dy), -dy if dy > 0 else None))
        there = (slice(dx, None), slice(max(0, dy), dy if dy < 0 else None))
        passable = free[here] & free[there]
        if dx and dy:
            passable &= free[here[0], there[1]] & free[there[0], here[1]]
        rows.append(number[here][passable])
        columns.append(number[there][passable])
        lengths.append(np.full(int(passable.sum()), math.hypot(dx * width, dy * height)))
    entries = (np.concatenate(lengths), (np.concatenate(rows), np.concatenate(columns)))
    return coo_array(entries, shape=(free.size, free.size)).tocsr()


def unhindered(graph: csr_array[np.float64], centres: Array, blocked: shapely.Geometry) -> csr_array[np.float64]:
    """Remove the moves that cross `blocked`, since a thin wall can lie between two free cells.

    `graph` comes from `moves`, `centres` has shape (a b, 2), m, and `blocked` is the prepared, inflated walls.
    """
    found = graph.tocoo()
    ends = np.stack((centres[found.row], centres[found.col]), axis=1)
    free = ~shapely.intersects(blocked, shapely.linestrings(ends))
    return coo_array((found.data[free], (found.row[free], found.col[free])), shape=graph.shape).tocsr()
