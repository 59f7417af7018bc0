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

from swarm_consensus.arrays import Array, inner
from swarm_consensus.motion.planning.grid import moves, unhindered
from swarm_consensus.motion.safety.obstacles import Prism

SIGHT = 2.0  # m, default sensing range
STRAY = 0.25  # m, subtracted from the sensing range to allow for tracking error
CELLS = 5600  # maximum number; 700 bytes as a bitmap
FINEST = 0.4  # m, minimum cell size


def cell_size(fence: Array) -> float:
    """Return the nominal cell size, m."""
    return max(FINEST, math.sqrt(float(np.prod(np.ptp(fence, axis=0))) / CELLS))


def min_sensing_range(fence: Array, clearance: float) -> float:
    """Return the minimum sensing range, m, to see into the corners of the area while keeping `clearance`, m."""
    return STRAY + math.sqrt(2.0) * clearance + cell_size(fence)


def in_sight(here: Array, places: Array, sight: float, walls: shapely.Geometry) -> NDArray[np.bool_]:
    """Return which `places`, (k, 2) m, are within `sight`, m, of `here`, (2,) m, and not occluded by walls."""
    away = places - here
    seen = np.asarray(inner(away, away) <= sight * sight)
    if seen.any() and not walls.is_empty:
        near = np.flatnonzero(seen)
        ends = np.stack((np.broadcast_to(here, (len(near), 2)), places[near]), axis=1)
        seen[near] = ~shapely.intersects(walls, shapely.linestrings(ends))
    return seen


class AreaSurvey:
    """One robot's grid of explored cells.

    `fence` has shape (m, 2), m. `obstacles` block both motion and view. `clearance` is the robot's minimum distance
    from them and `sight` its sensing range, m.
    """

    def __init__(self, fence: Array, obstacles: Sequence[Prism], clearance: float, sight: float = SIGHT) -> None:
        low, span, cell = fence.min(axis=0), np.ptp(fence, axis=0), cell_size(fence)
        self._near = min(0.6 * SIGHT, sight - STRAY - 0.5 * cell)  # m, maximum range of a viewpoint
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
        self._graph = moves(self._traversable.reshape(shape), *self._cell.tolist())
        if self._cell.max() > 2.0 * clearance:
            self._graph = unhindered(self._graph, self.centres, self._blocked)
        self._viewpoints = self._find_viewpoints(to_see)
        self._clearance = clearance
        self._past_dead: csr_array[np.float64] | None = None  # the graph without moves near lost robots

    def bury(self, dead: Sequence[Prism]) -> None:
        """Treat lost robots as obstacles to motion, but not to view."""
        berths = shapely.union_all([shapely.Polygon(prism.polygon) for prism in dead]).buffer(self._clearance)
        near, found = np.asarray(shapely.contains_xy(berths, *self.centres.T)), self._graph.tocoo()
        free = ~(near[found.row] | near[found.col])
        left = coo_array((found.data[free], (found.row[free], found.col[free])), shape=found.shape).tocsr()
        self._past_dead = left if dead else None

    def look(self, here: Array, sight: float) -> None:
        """Mark the cells visible from `here`, (2,) m, as explored."""
        unseen = np.flatnonzero(~self.seen)
        self.seen[unseen[in_sight(here, self.centres[unseen], sight, self._walls)]] = True

    def words(self) -> bytes:
        """Encode the explored cells as a row-major bitmap."""
        return np.packbits(self.seen).tobytes()

    def merge(self, words: bytes) -> bool:
        """Merge another robot's bitmap. Return False, without a change, if its size does not match."""
        if len(words) != (len(self.seen) + 7) // 8:
            return False
        theirs = np.unpackbits(np.frombuffer(words, dtype=np.uint8), count=len(self.seen)).astype(bool)
        self.seen |= theirs
        return True

    def distances(self, places: Array, cells: NDArray[np.intp] | slice = slice(None)) -> Array:
        """Return the grid distance from each of `places`, (k, 2), to every cell, (k, cells) m; infinite if unreachable.

        Paths avoid lost robots, unless that cuts the first position off from all of `cells`.
        """
        starts = [self.nearest_traversable(place) for place in places]
        if self._past_dead is not None:
            length = np.asarray(dijkstra(self._past_dead, directed=False, indices=starts))
            if np.isfinite(length[0, cells]).any():
                return length
        return np.asarray(dijkstra(self._graph, directed=False, indices=starts))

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
