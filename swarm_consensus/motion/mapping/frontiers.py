"""The search for frontiers, where free space borders on unknown space, in steps of bounded size.

Each function that returns `Work` is a generator. It handles one tile, one strip of the grid or one wavefront at a time,
and yields the cost of that step, so that its caller can pause it until the next tick. A cost of 1 is one simple pass
over one cell, about 10 ns. The result does not depend on where the pauses are.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from itertools import product
from typing import Any, TypeAlias

import numpy as np
from numpy.typing import NDArray
from scipy.ndimage import distance_transform_edt, label
from scipy.sparse import coo_array
from scipy.sparse.csgraph import connected_components

from swarm_consensus.motion.mapping.merge import grown
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.static_layer import StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL, FREE, OCCUPIED, TILE, UNKNOWN, Cells, Points
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

Mask: TypeAlias = NDArray[np.bool_]

BLOCK = 2.0 * CELL  # m, side of the squares on which paths are searched
SPACING = 5  # cells; one target stands for the frontier in a square of this side
STRIP = 20_000  # cells in one step, but at least 10 rows
_FRONT = 2000  # blocks that one step of the path search expands
_MOVES = np.array([(i, j) for i in (-1, 0, 1) for j in (-1, 0, 1) if i or j])
_ATTACHED = 1.0  # m, from the start to the nearest passable cell
_LEAST = 2.5 * CELL  # m of clearance, so that no move jumps over a wall
_NOOK = 25  # cells; less unknown space that the robot would fit into is not reported as unreachable
_AROUND = np.arange(-9, 10, 2)  # cells from a target along both axes, that its openness samples
_RIM = 10  # cells around the mapped tiles, so that the frontier at their edge is found


def window(site: SiteMap, borders: StaticLayer | None, low: NDArray[np.intp], high: NDArray[np.intp]) -> Work[Cells]:
    """Return the cells from `low` up to `high`, in which all that `borders` close is occupied."""
    (west, south), (east, north) = (low // TILE).tolist(), ((high - 1) // TILE + 1).tolist()
    cells = np.empty((east - west, TILE, north - south, TILE), np.uint8)
    for key in product(range(west, east), range(south, north)):
        before = site.computed + (borders.rasterised if borders else 0)
        cells[key[0] - west, :, key[1] - south] = (
            site.tile(key) if borders is None else np.maximum(site.tile(key), borders.tile(key))
        )
        yield 500 + 8000 * (site.computed + (borders.rasterised if borders else 0) - before)
    (i, j), (nx, ny) = low % TILE, high - low
    return cells.reshape(len(cells) * TILE, -1)[i : i + nx, j : j + ny]


def open_blocks(cells: Cells, clearance: float) -> Work[tuple[Mask, Array]]:
    """Return the cells that keep `clearance`, m, from occupied ones, and the blocks of 2 by 2 cells for `flood`."""
    passable, ny = (yield from clear_of_walls(cells, max(clearance - 0.5 * CELL, _LEAST))), cells.shape[1]
    lengths = np.empty(((len(cells) + 1) // 2 + 2, (ny + 1) // 2 + 2))  # -1 on the rim and where impassable
    lengths[[0, -1]] = -1.0
    for strip in _strips(cells):
        even = np.pad(passable[strip], ((0, len(passable[strip]) % 2), (2, 2 + ny % 2)))
        blocks = even[::2, ::2] | even[1::2, ::2] | even[::2, 1::2] | even[1::2, 1::2]
        lengths[1 + strip.start // 2 :][: len(blocks)] = np.where(blocks, math.inf, -1.0)
        yield even.size
    return passable, lengths


def travel_costs(cells: Cells, x: float, y: float, clearance: float) -> Work[Array]:
    """Return the path length to each cell, m, from (x, y), m from the window's corner; infinite if there is no path.

    Paths keep `clearance`, m, from occupied cells, and may cross unknown ones.
    """
    (passable, lengths), ny = (yield from open_blocks(cells, clearance)), cells.shape[1]
    span = math.ceil(_ATTACHED / CELL) + 3
    west, south = (max(math.floor(each / CELL) - span, 0) // 2 for each in (x, y))
    i, j = np.nonzero(lengths[west : west + span + 2, south : south + span + 2] > 0.0)
    away = np.hypot(2.0 * CELL * (west + i - 0.5) - x, 2.0 * CELL * (south + j - 0.5) - y)
    if (nearest := away.min(initial=math.inf)) <= _ATTACHED:
        yield from flood(lengths, ((west + i) * lengths.shape[1] + south + j)[[away.argmin()]])
    costs = np.empty(cells.shape)
    for strip in _strips(cells):
        doubled = (lengths[1 + strip.start // 2 : 1 + strip.stop // 2, 1:] + nearest).repeat(2, 0).repeat(2, 1)
        costs[strip] = np.where(passable[strip], doubled[: len(costs[strip]), :ny], math.inf)
        yield doubled.size
    return costs


def flood(lengths: Array, front: NDArray[np.intp], parents: NDArray[np.intp] | None = None) -> Work[None]:
    """Lower the lengths, m, to those of the shortest paths from flat indices, one wavefront at a time (Moore, 1959).

    `parents` receives the flat index of the block from which each is reached.
    """
    flat, moves, steps = lengths.ravel(), _MOVES @ (lengths.shape[1], 1), BLOCK * np.hypot(*_MOVES.T)
    flat[front], places = 0.0, np.empty(flat.shape, np.intp)
    while len(front):
        now = front[:_FRONT]
        reached: NDArray[np.intp] = (moves[:, None] + now).ravel().astype(np.intp, copy=False)
        offered = (steps[:, None] + flat[now]).ravel()
        better = np.flatnonzero(offered < flat[reached])
        reached = reached[better]
        np.minimum.at(flat, reached, offered[better])
        if parents is not None:
            best = offered[better] == flat[reached]
            parents[reached[best]] = now[better[best] % len(now)]
        places[reached] = better  # of repeated blocks, one remains
        front = np.concatenate((front[_FRONT:], reached[places[reached] == better]))
        yield 3000 + 20 * len(now)


class Frontiers:
    """The targets for a robot at `here` in the part of the map that is within `radius`, m, along both axes.

    Slivers along walls, the space beyond the fence or `borders`, and everything behind too narrow a gap are no
    frontier. Points are complex numbers, x + iy, m. Run `search` first.

    Attributes
    ----------
    places, costs, areas
        For each target its position, the length of the path to it, m, and the area of its unknown region, m^2.
    openness
        The share of such regions in the square metres around each target: about a half at a wide frontier.
    is_whole
        Whether the whole map is searched.
    """

    def __init__(self, site: SiteMap, here: complex, radius: float, borders: StaticLayer | None = None) -> None:
        self._borders = borders
        i, j, nx, ny = site.bounds()
        first, last = np.array((i, j)) - _RIM, np.array((i + nx, j + ny)) + _RIM
        centre, half = np.floor(np.array((here.real, here.imag)) / CELL).astype(int), math.ceil(radius / CELL)
        self._low, self._high = np.clip(first, centre - half, centre), np.clip(last, centre + 1, centre + half)
        self.is_whole = bool((self._low <= first).all() and (self._high >= last).all())
        self._site, self._here, self._corner = site, here, CELL * complex(*self._low.tolist())

    def search(self, slack: float = 0.0) -> Work[None]:
        """Find the targets. Paths may come `slack`, m, nearer to walls than the clearance."""
        cells = self._cells = yield from window(self._site, self._borders, self._low, self._high)
        start = self._here - self._corner
        self._clearance = self._site.clearance - slack
        # The nearest unknown cell is reached through known space anyway, and the robot's own cells may be unknown.
        costs = self._costs = yield from travel_costs(cells, start.real, start.imag, self._clearance)
        # without what is narrower than 3 cells
        self._unknown = yield from _locally(lambda part: grown(~grown(part != UNKNOWN, 1), 1), 2, cells)
        self._beside_free = yield from _locally(lambda part: grown(part == FREE, 1), 1, cells)
        stands = None
        if slack:
            _, stands, halo = yield from self._stands()
            costs = yield from _locally(_shifted, halo, costs, stands)
        sizes = yield from _region_sizes(
            (yield from _locally(lambda a, b: a & np.isfinite(b), 0, self._unknown, costs))
        )
        (west, south), ny, found = self._low.tolist(), cells.shape[1], []
        for strip in _strips(cells, west % SPACING):
            frontier = strip.start * ny + np.flatnonzero((sizes[strip] > 0) & self._beside_free[strip])
            frontier = frontier[np.argsort(costs.take(frontier), kind="stable")]
            squares = (frontier // ny + west) // SPACING * ny + (frontier % ny + south) // SPACING
            found.append(frontier[np.unique(squares, return_index=True)[1]])
            yield sizes[strip].size + 20 * len(frontier)
        targets = np.concatenate(found)
        self.places = self._places(targets if stands is None else targets + stands.take(targets))
        self.costs: Array = costs.take(targets)
        self.areas: Array = CELL**2 * sizes.take(targets).astype(float)
        x, y = np.divmod(targets, ny)
        columns, rows = x[:, None, None] + _AROUND[:, None], y[:, None, None] + _AROUND
        around = np.ravel_multi_index((columns, rows), sizes.shape, "clip")
        self.openness: Array = (sizes.take(around) > 0).mean(axis=(1, 2))
        yield 2 * around.size

    def _places(self, cells: NDArray[np.intp]) -> Points:
        """Return the centres of cells, given by flat index."""
        x, y = np.divmod(cells, self._cells.shape[1])
        return np.asarray(self._corner + CELL * (x + 0.5 + 1j * (y + 0.5)))

    def _stands(self) -> Work[tuple[Mask, NDArray[np.intp], int]]:
        """Return where the robot's centre fits, and from where each cell is explored, as an offset of its flat index.

        That is the cell itself, except in an unknown region that only the robot's body fits into. The third result is
        the most rows that an offset spans.
        """
        reach = self._site.clearance - CELL
        fits, halo = (yield from clear_of_walls(self._cells, self._site.clearance)), math.ceil(reach / CELL) + 1
        within = yield from _locally(lambda a, b: a & _near(b, reach), halo, self._unknown, fits, cost=2)
        sizes = yield from _region_sizes(within)
        return fits, (yield from _locally(_offsets, halo, fits, sizes, cost=12)), halo

    def unexplored(self, robots: Points, radii: Array) -> Work[complex | None]:
        """Return a place in the largest unknown region beside free space that the robot fits into, reachable or not.

        In a room that the robot cannot enter, it is enough that its body fits. The floor within `radii`, m, of `robots`
        does not count.
        """
        fits, stands, halo = yield from self._stands()
        cut_off = yield from _locally(lambda a, b, c: _shifted(a & np.isinf(b), c), halo, fits, self._costs, stands)
        sizes = yield from _region_sizes(
            (yield from _locally(lambda a, b, c: a & (b | c), 0, self._unknown, fits, cut_off))
        )
        largest, found = _NOOK - 1, None
        for strip in _strips(sizes):
            cells = strip.start * sizes.shape[1] + np.flatnonzero((sizes[strip] > largest) & self._beside_free[strip])
            places = self._places(cells)
            counted = sizes.take(cells) * (np.abs(places[:, None] - robots) >= radii).all(axis=1)
            if counted.any():
                largest, found = counted.max(), complex(places[counted.argmax()])
            yield sizes[strip].size + 2 * len(cells) * len(robots)
        return found

    def within(self, radius: float) -> tuple[Cells, Mask, complex]:
        """Return the cells within `radius`, m, along both axes, those that the robot can reach, and their corner."""
        centre, half = (self._here - self._corner) / CELL, math.ceil(radius / CELL)
        west, south = max(int(centre.real) - half, 0), max(int(centre.imag) - half, 0)
        part = np.s_[west : int(centre.real) + half, south : int(centre.imag) + half]
        return self._cells[part], np.isfinite(self._costs[part]), self._corner + CELL * complex(west, south)

    def costs_to(self, target: complex, places: Points) -> Work[Array]:
        """Return the length of the path to a target from each of some places that the robot can reach, m."""
        start, cells = target - self._corner, (places - self._corner) / CELL
        costs = yield from travel_costs(self._cells, start.real, start.imag, self._clearance)
        return np.asarray(costs[cells.real.astype(np.intp), cells.imag.astype(np.intp)])


def _strips(grid: NDArray[Any], shift: int = 0) -> list[slice]:
    """Cut a grid into strips whose borders are `shift` rows before a multiple of `SPACING` and of 2."""
    rows = 2 * SPACING * max(STRIP // (2 * SPACING * grid.shape[1]), 1)
    return [slice(max(start, 0), start + rows) for start in range(-shift, len(grid), rows)]


def _locally(function: Callable[..., Any], halo: int, *grids: NDArray[Any], cost: int = 1) -> Work[NDArray[Any]]:
    """Return a function of grids whose value in a cell depends only on the cells within `halo` rows."""
    result = np.empty(0)
    for strip in _strips(grids[0]):
        first = max(strip.start - halo, 0)
        part = function(*[grid[first : strip.stop + halo] for grid in grids])
        if not strip.start:
            result = np.empty(grids[0].shape, part.dtype)
        result[strip] = part[strip.start - first : strip.stop - first]
        yield cost * part.size
    return result


def clear_of_walls(cells: Cells, distance: float) -> Work[Mask]:
    """Return the cells that are at least `distance`, m, from all occupied ones."""
    return _locally(lambda part: ~_near(part == OCCUPIED, distance), math.ceil(distance / CELL), cells, cost=2)


def _near(mask: Mask, distance: float) -> Mask:
    """Dilate a mask by an open disc of this radius, m, row by row from the disc's rim to its centre."""
    near, wide, width = np.zeros_like(mask), mask.copy(), 1
    for row in [row for row in range(math.ceil(distance / CELL), -1, -1) if CELL * row < distance]:
        while CELL * math.sqrt(row * row + width * width) < distance:
            wide[:, width:] |= mask[:, :-width]
            wide[:, :-width] |= mask[:, width:]
            width += 1
        near[row:] |= wide[: -row or None]
        near[: -row or None] |= wide[row:]
    return near


