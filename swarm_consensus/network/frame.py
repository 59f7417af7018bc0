"""The frame: all that a robot broadcasts in one tick, in one radio packet. See docs/specification/frames.md.

A five-byte header (magic, version, length) precedes the payload: a MessagePack array in format 1, and the same fields
in fewer bytes in format 2, which robots send. For any input, decoding either returns a `Frame` or raises `FrameError`
with a reason.
"""

from __future__ import annotations

import struct
from collections.abc import Iterable
from functools import lru_cache
from typing import Annotated, Literal, TypeAlias

import msgspec
import numpy as np
from msgspec import Meta, Raw
from msgspec.structs import asdict

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame_compact import compact, expand
from swarm_consensus.network.kinds import FRAME

MAGIC = FRAME
VERSION = 1  # the format that `encode` writes by default
COMPACT = 2  # the format that robots send
MTU = 1400  # bytes; the largest authenticated frame accepted, as sent by version 0.1.0
HEADERS = 176  # bytes of IP, UDP and RTPS overhead per packet
SEAL = 81  # bytes reserved for authentication: sender and signature (`network.seal`)
LONGEST = MTU - SEAL  # bytes; the largest frame accepted, header included
ROOM = 1500 - HEADERS - SEAL  # bytes; the largest frame sent, so that it fits one packet at an MTU of 1500
SMALLEST_NETWORK, LARGEST_NETWORK = 1280, MTU + HEADERS  # range of network MTUs for `room_in`, bytes
FARTHEST = 1e7  # m per axis; a larger coordinate is invalid
ROUNDING = 0.001  # m, bound on the error of a point that was sent in whole millimetres
FASTEST = 1e4  # m/s per axis
_HEADER = struct.Struct(">2sBH")
HEADER = _HEADER.size  # bytes before the payload

Reason = Literal["garbage", "truncated", "oversized", "version", "value"]
ROBOTS = 256  # maximum roster size
Index: TypeAlias = Annotated[int, Meta(ge=0, lt=ROBOTS)]  # robot index
Count: TypeAlias = Annotated[int, Meta(ge=0, le=2**53)]
Metres: TypeAlias = Annotated[float, Meta(ge=-FARTHEST, le=FARTHEST)]  # the bounds also reject NaN
Millimetres: TypeAlias = Annotated[int, Meta(ge=-(10**10), le=10**10)]
Speed: TypeAlias = Annotated[float, Meta(ge=-FASTEST, le=FASTEST)]  # m/s
Bitmap: TypeAlias = Annotated[bytes, Meta(max_length=32)]  # robot indices, least significant bit first
Stay: TypeAlias = Annotated[int, Meta(ge=0, le=1000)]  # further ticks for which the sender stays at `position`
Anchor: TypeAlias = tuple[Millimetres, Millimetres, Millimetres]  # world frame: setpoint at the start of a link epoch


class FrameError(Exception):
    """Bytes that are not a valid frame. An inbox counts them by `reason`."""

    def __init__(self, reason: Reason) -> None:
        self.reason: Reason = reason
        super().__init__(reason)


