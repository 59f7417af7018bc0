"""``series.npz``: the per-tick values of a run, from which the report is made."""

from __future__ import annotations

import io
import shutil
import weakref
import zlib
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from zipfile import ZIP_DEFLATED, BadZipFile, ZipFile

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.column import PIECE, Column, StoredArray
from swarm_consensus.evaluation.monitor import KINDS, RARE_KINDS, Monitor
from swarm_consensus.simulation.physics.world import Contact
from swarm_consensus.utilities.whole_file import replacing

FORMAT = 2  # file format version; increase it when an array is added or changed


def series_of(monitor: Monitor, contacts: Sequence[Contact]) -> dict[str, NDArray[Any] | Column]:
    """Return the arrays of a run so far by name. docs/specification/verdict.md describes each one."""
    monitor.settle()
    series, motion = monitor.series, monitor.motion
    found: dict[str, NDArray[Any] | Column] = {
        "names": np.array(monitor.names),
        "path": series.path,
        "goal": series.goal,
        "estimated": series.estimated,
        "connectivity": series.connectivity,
        "held": series.held,
        "contact": np.array([contact.time for contact in contacts]),
    }
    if series.heading is not None:
        found["body_heading"] = series.heading
    if series.formation is not None:
        found["formation_error"] = series.formation
    found |= {f"active_{kind}": series.active[kind] for kind in (*KINDS, *RARE_KINDS) if kind in series.active}
    for key in ("time", "lambda2", "lambda2_held", "separation", "link", "links", "formed", "let_go", "parts"):
        found[key] = getattr(series, key)
    for judge in monitor.judges:
        found |= {name: _storable(name, values) for name, values in judge.series().items()}
    for key in ("order", "polarisation", "mismatch", "cohesion", "energy"):
        found[key] = getattr(motion, key)
    return found


def _storable(name: str, values: NDArray[Any] | Column) -> NDArray[Any] | Column:
    if isinstance(values, Column):
        return values
    array = np.array(values)
    if array.dtype.hasobject:
        raise InputError([f"the series '{name}' of an evaluator holds Python objects, must be numbers or text"])
    return array


def save_series(folder: Path, series: Mapping[str, NDArray[Any] | Column | StoredArray]) -> None:
    """Write ``series.npz``, like `numpy.savez_compressed` in half the time; measured data hardly shrinks further."""
    with replacing(folder / "series.npz") as path, ZipFile(path, "w", ZIP_DEFLATED, compresslevel=1) as archive:
        for name, array in {"format": np.array(FORMAT), **series}.items():
            with archive.open(f"{name}.npy", "w", force_zip64=True) as file:
                if isinstance(array, StoredArray):
                    header = {
                        "descr": np.lib.format.dtype_to_descr(array.dtype),
                        "fortran_order": False,
                        "shape": array.shape,
                    }
                    np.lib.format.write_array_header_1_0(file, header)
                    shutil.copyfileobj(array.file, file, PIECE)
                else:
                    np.lib.format.write_array(file, np.asarray(array, order="C"), allow_pickle=False)


class SeriesFile(Mapping[str, NDArray[Any]]):
    """The ``series.npz`` of a run folder, each array read on first use. It outlives a replacement of the file.

    Raises `InputError` if the file is damaged or has another format version.
    """

    def __init__(self, folder: Path) -> None:
        self._path = folder / "series.npz"
        self._read: dict[str, NDArray[Any]] = {}
        with self._reporting_damage():
            self._archive = ZipFile(self._path)
        weakref.finalize(self, self._archive.close)
        self._names = [name.removesuffix(".npy") for name in self._archive.namelist()]
        found = int(self["format"]) if "format" in self else 0
        if found != FORMAT:
            repair = "another version wrote it; run the world again"
            raise InputError([f"{self._path} has format {found}, must be {FORMAT}: {repair}"])
        self._names.remove("format")

    def __getitem__(self, name: str) -> NDArray[Any]:
        """Return a whole array."""
        if name not in self:
            raise KeyError(name)
        if name not in self._read:
            with self._reporting_damage(), self._archive.open(f"{name}.npy") as file:
                self._read[name] = np.lib.format.read_array(file, allow_pickle=False)
        return self._read[name]

    def __contains__(self, name: object) -> bool:
        """Look a name up without reading its array."""
        return name in self._names

    def __iter__(self) -> Iterator[str]:
        """Iterate over the names."""
        return iter(self._names)

    def __len__(self) -> int:
        """Return the number of arrays."""
        return len(self._names)

    def __reduce__(self) -> tuple[Any, ...]:
        """Copy as a dictionary, since an open file cannot be sent to another process."""
        return dict, (dict(self),)

    @property
    def nbytes(self) -> int:
        """The size of all arrays together."""
        return sum(each.file_size for each in self._archive.infolist())

    def shape(self, name: str) -> tuple[int, ...]:
        """Return the shape of an array without reading it."""
        with self.open(name) as array:
            return array.shape

    @contextmanager
    def open(self, name: str) -> Iterator[StoredArray]:
        """Open an array to be read in pieces."""
        with self._reporting_damage(), self._archive.open(f"{name}.npy") as file:
            np.lib.format.read_magic(file)
            shape, is_fortran, dtype = np.lib.format.read_array_header_1_0(file)
            yield StoredArray(io.BytesIO(self[name].tobytes()) if is_fortran else file, dtype, shape)

    @contextmanager
    def _reporting_damage(self) -> Iterator[None]:
        try:
            yield
        except (ValueError, KeyError, OSError, EOFError, BadZipFile, zlib.error) as error:
            raise InputError([f"{self._path} is damaged: {error}; run the world again"]) from None
