"""The checkpoint of an unfinished sweep: the results of its runs so far, from which it can resume.

It is a `utilities.block_file` beside the table. Its first block identifies the sweep. Each other is a run, in JSON.
"""

from __future__ import annotations

import fcntl
import hashlib
import json
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

import msgspec
import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.sweep_figure import RunCurves
from swarm_consensus.run.sweep_request import SweptRun
from swarm_consensus.utilities.block_file import BlockReader, BlockWriter
from swarm_consensus.utilities.whole_file import naming, replacing

_KIND, _VERSION = "sweep", 1


class _StoredRun(msgspec.Struct):
    """A `SweptRun` without its series, which have their own files."""

    number: int
    verdict: Verdict
    own_metrics: tuple[str, ...]
    curves: tuple[list[float], dict[str, list[float]], list[float]] | None


def checkpoint_of(table: Path) -> Path:
    return table.with_name(f"{table.name}.unfinished")


def identity_of(parts: Iterable[object]) -> bytes:
    """Return a digest of all that determines the results of a sweep."""
    return hashlib.sha256(repr(list(parts)).encode()).digest()


def is_checkpoint_of(path: Path, identity: bytes) -> bool:
    """Return whether a file is the checkpoint of this sweep. Raises `BlockFileError` if it is no checkpoint."""
    return path.exists() and next(iter(BlockReader(path, _KIND, _VERSION)), b"") == identity


def is_in_use(path: Path) -> bool:
    """Return whether a running sweep holds the lock of a checkpoint. Some network file systems cannot tell."""
    try:
        with path.open("rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


class SweepCheckpoint:
    """Continues the checkpoint at `path`, or begins it, and holds its lock until `close`.

    `earlier` are its runs, except a half-written one.
    """

    def __init__(self, path: Path, identity: bytes, *, resumes: bool) -> None:
        blocks = list(BlockReader(path, _KIND, _VERSION))[1:] if resumes else []
        try:
            self.earlier = [_restored(msgspec.convert(json.loads(block), _StoredRun)) for block in blocks]
        except (ValueError, msgspec.ValidationError) as error:
            raise InputError([f"{path} is damaged: {error}; start the sweep again with another --out"]) from None
        self._path = path
        self._is_empty = not blocks
        with replacing(path) as partial:
            partial.unlink(missing_ok=True)
            self._file = BlockWriter(partial, _KIND, _VERSION)
            self._lock = partial.open("r+b")
            with suppress(OSError):
                fcntl.flock(self._lock, fcntl.LOCK_EX)
            for block in (identity, *blocks):
                self._file.append(block)

    def add(self, run: SweptRun) -> None:
        stored = _StoredRun(run.number, run.verdict, run.own_metrics, None)
        if (curves := run.curves) is not None:
            values = {name: each.tolist() for name, each in curves.values.items()}
            stored.curves = curves.time.tolist(), values, curves.rate.tolist()
        # unlike msgspec's encoders, this one keeps NaN and whole numbers of any size
        with naming(self._path):
            self._file.append(json.dumps(msgspec.to_builtins(stored, enc_hook=_plain)).encode())
        self._is_empty = False

    def close(self, *, is_finished: bool) -> None:
        """Delete the file, unless it can save work."""
        self._file.close()
        if is_finished or self._is_empty:
            self._path.unlink(missing_ok=True)
        self._lock.close()


def _plain(value: object) -> object:
    return value.tolist() if isinstance(value, np.ndarray | np.generic) else str(value)


def _restored(stored: _StoredRun) -> SweptRun:
    curves = None
    if stored.curves is not None:
        time, values, rate = stored.curves
        curves = RunCurves(np.array(time), {name: np.array(each) for name, each in values.items()}, np.array(rate))
    return SweptRun(stored.number, stored.verdict, stored.own_metrics, None, curves)