class Sighting(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """Relayed state: the setpoint of a third robot, as last known to the sender."""

    robot: Index
    tick: Count  # at which the position was valid
    x: Metres  # world frame
    y: Metres
    z: Metres


class Sightings(msgspec.Struct, array_like=True, frozen=True, tag="sightings"):
    """Relayed states of a few robots."""

    entries: tuple[Sighting, ...]


class Trail(Sighting, array_like=True, frozen=True, gc=False):
    """Own or relayed state of a robot with inertia: the segment from its tail to its setpoint."""

    tail: tuple[Metres, Metres, Metres]  # world frame, at `tick`
    room: Annotated[float, Meta(ge=0.0, le=FARTHEST)] = 0.0  # m, tracking error beyond the bound
    adrift: bool = False  # the vehicle is not following its commands; no link to it is maintained


class Trails(msgspec.Struct, array_like=True, frozen=True, tag="trails"):
    """The sender's own trail, and relayed trails of a few other robots."""

    entries: tuple[Trail, ...]


class LinkClaim(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """Relayed link advertisement: the links that a third robot maintains in an epoch."""

    robot: Index
    epoch: Count  # epochs last `control.max_age_s` and count from tick 0
    held: Bitmap
    anchor: Anchor | None = None  # that robot's anchor in that epoch; sent only if there are obstacles


class LinkClaims(msgspec.Struct, array_like=True, frozen=True, tag="claims"):
    """Link advertisements of a few robots."""

    entries: tuple[LinkClaim, ...]


class Note(msgspec.Struct, array_like=True, frozen=True, tag="note"):
    """A message from a behaviour or protocol to its peers on other robots. Only they decode the payload, `words`."""

    topic: Annotated[str, Meta(max_length=16)]
    words: Raw


class EchoNote(msgspec.Struct, array_like=True, gc=False):
    """The payload of the note ``echo`` (`safety.lease`). Ages are in ticks before the frame's tick."""

    count: Count  # of the robots that the sender knows of
    age: Count
    heard: Bitmap  # robots that the sender knows to have been alive at that age or later
    unknown: Bitmap = b""  # robots whose reports it does not pass on
    reports: tuple[tuple[Bitmap, Bitmap], ...] = ()  # authors and their silent robots; any other robot reports none
    silent: tuple[tuple[Index, Count], ...] = ()  # each robot of these reports, with the age of its last sign of life
    doubts: tuple[Bitmap | None, ...] = ()  # for each report, the robots that it doubts; None: it is no evidence


class Values(msgspec.Struct, array_like=True, frozen=True, tag="values"):
    """The sender's consensus message for each estimated quantity, in scenario order."""

    entries: tuple[Raw, ...]  # decoded one by one in `systems.estimates.quantities`, which isolates corrupt ones


class Choices(msgspec.Struct, array_like=True, frozen=True, tag="choices"):
    """The sender's optimisation message for each choice, in scenario order."""

    entries: tuple[Raw, ...]  # decoded one by one in `systems.choices.choices`, which isolates corrupt ones


class Parcels(msgspec.Struct, array_like=True, frozen=True, tag="mesh"):
    """Fragments of multi-hop messages."""

    entries: tuple[Raw, ...]  # decoded one by one in `network.mesh`, which isolates corrupt ones


# Extensible: each message type has its own tag.
Message: TypeAlias = Sightings | Trails | LinkClaims | Note | Values | Choices | Parcels


class Beacon(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """The fields at the start of every frame."""

    sender: Index
    sequence: Count  # increases with every frame, also across restarts; never above `tick`
    tick: Count  # swarm tick at which the position is valid: the end of the sender's current period
    position: tuple[Metres, Metres, Metres]  # world frame: the sender's setpoint
    velocity: tuple[Speed, Speed, Speed]  # world frame: of the setpoint in the current period
    held: Bitmap  # robots to which the sender maintains a link
    pushing: bool  # the sender is blocked far from its goal; robots that have arrived yield to it


class Frame(Beacon, array_like=True, frozen=True, gc=False):
    """A beacon with its messages still encoded."""

    messages: tuple[Raw, ...] = ()  # see `messages_of`
    anchor: Anchor | None = None  # the sender's anchor in the current epoch
    stays: Stay = 0


class Heard(Beacon, array_like=True, frozen=True, gc=False):
    """A received frame, with the messages that this version can decode."""

    messages: tuple[Message, ...] = ()
    anchor: Anchor | None = None
    stays: Stay = 0


KEPT = 1024  # size of the cache of decoded frames that the robots of one process share
_encoder = msgspec.msgpack.Encoder(enc_hook=np.generic.item)  # uncompiled code may pass numpy scalars
_decoder = msgspec.msgpack.Decoder(Frame)
_heard_decoder = msgspec.msgpack.Decoder(Heard)
_message_decoder: msgspec.msgpack.Decoder[Message] = msgspec.msgpack.Decoder(Message)


def room_in(packet: int) -> int:
    """Return the largest frame size, in bytes, that fits one packet on a network with the MTU `packet`."""
    return packet - HEADERS - SEAL


def encode(frame: Frame, version: int = VERSION) -> bytes:
    """Encode a frame in format 1 or 2; raise `FrameError` ('oversized') if it exceeds `LONGEST` bytes."""
    return wrap(MAGIC, version, compact(frame, message_in) if version == COMPACT else _encoder.encode(frame), LONGEST)


def _payload(data: bytes | memoryview) -> bytes | memoryview:
    """Return the payload of a frame of either format, in format 1; raise `FrameError` as `decode` does."""
    if len(data) < HEADER or data[2] != COMPACT:
        return unwrap(MAGIC, VERSION, data, LONGEST)
    payload = bytes(unwrap(MAGIC, COMPACT, data, LONGEST))
    try:
        return expand(payload)
    except (*UNREADABLE, IndexError):
        raise FrameError("garbage") from None


def decode(data: bytes | memoryview) -> Frame:
    """Decode a frame, leaving its messages encoded.

    Raises
    ------
    FrameError
        'garbage': not this format. 'truncated': shorter than its header states. 'oversized': longer than that, or than
        `LONGEST`. 'version': another protocol version. 'value': a number is not finite or out of range, or the sequence
        exceeds the tick; accepting that once would make every later frame of the real sender look like a replay.
    """
    payload = _payload(data)
    try:
        frame = _decoder.decode(payload)
    except msgspec.ValidationError:
        raise FrameError("value") from None
    except UNREADABLE:
        raise FrameError("garbage") from None
    if frame.sequence > frame.tick:
        raise FrameError("value")
    return frame


def read(data: bytes) -> Heard:
    """Decode a frame and the messages that this version understands; raise `FrameError` as `decode` does."""
    payload = _payload(data)
    try:
        heard = _heard_decoder.decode(payload)  # fast path: almost always, every message is valid
    except UNREADABLE:
        frame = decode(data)
        return Heard(**{**asdict(frame), "messages": messages_of(frame)})
    if heard.sequence > heard.tick:
        raise FrameError("value")
    return heard


@lru_cache(maxsize=KEPT)
def read_once(data: bytes) -> Heard:
    """Cached `read`, for robots in one process that receive the same bytes."""
    return read(data)


def wrap(magic: bytes, version: int, payload: bytes, most: int) -> bytes:
    """Prefix a payload with a header: magic (2 bytes), version (1) and length (2).

    Raises `FrameError` ('oversized') if the result exceeds `most` bytes.
    """
    if len(payload) + HEADER > most:
        raise FrameError("oversized")
    return _HEADER.pack(magic, version, len(payload)) + payload


def unwrap(magic: bytes, version: int, data: bytes | memoryview, most: int) -> bytes | memoryview:
    """Check the header of untrusted bytes and return the payload; raise `FrameError` as `decode` does."""
    size = len(data)
    if HEADER <= size <= most and data[:HEADER] == _HEADER.pack(magic, version, size - HEADER):
        return data[HEADER:]
    raise FrameError(_fault(magic, version, bytes(data), most))


def _fault(magic: bytes, version: int, data: bytes, most: int) -> Reason:
    """Return the reason why bytes fail the header check."""
    size = len(data)
    if size > most:
        return "oversized"
    if size < HEADER:
        return "truncated" if size and data[:2] == magic[: min(size, 2)] else "garbage"
    found, number, length = _HEADER.unpack_from(data)
    if found != magic:
        return "garbage"
    if number != version:
        return "version"
    return "truncated" if size < HEADER + length else "oversized"


def packed(message: Message) -> Raw:
    """Encode a message for inclusion in a frame."""
    return Raw(_encoder.encode(message))


def messages_of(frame: Frame) -> tuple[Message, ...]:
    """Return the messages that this version can decode.

    Corrupt messages and unknown tags (from a newer version) are skipped, because the beacon is still useful.
    """
    return tuple([message for message in map(message_in, frame.messages) if message is not None])


def message_in(raw: Raw | bytes) -> Message | None:
    """Decode a message, or return None if it is corrupt or unknown."""
    try:
        return _message_decoder.decode(raw)
    except UNREADABLE:
        return None


def pack_ids(ids: Iterable[int]) -> bytes:
    """Encode robot indices as the shortest possible bitmap."""
    bits = 0
    for index in ids:
        bits |= 1 << index
    return bits.to_bytes((bits.bit_length() + 7) // 8, "little")


@lru_cache(maxsize=4096)
def unpack_ids(bitmap: bytes) -> frozenset[int]:
    """Return the robot indices in a bitmap."""
    bits = int.from_bytes(bitmap, "little")
    return frozenset(index for index in range(bits.bit_length()) if bits >> index & 1)


def notes_of(frame: Frame, topic: str) -> list[Note]:
    """Return a frame's notes on a topic."""
    return [each for each in messages_of(frame) if isinstance(each, Note) and each.topic == topic]
