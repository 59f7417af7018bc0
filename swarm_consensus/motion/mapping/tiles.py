"""The grid of all map layers.

Cell (i, j) covers x from i * CELL and y from j * CELL, in the world frame. It lies in the tile (i // TILE, j // TILE).
Arrays of cells are indexed [x, y].
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, TypeAlias

import numpy as np
from numpy.typing import NDArray

CELL: Final = 0.1  # m
TILE: Final = 32  # cells along the side of a tile
SIDE: Final = CELL * TILE  # m
UNKNOWN: Final = 0
FREE: Final = 1
OCCUPIED: Final = 2

Key: TypeAlias = tuple[int, int]
Cells: TypeAlias = NDArray[np.uint8]
Points: TypeAlias = NDArray[np.complex128]  # m, as x + iy


def assemble(tile: Callable[[Key], Cells | None], i: int, j: int, nx: int, ny: int) -> Cells:
    """Return the (nx, ny) cells from cell (i, j) on; unknown where there is no tile."""
    columns, rows = range(i // TILE, (i + nx - 1) // TILE + 1), range(j // TILE, (j + ny - 1) // TILE + 1)
    cells = np.zeros((len(columns), TILE, len(rows), TILE), np.uint8)
    for a, column in enumerate(columns):
        for b, row in enumerate(rows):
            if (found := tile((column, row))) is not None:
                cells[a, :, b] = found
    return cells.reshape(len(columns) * TILE, len(rows) * TILE)[i % TILE : i % TILE + nx, j % TILE : j % TILE + ny]
