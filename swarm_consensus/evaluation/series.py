"""``series.npz``: the per-tick values of a run, from which the report is made."""

from __future__ import annotations

import zlib
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any
from zipfile import ZIP_DEFLATED, BadZipFile, ZipFile

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.motion.safety.limits import Kind
from swarm_consensus.simulation.physics.world import Contact

FORMAT = 2  # file format version; increase it when an array is added or changed
# kinds of constraint
KINDS: tuple[Kind, ...] = ("link", "sight", "near", "obstacle", "fence", "floor", "ceiling", "dock")
SENSED: tuple[Kind, ...] = ("scan", "unseen", "people")  # stored only if one was active


def series_of(monitor: Monitor, paths: Array, contacts: Sequence[Contact]) -> dict[str, NDArray[np.generic]]:
    """Return the arrays of a run so far by name, as `load_series` would. docs/report.md describes each one."""
    monitor.settle()
    series, motion, count = monitor.series, monitor.motion, len(monitor.names)
    kinds = [*KINDS, *[kind for kind in SENSED if any(kind in counts for counts in series.active)]]
    values: dict[str, Any] = {f"active_{kind}": [counts.get(kind, 0) for counts in series.active] for kind in kinds}
    for key in ("time", "lambda2", "lambda2_held", "separation", "link", "links", "formed", "let_go", "parts"):
        values[key] = getattr(series, key)
    for judge in monitor.judges:
        values |= judge.series()
    for key in ("order", "polarisation", "mismatch", "cohesion", "energy"):
        values[key] = getattr(motion, key)
    arrays: dict[str, NDArray[np.generic]] = {
        "names": np.array(monitor.names),
        "path": paths,
        "goal": np.array(series.goal).reshape(-1, count),
        "estimated": np.array(series.estimated).reshape(-1, count),
        "connectivity": np.array(series.connectivity),
        "held": np.array(monitor.held_changes, dtype=np.int64).reshape(-1, 3),
        "contact": np.array([contact.time for contact in contacts]),
        **{key: np.array(value) for key, value in values.items()},
    }
    return arrays


def save_series(folder: Path, series: Mapping[str, NDArray[np.generic]]) -> None:
    """Write ``series.npz``, like `numpy.savez_compressed` in half the time; measured data hardly shrinks further."""
    path, arrays = folder / "series.npz", {"format": np.array(FORMAT), **series}
    with ZipFile(path, "w", ZIP_DEFLATED, compresslevel=1) as archive:
        for name, array in arrays.items():
            with archive.open(f"{name}.npy", "w", force_zip64=True) as file:
                np.lib.format.write_array(file, array, allow_pickle=False)


def load_series(folder: Path) -> dict[str, NDArray[np.generic]]:
    """Read ``series.npz``; raise `InputError` if it is damaged or has another format version."""
    path = folder / "series.npz"
    try:
        with np.load(path, allow_pickle=False) as stored:
            series = {name: stored[name] for name in stored.files}
    except (ValueError, OSError, EOFError, BadZipFile, zlib.error) as error:
        raise InputError([f"{path} is damaged: {error}; run the world again"]) from None
    found = int(series.pop("format", np.array(0)))
    if found != FORMAT:
        raise InputError(
            [f"{path} has format {found}, must be {FORMAT}: another version wrote it; run the world again"]
        )
    return series
