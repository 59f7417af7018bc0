"""Arrays that grow during a run, whose rows move to its folder and are read in pieces: they may not fit into memory."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import IO, Any

import numpy as np
from numpy.typing import DTypeLike, NDArray

from swarm_consensus.errors import SwarmError

PIECE = 1 << 19  # bytes in memory at a time


class Column:
    """An append-only array for ``series.npz``, whose rows have the given shape and type.

    Return it from `Judge.series` in place of an array. ``swarm run`` then moves its rows to the run folder every few
    seconds, so a judge cannot read them back: it keeps `last`, and running results such as a maximum.

    Examples
    --------
    >>> column = Column(2)
    >>> column.append((1.0, 2.0))
    >>> np.array(column)
    array([[1., 2.]])
    """

    def __init__(self, *shape: int, dtype: DTypeLike = float) -> None:
        self._shape, self._dtype = shape, dtype
        self._rows: list[Any] = []
        self._moved = 0
        self.last: Any = None  # the latest row; None before the first

    def append(self, row: Any) -> None:
        """Add a row, which must not be modified afterwards."""
        self._rows.append(row)
        self.last = row

    def extend(self, rows: Iterable[Any]) -> None:
        """Add several rows."""
        self._rows.extend(rows)
        if self._rows:
            self.last = self._rows[-1]

    def take(self) -> NDArray[Any]:
        """Remove and return the rows that are still in memory."""
        rows = self._array()
        self._moved, self._rows = len(self), []
        return rows

    def __len__(self) -> int:
        """Return the number of rows ever added."""
        return self._moved + len(self._rows)

    def __array__(self, dtype: DTypeLike | None = None, copy: bool | None = None) -> NDArray[Any]:
        """Return all rows; raise `SwarmError` if some have been taken."""
        if self._moved:
            raise SwarmError(
                "the rows of a Column are in the run folder; keep a running result instead of reading them"
            )
        return np.asarray(self._array(), dtype=dtype)

    def _array(self) -> NDArray[Any]:
        return np.array(self._rows, dtype=self._dtype).reshape(len(self._rows), *self._shape)


@dataclass(frozen=True, slots=True)
class StoredArray:
    """An array in C order that begins at the position of `file`. It can be read once."""

    file: IO[bytes]
    dtype: np.dtype[Any]
    shape: tuple[int, ...]

    def pieces(self, multiple: int = 1) -> Iterator[NDArray[Any]]:
        """Yield the rows in order, in pieces whose lengths, except the last, are multiples of a number."""
        count, *row = self.shape
        size = self.dtype.itemsize * math.prod(row)
        most = multiple * max(1, PIECE // max(1, size * multiple))
        for begin in range(0, count, most):
            rows = min(most, count - begin)
            yield np.frombuffer(self.file.read(rows * size), self.dtype).reshape(rows, *row)
