"""Fragmentation and reassembly of mesh messages. A fragment is called a parcel.

Each parcel carries a checksum of the whole message, which detects mixed fragments of different messages with the same
number. It is not a signature: `Authors` authenticates the origin when frames have per-robot signatures.
"""

from __future__ import annotations

from functools import lru_cache
from hashlib import blake2b
from typing import Annotated

import msgspec
from msgspec import Meta, Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import Bitmap, Count, Index, unpack_ids
from swarm_consensus.network.keys import SIGNATURE

FRAGMENT = 140  # payload bytes per parcel; fits a frame beside three quantities and a 570-byte note
PARTS = 9  # maximum parcels per message
LARGEST = FRAGMENT * PARTS - SIGNATURE  # maximum message size in bytes, without the origin's signature
PER_TICK = 64  # maximum new messages per robot and tick
UNKNOWN = 255  # hop distance that is not known
UNFINISHED = 4  # maximum incomplete messages per origin
WIDEST = 70  # maximum overhead of a parcel, bytes
AROUND = 9  # overhead of the `Parcels` message, bytes


class Parcel(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """One fragment of a message, as a robot broadcasts it to its neighbours."""

    origin: Index  # the robot that created the message
    number: Count  # creation tick * `PER_TICK` + sequence number within that tick
    to: Bitmap  # destinations
    hops: Index  # relays so far
    nearness: Index  # hops from the sender to a unicast destination; if `UNKNOWN`, every receiver forwards it
    part: Annotated[int, Meta(ge=0, lt=PARTS)]
    parts: Annotated[int, Meta(ge=1, le=PARTS)]
    check: Annotated[bytes, Meta(min_length=4, max_length=4)]
    data: Annotated[bytes, Meta(max_length=FRAGMENT)]  # empty in an acknowledgement


_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Parcel)
_neighbours_decoder = msgspec.msgpack.Decoder(tuple[Bitmap])
_ONE_FIELD = b"\x91"


def read(raw: Raw | bytes) -> Parcel | None:
    """Decode a parcel; return None if it is invalid."""
    parcel = try_decode(_decoder, raw)
    return parcel if parcel is not None and parcel.part < parcel.parts else None


@lru_cache(maxsize=1024)  # the robots of one process receive the same entries
def read_entry(data: bytes) -> Parcel | bytes | None:
    """Decode an entry of a frame: a parcel, or the bitmap of the sender's neighbours. None if it is invalid."""
    if not data.startswith(_ONE_FIELD):
        return read(data)
    announced = try_decode(_neighbours_decoder, data)
    return None if announced is None else announced[0]


def write(entry: Parcel | tuple[bytes]) -> Raw:
    return Raw(_encoder.encode(entry))


@lru_cache(maxsize=1024)
def unicast_destination(to: bytes) -> int | None:
    """Return the destination if a parcel's `to` has only one, else None."""
    ids = unpack_ids(to)
    return next(iter(ids)) if len(ids) == 1 else None


def is_group_scoped(parcel: Parcel) -> bool:
    """Return whether only the origin's group forwards a parcel, which is marked by listing the origin in `to`."""
    return parcel.origin in unpack_ids(parcel.to)


def head_of(origin: int, number: int, to: bytes) -> bytes:
    """Return the header that checksum and signature cover: origin, number and destinations."""
    return b"%d %d %d " % (origin, number, len(to)) + to


def check_of(origin: int, number: int, to: bytes, payload: bytes) -> bytes:
    """Return the checksum that all parcels of a message carry."""
    return blake2b(head_of(origin, number, to) + payload, digest_size=4).digest()


def split(origin: int, number: int, to: bytes, payload: bytes, nearness: int) -> list[Parcel]:
    """Split a message of 1 to `FRAGMENT` x `PARTS` bytes into parcels."""
    check = check_of(origin, number, to, payload)
    pieces = [payload[start : start + FRAGMENT] for start in range(0, len(payload), FRAGMENT)]
    return [Parcel(origin, number, to, 0, nearness, k, len(pieces), check, piece) for k, piece in enumerate(pieces)]


class FragmentBuffer:
    """Buffers incomplete messages, at most `UNFINISHED` per origin. It evicts the oldest, which bounds its memory."""

    def __init__(self) -> None:
        self.unfinished = 0  # incomplete messages that were evicted or expired
        self._waiting: dict[int, dict[tuple[int, bytes], dict[int, bytes]]] = {}  # by origin, then by message

    @property
    def held(self) -> int:
        """Bytes buffered."""
        return sum(len(data) for mine in self._waiting.values() for parts in mine.values() for data in parts.values())

    def join(self, origin: int, key: tuple[int, bytes], part: int, count: int, data: bytes) -> bytes | None:
        """Add one of the `count` parts of the message `key`; return the message once it is complete."""
        if count == 1:
            return data
        mine = self._waiting.setdefault(origin, {})
        parts = mine.setdefault(key, {})
        parts[part] = data
        if len(parts) == count:
            return b"".join([data for _, data in sorted(mine.pop(key).items())])
        if len(mine) > UNFINISHED:
            del mine[next(iter(mine))]
            self.unfinished += 1
        return None


class Reassembly(FragmentBuffer):
    """Reassembles mesh messages, in at most roster size x `UNFINISHED` x `PARTS` x `FRAGMENT` bytes."""

    forged = 0  # messages with a wrong checksum

    def add(self, parcel: Parcel) -> bytes | None:
        """Add a parcel that is not a duplicate; return the message once it is complete."""
        key = (parcel.number, parcel.check)
        data = self.join(parcel.origin, key, parcel.part, parcel.parts, parcel.data)
        if data is None or check_of(parcel.origin, parcel.number, parcel.to, data) == parcel.check:
            return data
        self.forged += 1
        return None

    def forget(self, number: int) -> None:
        """Drop incomplete messages with a number below `number`."""
        for mine in self._waiting.values():
            for key in [key for key in mine if key[0] < number]:
                del mine[key]
                self.unfinished += 1
