"""Storage for a low-traffic log: one small file that is replaced as a whole at each write."""

from __future__ import annotations

from hashlib import blake2b

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.messages import Config, Saved
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.robot.disk import Disk

SUM = 16  # bytes of the checksum that precedes the data
_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Saved)


class SmallLog(MemoryStorage):
    """A log with the initial members `config`, stored in the file `name`.

    A new file gets a number before the log starts (`begin`), so that the other members can detect lost storage.

    Raises
    ------
    StorageError
        If the file exists and is corrupt.
    """

    def __init__(self, files: Disk, name: str, config: Config) -> None:
        super().__init__(config)
        self._files, self._name = files, name
        data = files.load(name)
        if data is None:
            return
        try:
            saved = _decoder.decode(data[SUM:]) if data[:SUM] == _sum(data[SUM:]) else None
        except UNREADABLE:
            saved = None
        if saved is None:
            raise StorageError(f"{name} was altered or damaged; delete it, and the other robots will readmit this one")
        self._vote, self._snapshot, self._disk = saved.vote, saved.snapshot, saved.disk
        self._entries = list(saved.entries)

    def begin(self, number: int) -> None:
        """Give a new file a number that no earlier file of this robot had."""
        if not self._disk:
            self._disk = number
            self._write()

    def sync(self) -> None:
        """Make all writes durable."""
        super().sync()
        self._write()

    def _write(self) -> None:
        data = _encoder.encode(self.load())
        self._files.save(self._name, _sum(data) + data)


def _sum(data: bytes) -> bytes:
    return blake2b(data, digest_size=SUM).digest()
