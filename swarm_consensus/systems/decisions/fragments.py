"""Fragmentation and reassembly of messages that exceed the mesh's maximum size.

A message is identified by its hash, so a retransmission fills in the lost fragments, and fragments of different
messages never mix. There is no authentication here: the content must carry its own signatures.
"""

from __future__ import annotations

from hashlib import blake2b
from typing import Annotated

import msgspec
from msgspec import Meta

from swarm_consensus.errors import try_decode
from swarm_consensus.network.mesh_parts import LARGEST

AROUND = 40  # maximum overhead of a fragment, bytes
SHEET = LARGEST - AROUND  # payload of a fragment, bytes
SHEETS = 32  # maximum fragments per message
UNFINISHED = 4  # incomplete messages kept per sender
_NAME = 8  # bytes of the hash


class Fragment(msgspec.Struct, array_like=True, frozen=True, tag="sheet"):
    """One part of a message."""

    letter: Annotated[bytes, Meta(min_length=_NAME, max_length=_NAME)]  # hash of the whole message
    part: Annotated[int, Meta(ge=0, lt=SHEETS)]
    parts: Annotated[int, Meta(ge=1, le=SHEETS)]
    data: Annotated[bytes, Meta(max_length=SHEET)]


_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Fragment)


def name_of(letter: bytes) -> bytes:
    """Return the hash that identifies a message."""
    return blake2b(letter, digest_size=_NAME).digest()


def cut(letter: bytes) -> list[bytes]:
    """Split a message into encoded fragments; return none if it exceeds `SHEET` x `SHEETS` bytes."""
    pieces = [letter[begin : begin + SHEET] for begin in range(0, len(letter), SHEET)]
    if len(pieces) > SHEETS:
        return []
    name = name_of(letter)
    return [_encoder.encode(Fragment(name, part, len(pieces), piece)) for part, piece in enumerate(pieces)]


def read(payload: bytes) -> Fragment | None:
    """Decode a fragment; return None if it is malformed."""
    fragment = try_decode(_decoder, payload)
    return fragment if fragment is not None and fragment.part < fragment.parts else None


class FragmentInbox:
    """Reassembles messages. It keeps at most `UNFINISHED` incomplete ones per sender, and evicts the oldest."""

    def __init__(self) -> None:
        self._waiting: dict[int, dict[tuple[bytes, int], dict[int, bytes]]] = {}  # by sender, then hash and part count

    def add(self, origin: int, fragment: Fragment) -> bytes | None:
        """Add a fragment; return the message once it is complete and matches its hash."""
        if fragment.parts == 1:
            return _checked(fragment, fragment.data)
        mine = self._waiting.setdefault(origin, {})
        key = (fragment.letter, fragment.parts)
        fragments = mine.setdefault(key, {})
        fragments[fragment.part] = fragment.data
        if len(fragments) == fragment.parts:
            del mine[key]
            return _checked(fragment, b"".join(data for _, data in sorted(fragments.items())))
        if len(mine) > UNFINISHED:
            del mine[next(iter(mine))]
        return None

    @property
    def held(self) -> int:
        """Buffered bytes."""
        return sum(
            len(data) for mine in self._waiting.values() for fragments in mine.values() for data in fragments.values()
        )


def _checked(fragment: Fragment, letter: bytes) -> bytes | None:
    return letter if name_of(letter) == fragment.letter else None
