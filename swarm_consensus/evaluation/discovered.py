"""The map that the robots discovered, from the series of a run (if they have ``map_tiles``) and for the page."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np

from swarm_consensus.motion.mapping.grid import MOST_CELLS, Grid, grid_of
from swarm_consensus.motion.mapping.tiles import SIDE, TILE, Cells, Key

_SHOWN = 3000  # versions of tiles in a replay, besides the last of each
_RECORDED = 60  # maps in a recording


def final_map(series: Mapping[str, Any], most: int = MOST_CELLS) -> Grid | None:
    """Return the map at the end, with at most `most` cells; None if nothing was seen."""
    tiles = {
        (i, j): cells for (_, i, j), cells in zip(series["map_changes"].tolist(), series["map_tiles"], strict=True)
    }
    return grid_of(tiles, most)


def maps_over_time(series: Mapping[str, Any]) -> Iterator[tuple[int, Grid]]:
    """Yield some ticks, the last with a change among them, and the map from each on."""
    ticks = np.unique(series["map_changes"][:, 0])
    every = max(1, math.ceil(len(ticks) / _RECORDED))
    chosen = set(ticks[::-every].tolist())
    tiles: dict[Key, Cells] = {}
    changes = series["map_changes"].tolist()
    for number, (tick, i, j) in enumerate(changes):
        tiles[i, j] = series["map_tiles"][number]
        is_last = number + 1 == len(changes) or changes[number + 1][0] != tick
        if tick in chosen and is_last and (grid := grid_of(tiles, 1_000_000)):
            yield tick, grid


def for_replay(series: Mapping[str, Any], period: float) -> dict[str, Any]:
    """Return a tile's ``side``, m, and ``cells`` per side, and ``changes``: time, s, tile, and `digits_of` it.

    `period` is the duration of a tick, s.
    """
    changes = series["map_changes"].tolist()
    every = max(1, math.ceil(len(changes) / _SHOWN))
    last = {(i, j): number for number, (_, i, j) in enumerate(changes)}
    numbers = sorted({*range(0, len(changes), every), *last.values()})
    rows = [
        [round(changes[number][0] * period, 2), *changes[number][1:], digits_of(series["map_tiles"][number])]
        for number in numbers
    ]
    return {"side": SIDE, "cells": TILE, "changes": rows}


def digits_of(cells: Cells) -> str:
    """Return a tile's states for the page: digits in rows from the north-western corner."""
    return (cells.T[::-1] + ord("0")).astype(np.uint8).tobytes().decode()


def tiles_of(grid: Grid) -> Iterator[tuple[Key, Cells]]:
    """Yield the tiles of a grid made by `grid_of` that have a known cell, at the grid's resolution."""
    count = max(1, round(SIDE / grid.resolution))
    west, south = (round(each / SIDE) for each in grid.origin)
    columns, rows = (size // count for size in grid.cells.shape)
    tiles = grid.cells[: columns * count, : rows * count].reshape(columns, count, rows, count)
    for i, j in np.argwhere(tiles.any(axis=(1, 3))).tolist():
        yield (west + i, south + j), tiles[i, :, j]
