"""Keeps a program from replacing results, except those that it has written itself, as a notebook cell does."""

from __future__ import annotations

from pathlib import Path

_written: set[Path] = set()  # the files and run folders of this process


def note_written(path: Path) -> None:
    _written.add(path.resolve())


def may_replace(path: Path, overwrite: bool | None) -> bool:
    """Return `overwrite`; for None, whether this process has written the path."""
    return path.resolve() in _written if overwrite is None else overwrite
