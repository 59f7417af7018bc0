"""A map cut into cells, and the moves between free ones: for counting what was seen, and how far off what is left is.

Ways to places don't lead over cells: `path_planner` finds them exactly, however narrow a door is.
"""

from __future__ import annotations

import math

import numpy as np
import shapely
from numpy.typing import NDArray
from scipy.sparse import coo_array, csr_array

from swarm_consensus.arrays import Array

_MOVES = ((1, 0), (0, 1), (1, 1), (1, -1))


def moves(free: NDArray[np.bool_], width: float, height: float) -> csr_array[np.float64]:
    """Lengths of the moves between free cells and their eight neighbours; a diagonal needs both its corners free.

    Parameters
    ----------
    free
        Shape (a, b); cell (i, j) has the number i b + j.
    width, height
        Of a cell along the first and the second axis, m.

    Returns
    -------
    csr_array
        Shape (a b, a b), m; each move once, from the lower column on.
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
    """Leave out moves that lead through what is blocked: between large cells a thin wall may stand that covers neither.

    Parameters
    ----------
    graph
        As `moves` returns it.
    centres
        Of the cells, shape (a b, 2), m.
    blocked
        Walls, widened by what is kept from them; prepared.
    """
    found = graph.tocoo()
    ends = np.stack((centres[found.row], centres[found.col]), axis=1)
    free = ~shapely.intersects(blocked, shapely.linestrings(ends))
    return coo_array((found.data[free], (found.row[free], found.col[free])), shape=graph.shape).tocsr()
