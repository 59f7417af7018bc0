"""The roster as replicated state: it says whom the robot indexes in commands and state machines mean.

A leader whose roster differs from the recorded one appends it before any other command, in as many entries as it
needs. These need no session, because applying them twice changes nothing. Released versions skip them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import msgspec

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import try_decode

AROUND = 24  # bytes of an entry besides the names
_START = b"\x95\x03"  # how every encoded part begins


class RosterPart(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """The names from index `first` on, of a roster of `count`. `setup` is a hash of the state machines' settings."""

    first: Count
    count: Count
    names: tuple[str, ...]
    setup: Count


_decoder = msgspec.msgpack.Decoder(RosterPart)


def read_part(data: bytes) -> RosterPart | None:
    """Decode the data of an entry, or return None if it is no part of a roster."""
    return try_decode(_decoder, data) if data.startswith(_START) else None


def pack_roster(names: Sequence[str], setup: int, most: int) -> Iterator[bytes]:
    """Encode a roster as entries of at most `most` bytes, but with at least one name each."""
    first, size = 0, AROUND
    for index, name in enumerate(names):
        size += len(name.encode()) + 2
        if index + 1 == len(names) or size + len(names[index + 1].encode()) + 2 > most:
            yield msgspec.msgpack.encode(RosterPart(first, len(names), tuple(names[first : index + 1]), setup))
            first, size = index + 1, AROUND


class RosterRecord(msgspec.Struct, array_like=True, frozen=True):
    """The latest complete roster in a log, if any, and the beginning of the next."""

    names: tuple[str, ...] = ()
    setup: int = 0
    coming: tuple[str, ...] = ()

    def after(self, data: bytes) -> RosterRecord:
        """Return the record after an entry with this data; the same object if it is no part of a roster."""
        part = read_part(data)
        if part is None:
            return self
        names = self.coming[: part.first] + part.names
        return (
            RosterRecord(names, part.setup) if len(names) == part.count else RosterRecord(self.names, self.setup, names)
        )
