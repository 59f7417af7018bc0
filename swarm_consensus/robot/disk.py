"""Storage that survives a robot's crash, other than its log: small files, and the chunks of distributed files."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final, Protocol

from swarm_consensus.utilities.receipts import Receipt

if TYPE_CHECKING:
    from swarm_consensus.network.gossip import ChunkStore, FileChunk

# The files on which the guarantees rest. A user's system cannot write them.
CLOSED_ZONES_FILE: Final = "closed_zones"
DIRECT_ORDERS_FILE: Final = "direct_orders"
HALTED_FILE: Final = "halted"
LEDGER_FILE: Final = "members"
NEAR_ZONE_FILE: Final = "near_zone"
SILENCE_FILE: Final = "silent"
SITE_FILE: Final = "site_versions"
TERRITORY_FILE: Final = "territories"
PROTECTED_FILES: Final = frozenset(
    {
        CLOSED_ZONES_FILE,
        DIRECT_ORDERS_FILE,
        HALTED_FILE,
        LEDGER_FILE,
        NEAR_ZONE_FILE,
        SILENCE_FILE,
        SITE_FILE,
        TERRITORY_FILE,
    }
)


class Disk(Protocol):
    def load(self, name: str) -> bytes | None:
        """Return the file's content, or None if it does not exist."""

    def save(self, name: str, data: bytes) -> Receipt:
        """Replace a file atomically, or raise `StorageError`."""

    def remove(self, name: str) -> None:
        """Delete a file if it exists, or raise `StorageError`."""

    def shelf(self, name: str) -> ChunkStore:
        """Return the store for the chunks of a bundle."""

    def check(self) -> None:
        """Raise `StorageError` while a write in the background fails or hangs, to any of the robot's storage."""

    def close(self) -> None:
        """Wait for the writes in the background, or raise `StorageError`."""


class MemoryChunks:
    """A chunk store in memory, in order of arrival."""

    def __init__(self) -> None:
        self.chunks: list[FileChunk] = []

    def load(self) -> Iterable[FileChunk]:
        return tuple(self.chunks)

    def keep(self, chunk: FileChunk) -> None:
        self.chunks.append(chunk)


class MemoryDisk:
    """A `Disk` in memory."""

    def __init__(self) -> None:
        self.files: dict[str, bytes] = {}
        self.shelves: dict[str, MemoryChunks] = {}

    def load(self, name: str) -> bytes | None:
        return self.files.get(name)

    def save(self, name: str, data: bytes) -> None:
        self.files[name] = data

    def remove(self, name: str) -> None:
        self.files.pop(name, None)

    def shelf(self, name: str) -> MemoryChunks:
        return self.shelves.setdefault(name, MemoryChunks())

    def check(self) -> None:
        """Do nothing: there are no writes in the background."""

    close = check
