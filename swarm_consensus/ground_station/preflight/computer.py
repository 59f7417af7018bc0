"""Measurements of the on-board computer: disk space, write latency and clock synchronisation."""

from __future__ import annotations

import ctypes
import os
import shutil
import time
from pathlib import Path

_ERROR = 5  # TIME_ERROR of adjtimex(2): the clock is not synchronised
_TIMEX = 512  # bytes; struct timex has about 200


def store_time(folder: Path) -> float | None:
    """Return the time in s to write and fsync a small file in a folder, or None if that fails."""
    path, began = _existing(folder) / f".preflight.{os.getpid()}", time.monotonic()
    try:
        with path.open("wb") as file:
            file.write(bytes(4096))
            file.flush()
            os.fsync(file.fileno())
        path.unlink()
    except OSError:
        return None
    return time.monotonic() - began


def free_bytes(folder: Path) -> float:
    """Return the free space on a folder's disk, or 0 if it is unknown."""
    try:
        return float(shutil.disk_usage(_existing(folder)).free)
    except OSError:
        return 0.0


def _existing(folder: Path) -> Path:
    """Return the folder if it exists, otherwise its nearest existing ancestor."""
    return next((each for each in (folder, *folder.absolute().parents) if each.exists()), folder)


def synchronised() -> bool | None:
    """Return whether the kernel's clock is synchronised to a time server, or None if that is unknown."""
    try:
        state = ctypes.CDLL(None).adjtimex(ctypes.create_string_buffer(_TIMEX))
    except (OSError, AttributeError):
        return None
    return None if state < 0 else state != _ERROR
