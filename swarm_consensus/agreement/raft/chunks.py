"""Snapshot transfer in chunks that fit a frame: stop-and-wait, acknowledged by offset."""

from __future__ import annotations

from hashlib import blake2b

import msgspec

from swarm_consensus.agreement.raft.messages import Chunk, Snapshot
from swarm_consensus.errors import try_decode

_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Snapshot)
LARGEST = 64 * 2**20  # bytes; a snapshot that claims to be larger is rejected


def digest_of(data: bytes | bytearray) -> bytes:
    """Return the hash that identifies an encoded snapshot."""
    return blake2b(data, digest_size=16).digest()


class Outgoing:
    """A snapshot being sent to one follower. Newer snapshots do not replace it, so that the transfer terminates."""

    def __init__(self, snapshot: Snapshot) -> None:
        self.index = snapshot.index
        self.data = _encoder.encode(snapshot)
        self.digest = digest_of(self.data)
        self.offset = 0

    def piece(self, size: int) -> bytes:
        """Return the next chunk to send."""
        return self.data[self.offset : self.offset + size]


class Incoming:
    """A partly received snapshot. It is not persisted, so the transfer restarts after a crash."""

    def __init__(self) -> None:
        self._identity = (0, b"")
        self._data = bytearray()

    def offset_of(self, chunk: Chunk) -> int:
        """Return how many bytes of the chunk's snapshot have been received."""
        return len(self._data) if self._identity == (chunk.index, chunk.digest) else 0

    def add(self, chunk: Chunk) -> Snapshot | None:
        """Append a chunk if it is the next one; return the snapshot once it is complete and its digest matches.

        The first chunk of any other snapshot restarts the transfer, since a new leader's snapshot may be older.
        """
        identity = (chunk.index, chunk.digest)
        if identity != self._identity and chunk.offset == 0:
            self._identity, self._data = identity, bytearray()
        if identity != self._identity or chunk.offset != len(self._data) or chunk.size > LARGEST:
            return None
        self._data += chunk.data
        if len(self._data) < chunk.size:
            return None
        complete, self._identity, self._data = self._data, (0, b""), bytearray()
        if digest_of(complete) != chunk.digest:
            return None
        snapshot = try_decode(_decoder, complete)
        return snapshot if snapshot is not None and snapshot.index == chunk.index else None
