"""Path lengths from one point to every cell of a window of the map."""

from __future__ import annotations

import math

import numpy as np
from scipy.ndimage import distance_transform_edt
from scipy.sparse import csr_array
from scipy.sparse.csgraph import dijkstra

from swarm_consensus.arrays import Array
from swarm_consensus.motion.mapping.tiles import CELL, FREE, OCCUPIED, Cells

_MOVES = np.array([(i, j) for i in (-1, 0, 1) for j in (-1, 0, 1) if i or j])
_ATTACHED = 1.0  # m, from the start to the nearest passable cell
_LEAST = 2.5 * CELL  # m of clearance, so that no move jumps over a wall


def travel_costs(cells: Cells, x: float, y: float, clearance: float, unknown: bool) -> Array:
    """Return the path length to each cell, m, from (x, y), m from the window's corner; infinite if there is no path.

    Paths keep `clearance`, m, from occupied cells, and cross `unknown` ones or not. The search runs on blocks of 2 by 2
    cells.
    """
    passable = cells != OCCUPIED
    if not passable.all():
        passable = CELL * distance_transform_edt(passable) >= max(clearance - 0.5 * CELL, _LEAST)
    if not unknown:
        passable &= cells == FREE
    nx, ny = cells.shape
    even = np.pad(passable, ((2, 2 + nx % 2), (2, 2 + ny % 2)))
    blocks = even[::2, ::2] | even[1::2, ::2] | even[::2, 1::2] | even[1::2, 1::2]
    nodes = np.flatnonzero(blocks)
    away = np.hypot(2.0 * CELL * (nodes // blocks.shape[1] - 0.5) - x, 2.0 * CELL * (nodes % blocks.shape[1] - 0.5) - y)
    if not len(nodes) or away.min() > _ATTACHED:
        return np.full(cells.shape, math.inf)
    start, count = int(away.argmin()), len(nodes)
    numbers = np.full(blocks.size, count, np.int32)  # all impassable blocks are one node without outgoing edges
    numbers[nodes] = np.arange(count)
    targets = numbers[nodes[:, None] + _MOVES @ (blocks.shape[1], 1)].ravel()
    rows = np.minimum(len(_MOVES) * np.arange(count + 2, dtype=np.int32), len(targets))
    graph = csr_array((np.tile(2.0 * CELL * np.hypot(*_MOVES.T), count), targets, rows), (count + 1, count + 1))
    lengths = dijkstra(graph, indices=[start])[0, numbers].reshape(blocks.shape)[1:, 1:] + away[start]
    return np.where(passable, lengths.repeat(2, 0).repeat(2, 1)[:nx, :ny], math.inf)
