"""Storage that survives a robot's crash, other than its log: small files, and the chunks of distributed files."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from swarm_consensus.network.gossip import ChunkStore, FileChunk


class Disk(Protocol):
    def load(self, name: str) -> bytes | None:
        """Return the file's content, or None if it does not exist."""

    def save(self, name: str, data: bytes) -> None:
        """Replace a file atomically, or raise `StorageError`."""

    def remove(self, name: str) -> None:
        """Delete a file if it exists, or raise `StorageError`."""

    def shelf(self, name: str) -> ChunkStore:
        """Return the store for the chunks of a bundle."""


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
