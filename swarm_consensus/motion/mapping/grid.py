"""A map as one dense array, and as the files of Nav2's map server."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.motion.mapping.tiles import CELL, TILE, Cells, Key

NAV2_FILES = ("map.yaml", "map.pgm")
MOST_CELLS = 25_000_000  # 500 x 500 m at full resolution
GREYS = np.array([205, 254, 0], dtype=np.uint8)  # by state, as map_saver writes them
_OCCUPANCY = np.array([-1, 0, 100], dtype=np.int8)  # by state, in nav_msgs/OccupancyGrid


@dataclass(frozen=True, slots=True)
class Grid:
    origin: tuple[float, float]  # m, of the south-western corner
    resolution: float  # m per cell
    cells: Cells  # states, indexed [x, y]

    def occupancy(self) -> NDArray[np.int8]:
        """Return the data of a nav_msgs/OccupancyGrid: rows from south to north."""
        return _OCCUPANCY[self.cells.T].ravel()

    def nav2_files(self, names: tuple[str, str] = NAV2_FILES) -> dict[str, bytes]:
        """Return a trinary Nav2 map, by file name."""
        (x, y), (width, height) = self.origin, self.cells.shape
        plan = (
            f"image: {names[1]}\nmode: trinary\nresolution: {self.resolution:g}\norigin: [{x:.1f}, {y:.1f}, 0]\n"
            "negate: 0\noccupied_thresh: 0.65\nfree_thresh: 0.196\n"  # 0.25 would turn unknown cells into free ones
        )
        image = f"P5\n{width} {height}\n255\n".encode() + GREYS[self.cells.T[::-1]].tobytes()
        return dict(zip(names, (plan.encode(), image), strict=True))


def grid_of(tiles: Mapping[Key, Cells], most: int = MOST_CELLS) -> Grid | None:
    """Join tiles, or return None if there are none. The grid is coarsened until it has at most `most` cells.

    A coarse cell is occupied if any of its cells is, and else free if any is. It is never larger than a tile.
    """
    if not tiles:
        return None
    keys = np.array(list(tiles))
    low, shape, side = keys.min(axis=0), np.ptp(keys, axis=0) + 1, TILE
    while side > 1 and shape.prod() * side**2 > most:
        side //= 2
    cells = np.zeros(shape * side, dtype=np.uint8)
    for (i, j), tile in zip((side * (keys - low)).tolist(), tiles.values(), strict=True):
        coarse = tile
        while len(coarse) > side:
            coarse = np.maximum(coarse[::2], coarse[1::2])
            coarse = np.maximum(coarse[:, ::2], coarse[:, 1::2])
        cells[i : i + side, j : j + side] = coarse
    x, y = (low * TILE * CELL).tolist()
    return Grid((x, y), CELL * (TILE // side), cells)
