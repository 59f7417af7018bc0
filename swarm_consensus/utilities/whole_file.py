"""Files that are either whole or absent, whenever the process is killed."""

from __future__ import annotations

import os
import stat
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

PARTIAL = ".partial"  # suffix of a file that is being written


@dataclass(frozen=True, slots=True)
class WholeFile:
    """The content of a file, and its permissions; None keeps those of the file that it replaces."""

    data: bytes
    mode: int | None = None


@contextmanager
def naming(path: Path, partial: Path | None = None) -> Iterator[None]:
    """Give `path` as the file of an `OSError` that names none, as that of a full disk, or that names `partial`."""
    try:
        yield
    except OSError as error:
        named = [str(name) for name in (error.filename, error.filename2) if name is not None]
        if error.errno is None or (named and (partial is None or str(partial) not in named)):
            raise
        raise OSError(error.errno, error.strerror, str(path)) from error


@contextmanager
def replacing(path: Path) -> Iterator[Path]:
    """Yield a path to write to, which replaces `path` if the ``with`` block ends without an exception.

    An `OSError` of writing names `path`.
    """
    partial = path.with_name(path.name + PARTIAL)
    try:
        with naming(path, partial):
            yield partial
            partial.replace(path)
    finally:
        partial.unlink(missing_ok=True)


def write_durably(path: Path, data: bytes, mode: int | None = None) -> None:
    """Replace a file, and wait until it is on the disk: a power cut leaves the old content or the new.

    `mode` gives its permissions, regardless of the umask. Raises `OSError`.
    """
    with replacing(path) as partial:
        _write(partial, data, mode)
    sync_folder(path.parent)


def create_durably(path: Path, data: bytes, mode: int) -> None:
    """Create a file as `write_durably` replaces one. Raises `FileExistsError` if the name is taken."""
    handle, name = tempfile.mkstemp(PARTIAL, path.name, path.parent)
    os.close(handle)
    try:
        with naming(path, Path(name)):
            _write(Path(name), data, mode)
        os.link(name, path)
    finally:
        os.unlink(name)
    sync_folder(path.parent)


def write_together(files: Mapping[Path, WholeFile]) -> None:
    """Replace the files whose content differs, in the given order, and only once all of them are on the disk.

    A full disk therefore changes none. Raises `OSError` with the name of the file.
    """
    changed = {path: file for path, file in files.items() if not path.exists() or path.read_bytes() != file.data}
    with ExitStack() as stack:
        for path, file in reversed(changed.items()):  # the stack replaces the last file first
            mode = stat.S_IMODE(path.stat().st_mode) if file.mode is None and path.exists() else file.mode
            _write(stack.enter_context(replacing(path)), file.data, mode)
    for folder in {path.parent for path in changed}:
        sync_folder(folder)


def _write(path: Path, data: bytes, mode: int | None) -> None:
    with path.open("wb") as file:
        if mode is not None:
            os.fchmod(file.fileno(), mode)
        file.write(data)
        file.flush()
        os.fsync(file.fileno())


def sync_folder(folder: Path) -> None:
    """Wait until the names of a folder's files are on the disk."""
    handle = os.open(folder, os.O_RDONLY)
    try:
        with naming(folder):
            os.fsync(handle)
    finally:
        os.close(handle)
