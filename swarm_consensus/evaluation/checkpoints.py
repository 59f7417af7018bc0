"""``checkpoints.bin``: the series and the verdict of a run that is not finished, appended while it goes on.

It is a `utilities.block_file`. Each block is MessagePack: rows of the series, or a verdict that covers all rows
before it. Rows after the last verdict do not count, so the file is consistent wherever it ends. Its writer holds a lock
on it, which ends with the process.
"""

from __future__ import annotations

import fcntl
import math
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import IO, Any

import msgspec
import numpy as np
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.column import PIECE, Column, StoredArray
from swarm_consensus.evaluation.verdict import Verdict, from_json, to_json
from swarm_consensus.utilities.block_file import BlockReader, BlockWriter

CHECKPOINTS = "checkpoints.bin"
_KIND, _VERSION = "checkpoints", 1
_PAGE = 1024  # bytes of an array that are stored again if one of them changes


class _Rows(msgspec.Struct, array_like=True):
    """Bytes of an array in C order, which replace those at `offset`."""

    name: str
    offset: int
    data: bytes


class _Checkpoint(msgspec.Struct):
    verdict: bytes  # as in verdict.json
    arrays: dict[str, tuple[Any, tuple[int, ...]]]  # type and shape


class Checkpoints:
    """Creates the file in a run folder, and holds its lock until `close`. Raises `OSError`."""

    def __init__(self, folder: Path) -> None:
        self._file = BlockWriter(folder / CHECKPOINTS, _KIND, _VERSION)
        self._lock = self._file.path.open("r+b")
        with suppress(OSError):  # some network file systems have no locks; recovery is refused there
            fcntl.flock(self._lock, fcntl.LOCK_EX)
        self._sizes: dict[str, int] = {}  # by column: its bytes so far
        self._pages: dict[str, list[bytes]] = {}  # of each other array
        self._is_torn = False  # a write was interrupted and has lost rows, so the checkpoint before it stays the last

    def write(self, verdict: Verdict, series: Mapping[str, NDArray[Any] | Column]) -> None:
        """Append a checkpoint. It takes the rows of each `Column`, and stores what has changed in other arrays."""
        if self._is_torn:
            return
        self._is_torn = True
        arrays: dict[str, tuple[Any, tuple[int, ...]]] = {}
        changes: list[_Rows] = []
        taken: dict[int, NDArray[Any]] = {}  # one column may have several names
        for name, values in series.items():
            if isinstance(values, Column):
                if id(values) not in taken:
                    taken[id(values)] = values.take()
                rows, size = taken[id(values)], self._sizes.get(name, 0)
                shape, data = (len(values), *rows.shape[1:]), rows.tobytes()
                self._sizes[name] = size + len(data)
                changes += [_Rows(name, size + at, data[at : at + PIECE]) for at in range(0, len(data), PIECE)]
            else:
                rows = np.asarray(values)
                shape = rows.shape
                changes += self._changed_pages(name, rows.tobytes())
            arrays[name] = np.lib.format.dtype_to_descr(rows.dtype), shape
        self._append(changes)
        self._file.append(msgspec.msgpack.encode(_Checkpoint(to_json(verdict), arrays)))
        self._is_torn = False

    def _changed_pages(self, name: str, data: bytes) -> list[_Rows]:
        """Return the pages of an array that differ from those of the last checkpoint."""
        pages = [data[at : at + _PAGE] for at in range(0, len(data), _PAGE)]
        before, self._pages[name] = self._pages.get(name, []), pages
        return [_Rows(name, k * _PAGE, page) for k, page in enumerate(pages) if before[k : k + 1] != [page]]

    def _append(self, changes: list[_Rows]) -> None:
        block: list[_Rows] = []
        size = 0
        for each in changes:
            block.append(each)
            size += len(each.data)
            if size >= PIECE or each is changes[-1]:
                self._file.append(msgspec.msgpack.encode(block))
                block, size = [], 0

    def close(self) -> None:
        self._file.close()
        self._lock.close()


@contextmanager
def claimed(folder: Path) -> Iterator[bool]:
    """Lock the checkpoints of a folder, and yield whether it has any. Raises `InputError` if they are in use."""
    path = folder / CHECKPOINTS
    if not path.is_file():
        yield False
        return
    with ExitStack() as stack:
        try:
            fcntl.flock(stack.enter_context(path.open("r+b")), fcntl.LOCK_EX | fcntl.LOCK_NB)
        except FileNotFoundError:
            pass
        except BlockingIOError:
            raise InputError([f"{folder}: the run is still going on; wait for its end, or stop it"]) from None
        except OSError as error:
            repair = "when the run has ended, copy the folder to a local disk"
            raise InputError([f"{path} cannot be locked for writing: {error.strerror}; {repair}"]) from None
        yield path.is_file()  # the run may have ended meanwhile


@contextmanager
def last_checkpoint(folder: Path) -> Iterator[tuple[Verdict, dict[str, StoredArray]]]:
    """Yield the last whole checkpoint: its verdict, and its series in temporary files.

    Raises `SwarmError` if there is none, or if another version wrote the file.
    """
    path = folder / CHECKPOINTS
    last: _Checkpoint | None = None
    pending: list[_Rows] = []
    files: dict[str, IO[bytes]] = {}
    with ExitStack() as stack:
        for block in BlockReader(path, _KIND, _VERSION):
            try:
                found = msgspec.msgpack.decode(block, type=list[_Rows] | _Checkpoint)
            except msgspec.DecodeError as error:
                raise InputError([f"{path} is damaged: {error}"]) from None
            if isinstance(found, list):
                pending += found
                continue
            for name in {*found.arrays, *(rows.name for rows in pending)} - files.keys():
                files[name] = stack.enter_context(tempfile.TemporaryFile(dir=folder))
            for rows in pending:
                files[rows.name].seek(rows.offset)
                files[rows.name].write(rows.data)
            last, pending = found, []
        if last is None:
            raise InputError([f"{folder}: the run ended before anything was stored; run the world again"])
        series = {}
        for name, (description, shape) in last.arrays.items():
            dtype = np.lib.format.descr_to_dtype(description)
            files[name].truncate(dtype.itemsize * math.prod(shape))
            files[name].seek(0)
            series[name] = StoredArray(files[name], dtype, shape)
        yield from_json(last.verdict), series
