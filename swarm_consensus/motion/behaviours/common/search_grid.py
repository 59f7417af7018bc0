"""The explored area as a grid, which every robot derives identically from the geofence.

Grids are merged by OR, so stale, duplicated and reordered notes are harmless. The whole grid is a bitmap that fits into
one note. The walls are known in advance. Distances are measured over traversable cells, which keep the clearance from
walls; the path itself comes from the path planner.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
import shapely
from numpy.typing import NDArray
from scipy.sparse import coo_array, csr_array
from scipy.sparse.csgraph import dijkstra

from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array, inner

SIGHT = 2.0  # m, default sensing range
TRACKING_MARGIN = 0.25  # m, subtracted from the sensing range to allow for tracking error
CELLS = 5600  # maximum number; 700 bytes as a bitmap
FINEST = 0.4  # m, minimum cell size
_MOVES = ((1, 0), (0, 1), (1, 1), (1, -1))


def cell_size(fence: Array) -> float:
    """Return the nominal cell size, m."""
    return max(FINEST, math.sqrt(float(np.prod(np.ptp(fence, axis=0))) / CELLS))


def unexplored_at(x: float, y: float) -> str:
    """Name unexplored space at a point, m, for `PreferredVelocity.unreachable`."""
    return f"unexplored space at [{x:.1f}, {y:.1f}]"


def min_sensing_range(fence: Array, clearance: float) -> float:
    """Return the minimum sensing range, m, to see into the corners of the area while keeping `clearance`, m."""
    return TRACKING_MARGIN + math.sqrt(2.0) * clearance + cell_size(fence)


def in_sight(here: Array, places: Array, sight: float, walls: shapely.Geometry) -> NDArray[np.bool_]:
    """Return which `places`, (k, 2) m, are within `sight`, m, of `here`, (2,) m, and not occluded by walls."""
    away = places - here
    seen = np.asarray(inner(away, away) <= sight * sight)
    if seen.any() and not walls.is_empty:
        near = np.flatnonzero(seen)
        ends = np.stack((np.broadcast_to(here, (len(near), 2)), places[near]), axis=1)
        seen[near] = ~shapely.intersects(walls, shapely.linestrings(ends))
    return seen


class SearchGrid:
    """One robot's grid of explored cells.

    `fence` has shape (m, 2), m. `obstacles` block both motion and view. `clearance` is the robot's minimum distance
    from them and `sight` its sensing range, m.
    """

    def __init__(self, fence: Array, obstacles: Sequence[Prism], clearance: float, sight: float = SIGHT) -> None:
        low, span, cell = fence.min(axis=0), np.ptp(fence, axis=0), cell_size(fence)
        self._near = min(0.6 * SIGHT, sight - TRACKING_MARGIN - 0.5 * cell)  # m, maximum range of a viewpoint
        shape = np.maximum(np.floor(span / cell).astype(int), 1)
        self._low, self._cell, self._shape = low, span / shape, shape
        self.centres: Array = low + self._cell * (np.indices(tuple(shape.tolist())).reshape(2, -1).T + 0.5)
        area = shapely.Polygon(fence)
        self._walls = shapely.union_all([shapely.Polygon(prism.polygon) for prism in obstacles])
        # the concavities of the geofence are obstacles too, since a straight path could leave it there
        self._blocked = self._walls.union(area.convex_hull.difference(area)).buffer(clearance)
        shapely.prepare(self._walls)
        shapely.prepare(self._blocked)
        to_see = shapely.contains_xy(area.difference(self._walls), *self.centres.T)
        traversable = shapely.contains_xy(area.buffer(-clearance).difference(self._blocked), *self.centres.T)
        self.seen: NDArray[np.bool_] = ~to_see  # cells inside walls count as explored
        self._traversable: NDArray[np.bool_] = np.asarray(traversable)
        self._graph = _grid_graph(self._traversable.reshape(shape), *self._cell.tolist())
        if self._cell.max() > 2.0 * clearance:
            self._graph = _without_blocked_moves(self._graph, self.centres, self._blocked)
        self._graph = csr_array(self._graph + self._graph.T)
        self._viewpoints = self._find_viewpoints(to_see)
        self._clearance = clearance
        self._avoiding_lost: csr_array[np.float64] | None = None  # the graph without moves near lost robots

    def avoid(self, lost: Sequence[Prism]) -> None:
        """Treat lost robots as obstacles to motion, but not to view."""
        berths = shapely.union_all([shapely.Polygon(prism.polygon) for prism in lost]).buffer(self._clearance)
        near, found = np.asarray(shapely.contains_xy(berths, *self.centres.T)), self._graph.tocoo()
        free = ~(near[found.row] | near[found.col])
        left = coo_array((found.data[free], (found.row[free], found.col[free])), shape=found.shape).tocsr()
        self._avoiding_lost = left if lost else None

    def observe(self, here: Array, sight: float) -> None:
        """Mark the cells visible from `here`, (2,) m, as explored."""
        unseen = np.flatnonzero(~self.seen)
        self.seen[unseen[in_sight(here, self.centres[unseen], sight, self._walls)]] = True

    def encode(self) -> bytes:
        """Encode the explored cells as a row-major bitmap."""
        return np.packbits(self.seen).tobytes()

    def merge(self, bitmap: bytes) -> bool:
        """Merge another robot's bitmap. Return False, without a change, if its size does not match."""
        if len(bitmap) != (len(self.seen) + 7) // 8:
            return False
        theirs = np.unpackbits(np.frombuffer(bitmap, dtype=np.uint8), count=len(self.seen)).astype(bool)
        self.seen |= theirs
        return True

    def distances(self, places: Array, cells: NDArray[np.intp] | slice = slice(None)) -> Array:
        """Return the grid distances to all cells from the first of `places`, (k, 2) m, and from the nearest other one.

        The result is (2, cells) m, infinite if unreachable. Paths avoid lost robots, unless that cuts the first place
        off from all of `cells`.
        """
        first, *others = [self.nearest_traversable(place) for place in places]
        graph = self._graph if self._avoiding_lost is None else self._avoiding_lost
        own = dijkstra(graph, indices=[first])[0]
        if self._avoiding_lost is not None and not np.isfinite(own[cells]).any():
            graph = self._graph
            own = dijkstra(graph, indices=[first])[0]
        rest = dijkstra(graph, indices=np.unique(others), min_only=True) if others else np.full(len(own), math.inf)
        return np.array((own, rest))

    def viewpoints(self) -> NDArray[np.intp]:
        """Return the frontier: the traversable cells from which an unexplored cell is visible at close range."""
        return np.unique(self._viewpoints[~self.seen & (self._viewpoints >= 0)])

    def nearest_traversable(self, place: Array) -> int:
        """Return the traversable cell nearest to `place`, (2,) m, or the nearest cell if none is traversable."""
        away = self.centres - place
        distance2 = inner(away, away)
        return int(
            np.where(self._traversable, distance2, np.inf).argmin() if self._traversable.any() else distance2.argmin()
        )

    def _find_viewpoints(self, to_see: NDArray[np.bool_]) -> NDArray[np.intp]:
        """Return for each cell the nearest traversable cell that sees it from well within range, or -1."""
        found = np.full(len(to_see), -1)
        found[self._traversable] = np.flatnonzero(self._traversable)
        candidates = np.flatnonzero(self._traversable)
        for cell in np.flatnonzero(to_see & ~self._traversable).tolist():
            seen = candidates[in_sight(self.centres[cell], self.centres[candidates], self._near, self._walls)]
            if len(seen):
                away = self.centres[seen] - self.centres[cell]
                found[cell] = seen[inner(away, away).argmin()]
        return found


def _grid_graph(free: NDArray[np.bool_], width: float, height: float) -> csr_array[np.float64]:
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


def _without_blocked_moves(
    graph: csr_array[np.float64], centres: Array, blocked: shapely.Geometry
) -> csr_array[np.float64]:
    """Remove the moves that cross `blocked`, since a thin wall can lie between two free cells.

    `graph` comes from `_grid_graph`, `centres` has shape (a b, 2), m, and `blocked` is the prepared, inflated walls.
    """
    found = graph.tocoo()
    ends = np.stack((centres[found.row], centres[found.col]), axis=1)
    free = ~shapely.intersects(blocked, shapely.linestrings(ends))
    return coo_array((found.data[free], (found.row[free], found.col[free])), shape=graph.shape).tocsr()