def _offsets(fits: Mask, sizes: NDArray[np.int32]) -> NDArray[np.intp]:
    """Return the offset of the flat index to the nearest cell that `fits` in regions of `_NOOK` cells, else 0."""
    i, j = distance_transform_edt(~fits, return_distances=False, return_indices=True) - np.indices(fits.shape)
    return np.asarray(np.where(sizes >= _NOOK, i * fits.shape[1] + j, 0))


def _shifted(grid: NDArray[Any], offsets: NDArray[np.intp]) -> NDArray[Any]:
    return np.asarray(grid.take(np.arange(grid.size).reshape(grid.shape) + offsets, mode="clip"))


def _region_sizes(mask: Mask) -> Work[NDArray[np.int32]]:
    """Return the number of cells in each cell's connected region of a mask; 0 outside the mask."""
    labels, joins, total = np.empty(mask.shape, np.int32), [], 1
    counts: list[NDArray[Any]] = [np.zeros(1, np.intp)]
    for strip in _strips(mask):
        part, count = label(mask[strip])
        labels[strip] = (part + (total - 1)) * mask[strip]
        counts.append(np.bincount(part.ravel())[1:])
        total += count
        if strip.start:
            border = labels[strip.start - 1 : strip.start + 1]
            joins.append(border[:, border.all(axis=0) & np.diff(border, prepend=0).any(axis=0)])
        yield 3 * part.size
    sizes = np.concatenate(counts)
    if joins:
        first, second = np.hstack(joins)
        regions = connected_components(coo_array((np.ones(len(first)), (first, second)), (total, total)), False)[1]
        sizes = np.bincount(regions, sizes)[regions]
        yield 30_000 + 10 * total
    return (yield from _locally(sizes.astype(np.int32).take, 0, labels))
