"""Arrays in files, which are read in pieces because they may not fit into memory."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass
from typing import IO, Any

import numpy as np
from numpy.typing import NDArray

PIECE = 1 << 19  # bytes in memory at a time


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
