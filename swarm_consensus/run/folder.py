"""The run folder, which holds all output of one run."""

from __future__ import annotations

import logging
import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import chain, count
from pathlib import Path

from swarm_consensus.agreement.folder_disk import FOLDER
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.checkpoints import CHECKPOINTS, claimed
from swarm_consensus.run.own_results import may_replace, note_written
from swarm_consensus.utilities.whole_file import PARTIAL

logger = logging.getLogger("swarm_consensus")

_FIRST = {"world.yaml", "log.txt"}  # written before the first tick
_FILES = _FIRST | {"verdict.json", "series.npz", "recording.mcap", "metadata.yaml", "report.html"}
_FILES |= {"world.png", "video.mp4", "map.yaml", "map.pgm", "metadata.tmp", "site.yaml", CHECKPOINTS}
_FILES |= {"floor_plan.yaml", "floor_plan.pgm", "floor_plan.png", "floor_plan.building.yaml", "pictures.csv", "geo.txt"}
_FILES |= {name + PARTIAL for name in _FILES}
_FIGURES = ("figures/*.pdf", "figures/*.svg", "figures/*.png")


def create_folder(out: str | Path | None, name: str, seed: int, *, overwrite: bool | None = False) -> Path:
    """Create an empty run folder, or raise `InputError` if it is not empty or not writable.

    If `out` is None, the folder is ``runs/<name>-seed<seed>``, with a numeric suffix if that exists. With
    `overwrite`, `out` may hold an earlier run: its files and figures are deleted, and any others stay. None
    allows that only for a run of this process, so that a notebook cell can run twice and older results are safe.
    """
    try:
        if out is None:
            return _claim(Path("runs"), f"{name}-seed{seed}")
        folder = Path(out)
        if may_replace(folder, overwrite) and _holds_a_run(folder):
            _clear(folder)
        elif folder.is_dir() and any(folder.iterdir()):
            other = ", or pass overwrite=True" if overwrite is None and _holds_a_run(folder) else ""
            raise InputError([f"--out {folder}: the folder is not empty; name another one{other}"])
        folder.mkdir(parents=True, exist_ok=True)
        note_written(folder)
    except OSError as error:
        place = "runs" if out is None else f"--out {out}"
        raise InputError([f"{place}: {(error.strerror or str(error)).lower()}"]) from None
    if not os.access(folder, os.W_OK | os.X_OK):
        raise InputError([f"--out {folder}: no permission to write there"])
    return folder


def _holds_a_run(folder: Path) -> bool:
    """Return whether a run has written the folder: a finished one, or one that failed before its verdict."""
    names = {path.name for path in folder.iterdir()} if folder.is_dir() else set()
    return names >= _FIRST and ("verdict.json" in names or names <= {*_FILES, FOLDER})


def _clear(folder: Path) -> None:
    with claimed(folder):  # refuses a run that is still going on
        if (folder / FOLDER).exists():
            shutil.rmtree(folder / FOLDER)
        for name in _FILES:
            (folder / name).unlink(missing_ok=True)
        for path in [path for pattern in _FIGURES for path in folder.glob(pattern)]:
            path.unlink()


def _claim(parent: Path, name: str) -> Path:
    """Create the first unused folder of name, name-2, name-3, ... Concurrent runs get different ones."""
    parent.mkdir(parents=True, exist_ok=True)
    for path in chain([parent / name], (parent / f"{name}-{number}" for number in count(2))):
        with suppress(FileExistsError):
            path.mkdir()
            return path
    raise AssertionError  # unreachable


@contextmanager
def logging_to(path: Path) -> Iterator[None]:
    """Write the package's log to a file for the duration of a ``with`` block."""
    handler = logging.FileHandler(path, encoding="utf-8")
    handler.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(message)s"))
    level = logger.level
    logger.addHandler(handler)
    logger.setLevel(logging.INFO)
    try:
        yield
    finally:
        logger.setLevel(level)
        logger.removeHandler(handler)
        handler.close()
