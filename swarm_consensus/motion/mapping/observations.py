"""The map layer that holds one robot's own observations."""

from __future__ import annotations

import math
import mmap
from itertools import product
from typing import Any, Final

import numpy as np
import shapely
from numpy.typing import DTypeLike, NDArray

from swarm_consensus.motion.mapping.tiles import CELL, FREE, OCCUPIED, SIDE, TILE, UNKNOWN, Cells, Key, Points, assemble
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array

MOST_TILES: Final = 2048  # 21,000 m2 in 70 MB; beyond that the tile that was seen longest ago is dropped
RANGE: Final = 15.0  # m, up to which returns are mapped
_FREE_RANGE: Final = 8.0  # m, up to which free space is; the cost grows with its square
_HITS_EVERY, _FREE_EVERY = 0.09, 0.19  # s between the scans of a scanner that are used for each
_LASTING: Final = 1.0  # s for which beams must end in a cell to tell an obstacle from a passer-by
_PAUSE: Final = 2.0  # s, the longest interval between those beams
_AREA: Final = TILE * TILE
_AROUND: Final = list(product(range(-6, 8), repeat=2))  # offsets of the tiles that a scan of `RANGE` can reach


def free_range(model: ScannerModel) -> float:
    """Return about how far a scanner maps free space, m."""
    resolved = math.inf if model.wide_beams else model.thinnest * model.beams / model.field_of_view
    return min(model.range, resolved, _FREE_RANGE)


def returns_of(scan: Scan) -> Points:
    """Return the ends of the beams within `RANGE`, m, the nearest last: in each cell the last one counts."""
    beams = (scan.ranges <= RANGE).nonzero()[0]
    return np.asarray(scan.points().view(complex)[:, 0][beams[(-scan.ranges[beams]).argsort(kind="stable")]])


def off_robots(points: Points, robots: Array, error: float) -> Points:
    """Return the points further than `error`, m, from all `robots`: (k, 5) m, both ends of a segment and a radius."""
    if not len(robots) or not len(points):
        return points
    start, along = robots[:, 0] + 1j * robots[:, 1], (robots[:, 2:4] - robots[:, :2]) @ (1.0, 1.0j)
    offset = points[:, None] - start
    share = ((offset * along.conj()).real / np.maximum(np.abs(along) ** 2, 1e-12)).clip(0.0, 1.0)
    return np.asarray(points[(np.abs(offset - share * along) > robots[:, 4] + error).all(axis=1)])


def _reserved(dtype: DTypeLike) -> NDArray[Any]:
    """Return zeros for the cells of `MOST_TILES` tiles, which take memory only once they are written.

    An array that grows would be copied within one tick. `np.zeros` writes all of a block that the heap has used before.
    """
    size = MOST_TILES * _AREA * np.dtype(dtype).itemsize
    return np.frombuffer(mmap.mmap(-1, size, access=mmap.ACCESS_COPY), dtype)


