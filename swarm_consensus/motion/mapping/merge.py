"""Merges the occupancy grids of several robots.

Each robot writes only its own *layer*, as versioned tiles, so the stored state does not depend on the order or the
repetition of messages. In each cell the newest observation applies. A layer whose walls contradict a layer with more
support is outvoted, and its author can withdraw it.
"""

from __future__ import annotations

import zlib
from collections import defaultdict
from collections.abc import KeysView
from dataclasses import dataclass
from functools import lru_cache, reduce
from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.motion.mapping.tiles import FREE, OCCUPIED, TILE, UNKNOWN, Cells, Key
from swarm_consensus.utilities.arrays import Array

BLOCK = 8  # cells along the side of a block, whose cells share one observation time on the radio
_BLOCKS = TILE // BLOCK
_PACKED = TILE * TILE // 4 + _BLOCKS * _BLOCKS  # bytes of a tile before compression
LONGEST_TILE = _PACKED + 16  # bytes, with what DEFLATE adds to incompressible data
_SHIFTS = np.array([0, 2, 4, 6], dtype=np.uint8)
_OCTAVE = 6  # age codes per doubling of the age
_AGES = np.floor(2.0 ** (np.arange(256) / _OCTAVE) - 1.0).astype(np.int64)  # ticks, by code
_NEVER = -(2**60)  # tick at which an unknown cell was observed
_OWN_FIRST = 0.25  # s by which a teammate's observation must be newer than the robot's own
_SLACK = 2  # cells by which two robots may disagree on the position of a wall
_EVIDENCE = 40  # wall cells that two layers must have in common view before they vote on each other
_AGREEMENT = 0.95  # share of these cells that match, from which two layers confirm each other
_CONFLICT = 0.2  # share of these cells in the other's free space, above which two layers contradict each other

Layer: TypeAlias = tuple[int, int]  # the author's robot index, and the tick at which it was switched on
Ticks: TypeAlias = NDArray[np.int64]  # (TILE, TILE) observation times


@dataclass(frozen=True, slots=True)
class Tile:
    """One version of a tile, compressed."""

    tick: int  # at which it was published
    data: bytes  # see `pack`

    @property
    def cells(self) -> Cells:
        return unpack(self.data)[0]

    @property
    def seen(self) -> Ticks:
        return self.tick - unpack(self.data)[1].repeat(BLOCK, 0).repeat(BLOCK, 1)


def pack(cells: Cells, ages: Ticks) -> bytes:
    """Compress a tile, given the ticks since each cell was observed. docs/specification/frames.md has the format."""
    rows = cells.copy()
    rows[1:] ^= cells[:-1]
    youngest = np.where(cells == UNKNOWN, _AGES[-1], ages).reshape(_BLOCKS, BLOCK, _BLOCKS, BLOCK).min(axis=(1, 3))
    codes = np.searchsorted(_AGES, youngest).astype(np.uint8)
    packed = (rows.reshape(-1, 4) << _SHIFTS).sum(axis=1, dtype=np.uint8)
    deflate = zlib.compressobj(9, wbits=-9, memLevel=4)
    return deflate.compress(packed.tobytes() + codes.tobytes()) + deflate.flush()


