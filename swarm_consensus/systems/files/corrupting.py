"""Simulated Byzantine robots that forward corrupted chunks, and otherwise behave normally."""

from __future__ import annotations

import msgspec

from swarm_consensus.network.gossip import FileChunk, Message, Transfer


class Corrupter(Transfer):
    """Distributes a bundle with one bit of each chunk flipped."""

    def tick(self, serves: bool = True) -> list[Message]:
        """Advance one tick; return the messages to send."""
        return [_altered(message) if isinstance(message, FileChunk) else message for message in super().tick(serves)]


def _altered(chunk: FileChunk) -> FileChunk:
    place = chunk.index % len(chunk.data)
    data = bytearray(chunk.data)
    data[place] ^= 1
    return msgspec.structs.replace(chunk, data=bytes(data))
