"""The storage of a robot that runs in its own process: a folder, beside the file of its log."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.utilities.whole_file import write_durably

if TYPE_CHECKING:
    from swarm_consensus.agreement.raft.messages import Config
    from swarm_consensus.agreement.storage import Storage
    from swarm_consensus.network.bundle_file import BundleFile

FOLDER = "facts"  # in a run folder; it has one log file per robot


def why_empty(run: Path, what: str) -> str:
    """Say why a run folder has no robot's `what`, although its world provides for it."""
    if (run / "verdict.json").exists():
        return f"no robot's {what} is in {FOLDER}/: the run was killed, or the files were removed; run it again"
    why = "robots that share one process write it when the run ends; if the run was killed, run it again"
    return f"no robot has written its {what} yet; {why}"


class FolderDisk:
    """A `Disk` in a folder of its own, created on the first write. Failures raise `StorageError`."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def names(self) -> list[str]:
        """Return the names of all files."""
        try:
            return [path.name for path in self._folder.iterdir()] if self._folder.exists() else []
        except OSError as error:
            raise StorageError(f"{self._folder} can't be read: {_reason(error)}") from error

    def load(self, name: str) -> bytes | None:
        try:
            return (self._folder / name).read_bytes()
        except FileNotFoundError:
            return None
        except OSError as error:
            raise StorageError(f"{self._folder / name} can't be read: {_reason(error)}") from error

    def save(self, name: str, data: bytes) -> None:
        """Replace a file atomically: a crash leaves the old content or the new."""
        try:
            self._folder.mkdir(parents=True, exist_ok=True)
            write_durably(self._folder / name, data)
        except OSError as error:
            raise StorageError(f"{self._folder / name} can't be written: {_reason(error)}") from error

    def remove(self, name: str) -> None:
        try:
            (self._folder / name).unlink(missing_ok=True)
        except OSError as error:
            raise StorageError(f"{self._folder / name} can't be deleted: {_reason(error)}") from error

    def shelf(self, name: str) -> BundleFile:
        try:
            self._folder.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise StorageError(f"{self._folder} can't be made: {_reason(error)}") from error
        from swarm_consensus.network.bundle_file import BundleFile  # noqa: PLC0415 - few robots distribute files

        return BundleFile(self._folder / name)

    def check(self) -> None:
        """Do nothing: there are no writes in the background."""

    close = check


def _reason(error: OSError) -> str:
    return (error.strerror or str(error)).lower()


def open_disk(folder: Path, name: str, config: Config, disk: int | None = None) -> Storage:
    """Open or create a robot's log file. Raises `StorageError` if that fails, or if another robot wrote it."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise StorageError(f"{folder} can't be made: {_reason(error)}") from error
    from swarm_consensus.agreement.storage import Storage  # noqa: PLC0415 - not every robot has a log

    return Storage(folder / f"{name}.sqlite", name, config, disk)