@lru_cache(maxsize=2048)
def unpack(data: bytes) -> tuple[Cells, NDArray[np.int64]]:
    """Return the read-only cells of a tile and the ages of its blocks, ticks; raise `ValueError` if it is malformed."""
    inflate = zlib.decompressobj(wbits=-15)
    try:
        raw = np.frombuffer(inflate.decompress(data, _PACKED + 1), dtype=np.uint8)
    except zlib.error as error:
        raise ValueError(str(error)) from None
    if len(raw) != _PACKED or not inflate.eof or inflate.unused_data:
        raise ValueError(f"a tile must unpack to {_PACKED} bytes")
    packed, codes = np.split(raw, [TILE * TILE // 4])
    cells = np.bitwise_xor.accumulate(((packed[:, None] >> _SHIFTS) & 3).reshape(TILE, TILE), dtype=np.uint8)
    if cells.max() > OCCUPIED:
        raise ValueError("a cell has an undefined state")
    cells.flags.writeable = False
    return cells, _AGES[codes].reshape(_BLOCKS, _BLOCKS)


def grown(mask: NDArray[np.bool_], cells: int) -> NDArray[np.bool_]:
    """Dilate a mask by a square with this half-width."""
    mask = mask.copy()
    for view in (mask, mask.T) * cells:
        view[1:] |= view[:-1]
        view[:-1] |= view[1:]
    return mask


@lru_cache(maxsize=2048)
def _walls(data: bytes) -> tuple[int, int, int]:
    """Return three bit sets of a tile's cells: occupied, near an occupied one, and free and far from any."""
    cells = unpack(data)[0]
    near = grown(cells == OCCUPIED, _SLACK)
    inside = (cells == FREE) & ~near
    inside[[0, -1]] = inside[:, [0, -1]] = False  # the next tile may have the wall
    masks = (cells == OCCUPIED, near, inside)
    occupied, beside, free = (int.from_bytes(np.packbits(mask).tobytes(), "big") for mask in masks)
    return occupied, beside, free


class SharedLayers:
    """The layers that a robot has published or received. `rate` is in ticks per second."""

    def __init__(self, rate: int) -> None:
        self._rate = rate
        self.own: Layer | None = None  # `merged` takes this robot's observations from its caller instead
        self._tiles: dict[Key, dict[Layer, Tile]] = {}
        self._keys: dict[Layer, set[Key]] = defaultdict(set)
        self._votes: dict[tuple[Layer, Layer], tuple[int, int]] = {}  # wall cells confirmed and contradicted, by pair
        self._outvoted: frozenset[Layer] | None = frozenset()  # None: to be counted again
        self._ignored: frozenset[Layer] = frozenset()  # the result of the last count
        self._changed: set[Key] = set()
        self.retractions = 0  # rises when a tile is removed, or the outvoted layers change

    def keys(self) -> KeysView[Key]:
        """Return the tiles that any layer has."""
        return self._tiles.keys()

    def authors(self) -> set[int]:
        return {robot for robot, _ in self._keys}

    def tile(self, layer: Layer, key: Key) -> Tile | None:
        return self._tiles.get(key, {}).get(layer)

    def size(self, layer: Layer) -> int:
        """Return the number of tiles in a layer."""
        return len(self._keys.get(layer, ()))

    def put(self, layer: Layer, key: Key, tile: Tile | None) -> None:
        """Replace a tile of a layer; None removes it."""
        tiles = self._tiles.setdefault(key, {})
        old = tiles.pop(layer, None)
        for other, theirs in tiles.items():
            if other[0] != layer[0]:
                self._compare((min(layer, other), max(layer, other)), old, tile, theirs)
        if tile is None:
            self.retractions += 1
            self._keys[layer].discard(key)
            if not self._keys[layer]:
                del self._keys[layer]
            if not tiles:
                del self._tiles[key]
        else:
            tiles[layer] = tile
            self._keys[layer].add(key)
        if layer != self.own:
            self._changed.add(key)

    def drain(self) -> set[Key]:
        """Return the tiles that teammates have changed since the last call."""
        self.outvoted()
        changed, self._changed = self._changed, set()
        return changed

    def outvoted(self) -> frozenset[Layer]:
        """Return the layers that are ignored: those that contradict a layer which more robots confirm.

        In a tie, the robot's own layer wins.
        """
        if self._outvoted is None:
            confirm: dict[Layer, set[int]] = defaultdict(set)
            conflicts = []
            for (a, b), (same, different) in self._votes.items():
                if different >= max(_EVIDENCE, _CONFLICT * (same + different)):
                    conflicts += [(a, b), (b, a)]
                elif same >= max(_EVIDENCE, _AGREEMENT * (same + different)):
                    confirm[a].add(b[0])
                    confirm[b].add(a[0])
            lost = {a for a, b in conflicts if len(confirm[b]) + (b == self.own) > len(confirm[a])}
            for layer in lost ^ self._ignored:
                self.retractions += 1
                self._changed.update(self._keys.get(layer, ()))
            self._outvoted = self._ignored = frozenset(lost)
        return self._outvoted

    def newest(self, key: Key, *, with_own: bool = True) -> tuple[Cells, Ticks] | None:
        """Return each cell's newest state in the layers that are not outvoted, and its time; None if there are none."""
        ignored = self.outvoted()
        ranks = [
            _ranks(tile)
            for layer, tile in self._tiles.get(key, {}).items()
            if (with_own if layer == self.own else layer not in ignored)
        ]
        if not ranks:
            return None
        best = reduce(np.maximum, ranks)
        return (best & 3).astype(np.uint8), best >> 2

    def merged(self, key: Key, own: Cells | None = None, seen: Array | None = None) -> Cells:
        """Return a tile of the merged map, which the caller must not change.

        `own` are this robot's observations, and `seen` their times, s. They win unless they are clearly older.
        """
        theirs = self.newest(key, with_own=False)
        if own is None or seen is None:
            return np.zeros((TILE, TILE), dtype=np.uint8) if theirs is None else theirs[0]
        if theirs is None:
            return own
        is_newer = (theirs[0] != UNKNOWN) & (theirs[1] > (seen + _OWN_FIRST) * self._rate)
        return np.where((own == UNKNOWN) | is_newer, theirs[0], own)

    def _compare(self, pair: tuple[Layer, Layer], old: Tile | None, new: Tile | None, theirs: Tile) -> None:
        """Update the votes of a pair of layers, one of which replaces a tile."""
        same, different = self._votes.pop(pair, (0, 0))
        for sign, tile in ((-1, old), (1, new)):
            if tile is not None:
                a, b = _walls(tile.data), _walls(theirs.data)
                same += sign * ((a[0] & b[1]).bit_count() + (b[0] & a[1]).bit_count())
                different += sign * ((a[0] & b[2]).bit_count() + (b[0] & a[2]).bit_count())
        if same or different:
            self._votes[pair] = (same, different)
        self._outvoted = None


@lru_cache(maxsize=1024)
def _ranks(tile: Tile) -> NDArray[np.int64]:
    """Return each cell's time and state in one number. The greatest wins: known, then newer, then occupied."""
    return np.asarray(4 * np.where(tile.cells == UNKNOWN, _NEVER, tile.seen) + tile.cells, np.int64)
