"""Turns the checkpoints of a run into the files of a finished folder, when the run ends or after it was killed."""

from __future__ import annotations

import errno
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from swarm_consensus.errors import SwarmError
from swarm_consensus.evaluation import recorder
from swarm_consensus.evaluation.checkpoints import CHECKPOINTS, claimed, last_checkpoint
from swarm_consensus.evaluation.overview import fewer_tiles
from swarm_consensus.evaluation.series import SeriesFile, save_series
from swarm_consensus.evaluation.verdict import Verdict, to_json
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.utilities.whole_file import replacing

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.grid import Grid


def recover(folder: Path) -> None:
    """Finish the folder of a run whose process has died. Any other folder stays as it is.

    Raises `SwarmError` if the run is still going on, if nothing was stored, or if the disk is full.
    """
    with claimed(folder) as is_unfinished, reporting_full_disk(folder):
        if is_unfinished:
            finish(folder, load(folder / "world.yaml").control.rate_hz)


def finish(folder: Path, rate: int) -> None:
    """Write the series, the map, the recording and the verdict of the last checkpoint; `rate` is in ticks per second.

    The caller holds the lock of the checkpoints. They are deleted last, so an interrupted call can be repeated.
    """
    with last_checkpoint(folder) as (verdict, series):
        save_series(folder, series)
    recorder.recover(folder, rate, save_map(folder))
    save_verdict(folder, verdict)
    (folder / CHECKPOINTS).unlink()


def save_verdict(folder: Path, verdict: Verdict) -> None:
    with replacing(folder / "verdict.json") as path:
        path.write_bytes(to_json(verdict))


def save_map(folder: Path) -> Iterable[tuple[int, Grid]]:
    """Write the discovered map in ``series.npz`` as a Nav2 map, and return it at some ticks for the recording."""
    series = SeriesFile(folder)
    if "map_tiles" not in series:
        return ()
    from swarm_consensus.evaluation.discovered import final_map, maps_over_time  # noqa: PLC0415 - only with scanners

    tiles = fewer_tiles(series)
    if grid := final_map(tiles):
        for name, data in grid.nav2_files().items():
            (folder / name).write_bytes(data)
    return maps_over_time(tiles)


@contextmanager
def reporting_full_disk(folder: Path) -> Iterator[None]:
    """Turn a disk-full error into a `SwarmError` that names the run folder. Files already written are kept."""
    try:
        yield
    except OSError as error:
        if error.errno not in (errno.ENOSPC, errno.EDQUOT):
            raise
        repair = ", or name another --out"
        if (folder / CHECKPOINTS).exists() or (folder / "verdict.json").exists():
            repair = f", then 'swarm report {folder}' recovers what was written"
        text = f"the disk of {folder} is full, and the run folder is not complete; free space{repair}"
        raise SwarmError(text) from error
