"""Read a robot's database without disturbing the robot, which may be writing to it.

A robot locks its file exclusively, so that it cannot run twice. This module therefore copies the file and its
write-ahead log and reads the copy; it takes no lock and writes nothing into the folder. A concurrent write can make the
copy inconsistent. The checksums reveal that, and the copy is repeated.
"""

from __future__ import annotations

import shutil
import sqlite3
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Saved
from swarm_consensus.agreement.storage import Storage

Read = TypeVar("Read")

ATTEMPTS = 50
REFUSALS = 3  # corrupt copies with unchanged timestamps before giving up; file timestamps are coarse


def read_disk(path: Path, owner: str, copy: Callable[[Path, Path], object] = shutil.copyfile) -> Saved | None:
    """Return the log in the file of robot `owner`; None if the file is missing or empty.

    Raises
    ------
    StorageError
        If the file is corrupt, unreadable, or changes during every attempt.
    """
    return _read(path, owner, Storage.load, copy)


def read_journal(path: Path, owner: str) -> list[bytes] | None:
    """Return the journal lines in the file of robot `owner`; None if the file is missing or empty.

    Raises
    ------
    StorageError
        If the file is corrupt, unreadable, or changes during every attempt.
    """
    return _read(path, owner, Storage.journal, shutil.copyfile)


def _read(path: Path, owner: str, what: Callable[[Storage], Read], copy: Callable[[Path, Path], object]) -> Read | None:
    """Apply `what` to a consistent copy of the file."""
    refused = 0
    for _ in range(ATTEMPTS):
        before = _stamps(path)
        if before[0] is None:
            return None
        with tempfile.TemporaryDirectory() as folder:
            try:
                mirror = _copied(path, Path(folder), copy)
                if _stamps(path) == before:
                    return _load(mirror, owner, what)
            except FileNotFoundError:
                continue  # the robot has just closed it and checkpointed the write-ahead log
            except OSError as error:
                raise StorageError(f"{path} can't be read: {(error.strerror or str(error)).lower()}") from error
            except StorageError as error:
                refused += _stamps(path) == before
                if refused == REFUSALS:  # the error names the original, not the copy
                    raise StorageError(str(error).replace(str(mirror), str(path))) from error
    raise StorageError(f"{path} changed during every attempt to read it; try again")


def _stamps(path: Path) -> list[tuple[int, int] | None]:
    """Return the size and modification time of the file and of its write-ahead log."""
    found: list[tuple[int, int] | None] = []
    for each in (path, _wal(path)):
        try:
            status = each.stat()
            found.append((status.st_size, status.st_mtime_ns))
        except (FileNotFoundError, NotADirectoryError):
            found.append(None)
    return found


def _wal(path: Path) -> Path:
    return path.with_name(f"{path.name}-wal")


def _copied(path: Path, folder: Path, copy: Callable[[Path, Path], object]) -> Path:
    mirror = folder / path.name
    copy(path, mirror)
    if _wal(path).exists():
        copy(_wal(path), _wal(mirror))
    return mirror


def _load(mirror: Path, owner: str, what: Callable[[Storage], Read]) -> Read | None:
    if _is_empty(mirror):
        return None
    disk = Storage(mirror, owner, members([0]))  # the members apply only to a new file
    try:
        return what(disk)
    finally:
        disk.close()


def _is_empty(mirror: Path) -> bool:
    base = sqlite3.connect(mirror)
    try:
        return base.execute("SELECT name FROM sqlite_master").fetchone() is None
    except sqlite3.DatabaseError:
        return False  # corrupt, not empty; `Storage` reports the details
    finally:
        base.close()
