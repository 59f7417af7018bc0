"""On-disk store for a bundle in transfer: chunks in order of arrival. A tail truncated by a crash is discarded.

The file is not trusted: `gossip.Transfer` verifies every chunk again when it starts.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

from swarm_consensus.network.gossip import FileChunk, pack, unpack
from swarm_consensus.network.manifest import BundleFault

_LENGTH = 4  # bytes of the length prefix of each record
_LARGEST = 4096  # bytes; a longer record cannot be a chunk


class BundleFile:
    """The chunks of one bundle. Name `path` after the bundle's Merkle root, so that no two bundles share a file."""

    def __init__(self, path: Path) -> None:
        self._path = path

    def load(self) -> Iterator[FileChunk]:
        """Yield the chunks up to the first unreadable record, and truncate the file there."""
        if not self._path.exists():
            return
        data = self._path.read_bytes()
        offset = 0
        while offset + _LENGTH <= len(data):
            size = int.from_bytes(data[offset : offset + _LENGTH], "big")
            end = offset + _LENGTH + size
            try:
                if size > _LARGEST or end > len(data):
                    break
                chunk = unpack(data[offset + _LENGTH : end])
            except BundleFault:
                break
            if not isinstance(chunk, FileChunk):
                break
            yield chunk
            offset = end
        if offset < len(data):
            os.truncate(self._path, offset)

    def keep(self, chunk: FileChunk) -> None:
        """Append a chunk; raise `BundleFault` if the write fails."""
        data = pack(chunk)
        try:
            with self._path.open("ab") as file:
                file.write(len(data).to_bytes(_LENGTH, "big") + data)
        except OSError as error:
            raise BundleFault(f"{self._path}: can't be written: {error.strerror}") from None