class Observations:
    """A cell is free if one scan showed all of it empty.

    It is occupied once beams have ended in it for a second, so a person who walks by is not mapped. One beam is enough
    for an unknown cell so near that it would be free if nothing were there.

    Attributes
    ----------
    changes
        For each tile, the `version` at which one of its cells last changed state.
    foreign
        Other robots' territories, m. A return on a free cell in them is not mapped: it is probably their holder.
    """

    def __init__(self) -> None:
        self.changes: dict[Key, int] = {}
        self.version = 0
        self.foreign: shapely.Geometry = shapely.Polygon()
        self.touched: set[Key] = set()  # tiles that changed; the reader empties it
        self._slots: dict[Key, int] = {}  # the place of each tile in the arrays below
        self._keys: dict[int, Key] = {}  # the inverse
        self._used: dict[tuple[int, float], float] = {}  # by scanner and interval: the time of the last scan used
        self._states: Cells = _reserved(np.uint8)
        self._before: Cells = _reserved(np.uint8)  # the state of an occupied cell before the first return
        self._seen: Array = _reserved(np.float64)  # s
        self._since: Array = _reserved(np.float64)  # s, of the first return
        self._last: Array = _reserved(np.float64)  # s, of the last one
        self._hits = _reserved(np.complex64)  # m, the average return, from the corner of its cell

    def states(self, key: Key) -> Cells | None:
        """Return a view of a tile's states, (TILE, TILE)."""
        slot = self._slots.get(key)
        return None if slot is None else self._states.reshape(-1, TILE, TILE)[slot]

    def ever_free(self, key: Key) -> Cells | None:
        """Return 1 for the cells of a tile that a scan has shown to be empty, even if they are occupied by now."""
        states = self.states(key)
        if states is None:
            return None
        before = self._before.reshape(-1, TILE, TILE)[self._slots[key]]
        return np.asarray(np.where(states == OCCUPIED, before, states) == FREE, np.uint8)

    def seen(self, key: Key) -> Array | None:
        """Return a view of when each cell of a tile was last observed, (TILE, TILE) s."""
        slot = self._slots.get(key)
        return None if slot is None else self._seen.reshape(-1, TILE, TILE)[slot]

    def returns(self, key: Key, cells: NDArray[np.intp]) -> tuple[NDArray[np.bool_], Points, Array, Array]:
        """Return which cells of a tile, by flat index, are occupied, and three arrays for these.

        They hold the average return from the cell's corner, m, and the times of the first and the last one, s.
        """
        cells = cells + self._slots[key] * _AREA
        occupied = self._states[cells] == OCCUPIED
        cells = cells[occupied]
        return occupied, self._hits[cells].astype(complex), self._since[cells], self._seen[cells]

    def window(self, i: int, j: int, nx: int, ny: int) -> Cells:
        """Return the states of the (nx, ny) cells from cell (i, j) on."""
        return assemble(self.states, i, j, nx, ny)

    def clear(self) -> None:
        """Forget all observations, as after a jump of the localisation."""
        self._states[: len(self._slots) * _AREA] = UNKNOWN
        self.version += 1
        self.changes = dict.fromkeys(self.changes, self.version)
        self.touched.update(self._slots)

    def is_due(self, scan: Scan, interval: float = _HITS_EVERY) -> bool:
        """Return whether enough time has passed since the last scan that was used."""
        return abs(scan.time - self._used.get((scan.scanner, interval), -math.inf)) >= interval

    def add(self, scan: Scan, model: ScannerModel, robots: Array) -> None:
        """Map a cleaned scan. Returns on `robots`, as in `off_robots`, are left out."""
        self.add_returns(off_robots(returns_of(scan), robots, model.error), scan, model)
        if self.is_due(scan, _FREE_EVERY):
            self._used[scan.scanner, _FREE_EVERY] = scan.time
            self._carve(ScanCoverage(scan, model), scan.time)

    def add_returns(self, points: Points, scan: Scan, model: ScannerModel) -> None:
        """Map some of the `returns_of` a scan, and no free space."""
        self._used[scan.scanner, _HITS_EVERY] = scan.time
        if len(points):
            resolved = math.inf if model.wide_beams else model.thinnest / scan.step
            self._mark(points, np.abs(points - complex(*scan.position[:2])) < resolved, scan.time)

    def _mark(self, points: Points, is_near: NDArray[np.bool_], time: float) -> None:
        i, j = np.floor(points.real / CELL).astype(np.intp), np.floor(points.imag / CELL).astype(np.intp)
        cells, hits = self._indices(i, j), points - CELL * (i + 1j * j)
        states = self._states[cells]
        is_new = (states != OCCUPIED) & (self._last[cells] < time - _PAUSE)
        self._hits[cells] = np.where(is_new, hits, 0.75 * self._hits[cells] + 0.25 * hits)
        self._since[cells[is_new]], self._last[cells] = time, time
        lasts = (self._since[cells] <= time - _LASTING) | (is_near & (states == UNKNOWN))
        if not self.foreign.is_empty:
            lasts[states == FREE] &= ~shapely.contains_xy(self.foreign, points.real, points.imag)[states == FREE]
        new = cells[lasts & (states != OCCUPIED)]
        self._seen[cells[lasts | (states == OCCUPIED)]], self._before[new] = time, self._states[new]
        self._set(new, OCCUPIED)

    def _carve(self, sweep: ScanCoverage, time: float) -> None:
        """Mark the free cells, and drop the returns of obstacles that have gone."""
        west, south, east, north = [math.floor(side / CELL) for side in sweep.bounds(_FREE_RANGE)]
        columns, rows = np.arange(west, east + 1, dtype=np.float64), np.arange(south, north + 1, dtype=np.float64)
        free = sweep.covered(sweep.free, CELL * (columns[:, None] + 0.5), CELL * (rows + 0.5), CELL / math.sqrt(2.0))
        if len(free):
            i = free // len(rows)
            cells = self._indices(west + i, south + free - i * len(rows))
            self._seen[cells], self._last[cells] = time, -math.inf
            self._set(cells[self._states[cells] != FREE], FREE)
        column, row = math.floor(sweep.x / SIDE), math.floor(sweep.y / SIDE)
        keys = [key for i, j in _AROUND if (key := (column + i, row + j)) in self._slots]
        if not keys:
            return
        corners = SIDE * (np.array(keys) @ np.array((1.0, 1.0j)))
        near = np.abs(corners - complex(sweep.x, sweep.y)) < RANGE + 1.5 * SIDE
        slots = np.array([self._slots[key] for key in keys])[near]
        tile, cell = np.divmod(np.flatnonzero(self._states.reshape(-1, _AREA)[slots] == OCCUPIED), _AREA)
        cells = slots[tile] * _AREA + cell
        hits: Points = corners[near][tile] + CELL * (cell // TILE + 1j * (cell % TILE)) + self._hits[cells]
        gone = cells[sweep.covered(sweep.passed, hits.real, hits.imag, 0.0)]
        self._seen[gone], self._last[gone] = time, -math.inf
        self._set(gone, self._before[gone])

    def _set(self, cells: NDArray[np.intp], states: Cells | int) -> None:
        if not len(cells):
            return
        self.version += 1
        self._states[cells] = states
        keys = [self._keys[slot] for slot in set((cells // _AREA).tolist())]
        self.changes.update(dict.fromkeys(keys, self.version))
        self.touched.update(keys)

    def _indices(self, i: NDArray[np.intp], j: NDArray[np.intp]) -> NDArray[np.intp]:
        """Return the places of cells in the arrays, and allocate their tiles."""
        column, row = i // TILE, j // TILE
        west, south = int(column.min()), int(row.min())
        rows = int(row.max()) - south + 1
        tiles = (column - west) * rows + (row - south)
        slots = np.bincount(tiles)
        for tile in np.flatnonzero(slots).tolist():
            slots[tile] = self._slot((west + tile // rows, south + tile % rows))
        return np.asarray(slots[tiles] * _AREA + (i - column * TILE) * TILE + (j - row * TILE))

    def _slot(self, key: Key) -> int:
        slot = self._slots.pop(key, len(self._slots))  # inserted again below, so that the order is that of use
        if slot == MOST_TILES:
            oldest = next(iter(self._slots))
            slot = self._slots.pop(oldest)
            self._states[slot * _AREA : (slot + 1) * _AREA] = UNKNOWN
            self.changes.pop(oldest, None)
            self.touched.add(oldest)
        elif slot == len(self._keys):
            self._last[slot * _AREA : (slot + 1) * _AREA] = -math.inf
        self._slots[key], self._keys[slot] = slot, key
        return slot


class ScanCoverage:
    """The sectors between the valid beams of a cleaned scan.

    A sector of angle g is empty up to (1 - g) times the shorter of its two beams, which leaves room for a corner
    between them, and only as far as the thinnest obstacle cannot slip between them.
    """

    def __init__(self, scan: Scan, model: ScannerModel) -> None:
        half = 0.5 * scan.time_increment * len(scan.ranges)  # s, to the middle of the sweep
        self.x, self.y = scan.position[0] + scan.velocity[0] * half, scan.position[1] + scan.velocity[1] * half
        self._error = model.error + math.hypot(*scan.velocity) * abs(half)
        self._first, self._step = scan.heading + scan.angle_min, scan.step
        self._turn = math.tau / scan.step  # sectors in a full turn
        count = max(math.ceil(self._turn - 1e-6), len(scan.ranges))
        valid = np.flatnonzero(~np.isnan(scan.ranges))
        ranges = np.minimum(scan.ranges[valid], scan.range_max)
        gaps = np.diff(valid, append=valid[0] + count)
        angles = gaps * scan.step
        shorter, share = np.minimum(ranges, np.append(ranges[1:], ranges[0])), np.maximum(1.0 - angles, 0.0)
        resolved = model.thinnest / angles
        if model.wide_beams:
            resolved[gaps == 1], share[gaps == 1] = math.inf, 1.0
        sectors = np.repeat(np.arange(len(valid)), gaps)[np.arange(count) - valid[0]]
        self.passed: Array = (shorter * share)[sectors]  # m, how far the beams of each sector go
        self.free: Array = (np.minimum(shorter, resolved) * share)[sectors]  # m, how far it is certainly empty

    def bounds(self, most: float) -> tuple[float, float, float, float]:
        """Return the box around the free space within `most`, m: west, south, east, north."""
        angles, free = self._first + self._step * np.arange(len(self.free)), np.minimum(self.free, most)
        x, y = self.x + free * np.cos(angles), self.y + free * np.sin(angles)
        return min(x.min(), self.x), min(y.min(), self.y), max(x.max(), self.x), max(y.max(), self.y)

    def covered(self, ranges: Array, x: Array, y: Array, radius: float) -> NDArray[np.intp]:
        """Return the flat indices of the discs about (x, y), m, that lie wholly within `free` or `passed`."""
        east, north = (x - self.x).astype(np.float32), (y - self.y).astype(np.float32)
        radius, count = radius + self._error, len(ranges)
        distance = np.sqrt(east * east + north * north).ravel()
        middle = (np.arctan2(north, east).ravel() + (-self._first) % math.tau + math.tau) / self._step
        middle -= self._turn * np.floor(middle / self._turn)
        near = np.flatnonzero(distance + radius <= ranges.take(middle.astype(np.intp), mode="clip"))
        if not len(near):
            return near
        distance, middle = distance[near], middle[near]
        half = np.where(distance > radius, np.arcsin(radius / np.maximum(distance, radius)), math.pi) / self._step
        low = middle - half + self._turn * (middle < half)
        first = low.astype(np.intp)
        width = np.minimum((low + 2.0 * half + (count - self._turn)).astype(np.intp) - first + 1, count)
        # A sparse table: row k holds the minimum of the 2^k sectors from each one on.
        level = np.frexp(width.astype(np.float32))[1] - 1
        table = np.tile(np.concatenate((ranges, ranges, ranges[:1])), (int(level.max()) + 1, 1))
        for k in range(1, len(table)):
            shift = 1 << (k - 1)
            np.minimum(table[k - 1, :-shift], table[k - 1, shift:], out=table[k, :-shift])
        first += level * table.shape[1]
        least = np.minimum(table.take(first), table.take(first + width - (1 << level)))
        return np.asarray(near[distance + radius <= least])
