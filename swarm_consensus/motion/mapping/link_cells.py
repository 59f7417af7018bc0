"""The free cells along a link, in a few bytes, so that each end can use what the other one has seen.

A link runs between two cells. It is cut into slices, and a message gives for each slice how many cells are free on
either side. The arithmetic is in integers, so the receiver gets only cells that the sender has seen to be free.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable
from functools import lru_cache
from typing import Annotated, Final, TypeAlias

import msgspec
import numpy as np
from numpy.typing import NDArray

from swarm_consensus.motion.mapping.tiles import TILE, Cells, Key, assemble

_WIDTH: Final = 12  # cells on either side; fits into four bits
_SLICE: Final = 4  # cells
_BEYOND: Final = 2  # slices beyond either end
_Index = Annotated[int, msgspec.Meta(ge=-(10**8), le=10**8)]
_Layout: TypeAlias = tuple[tuple[int, int, int, int], NDArray[np.intp], NDArray[np.intp], int]
Layer: TypeAlias = Callable[[Key], Cells | None]  # tiles that are 1 where a cell is free


class LinkCells(msgspec.Struct, array_like=True, frozen=True):
    start: tuple[_Index, _Index]
    end: tuple[_Index, _Index]
    widths: bytes  # per slice: 16 times the width on the left, plus that on the right


def free_along(free: Layer, start: Key, end: Key) -> LinkCells:
    """Return the free cells of a layer along the link between two cells."""
    box, slots, sides, count = _layout(start, end)
    blocked = (assemble(free, *box) == 0) & (sides < _WIDTH)
    widths = np.full(2 * count, _WIDTH)
    np.minimum.at(widths, slots[blocked], sides[blocked])
    return LinkCells(start, end, (16 * widths[::2] + widths[1::2]).astype(np.uint8).tobytes())


def add_to(tiles: dict[Key, Cells], cells: LinkCells) -> None:
    """Mark the cells as free. A message with the wrong number of slices is ignored."""
    (i, j, _, _), slots, sides, count = _layout(cells.start, cells.end)
    if len(cells.widths) != count:
        return
    widths = np.column_stack(np.divmod(np.frombuffer(cells.widths, np.uint8), 16)).ravel()
    mark(tiles, i, j, sides < widths[slots])


def mark(tiles: dict[Key, Cells], i: int, j: int, free: NDArray[np.bool_]) -> None:
    """Add the free cells of a window that begins at cell (i, j)."""
    (nx, ny), west, south = free.shape, i % TILE, j % TILE
    columns, rows = math.ceil((west + nx) / TILE), math.ceil((south + ny) / TILE)
    whole = np.zeros((columns * TILE, rows * TILE), np.uint8)
    whole[west : west + nx, south : south + ny] = free
    for a, b in itertools.product(range(columns), range(rows)):
        key, block = (i // TILE + a, j // TILE + b), whole[a * TILE : (a + 1) * TILE, b * TILE : (b + 1) * TILE]
        tiles[key] = block | tiles.get(key, block)


def _layout(start: Key, end: Key) -> _Layout:
    """Return the box of cells about a link, each cell's half slice and distance from the axis, and the slices."""
    (west, south, columns, rows), slots, sides, count = _layout_from_origin(end[0] - start[0], end[1] - start[1])
    return (start[0] + west, start[1] + south, columns, rows), slots, sides, count


@lru_cache(maxsize=16)  # a link changes slowly
def _layout_from_origin(x: int, y: int) -> _Layout:
    length = max(math.isqrt(x * x + y * y), 1)
    count = length // _SLICE + 1 + 2 * _BEYOND
    east = np.arange(min(x, 0) - _WIDTH, max(x, 0) + _WIDTH + 1)[:, None]
    north = np.arange(min(y, 0) - _WIDTH, max(y, 0) + _WIDTH + 1)
    slices, left = (east * x + north * y) // (length * _SLICE) + _BEYOND, north * x - east * y
    inside = (slices >= 0) & (slices < count)
    slots, sides = np.where(inside, 2 * slices + (left < 0), 0), np.where(inside, np.abs(left) // length, 16)
    return (int(east[0, 0]), int(north[0]), len(east), len(north)), slots, sides, count
