"""A decoded frame as plain numbers, because a robot reads about a hundred frames per second.

Treat these objects as immutable once decoded: robots in the same process share them.
"""

from __future__ import annotations

from typing import Any, Final

from msgspec import Raw, msgpack
from mypy_extensions import i64, mypyc_attr

from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import (
    KEPT,
    Anchor,
    Bitmap,
    Heard,
    LinkClaim,
    LinkClaims,
    Message,
    Note,
    Sightings,
    Trails,
    pack_ids,
    packed,
    read,
)

DIGEST: Final = "territories"  # the topic of the digest of the sender's territories, if it knows any
PLANES: Final = "~planes"
BORDER: Final = "~border"
LAW_START: Final = "~start"
LAW_STATE: Final = "~law"
LAW_RELAY: Final = "~relay"
# the topics of notes that only the robot itself may send
RESERVED: Final = frozenset(
    {
        "bounds",
        "come",
        "echo",
        "here",
        "members",
        "replies",
        "sight",
        DIGEST,
        "territory",
        "view",
        "wants",
        "world",
        "~area",
        "~pairing",
        PLANES,
        BORDER,
        LAW_START,
        LAW_STATE,
        LAW_RELAY,
    }
)
WANTS: Final = "wants"
_wants_decoder: Final = msgpack.Decoder(tuple[Bitmap, Bitmap])
WORDS: Final = 720  # bytes, limit of a behaviour's message; the beacon, relayed states and values need the rest


@mypyc_attr(acyclic=True)
class RelayedState:
    """A `Sighting` or `Trail`, with the fields by which each receiver selects it as native numbers."""

    __slots__ = ("entry", "robot", "tick", "trails")

    def __init__(self, entry: Any, trails: bool) -> None:
        self.robot: i64 = entry.robot  # robot index
        self.tick: i64 = entry.tick  # tick at which the position was valid
        self.trails = trails  # the vehicle has inertia, and `entry` is a `Trail`
        self.entry = entry


@mypyc_attr(acyclic=True)
class DecodedMessage:
    """Any message other than relayed states and link advertisements."""

    __slots__ = ("meaning", "message", "topic", "words")

    def __init__(self, message: Message) -> None:
        self.message = message
        self.topic = ""  # empty unless the message is a `Note`
        self.words: Raw | None = None  # payload of a `Note`
        self.meaning: Any = None  # the decoded payload, cached by its first reader
        if type(message) is Note:
            self.topic, self.words = message.topic, message.words


@mypyc_attr(acyclic=True, free_list_len=1)
class DecodedFrame:
    """The fields of a received frame, and its messages sorted by their readers."""

    def __init__(self, frame: Heard) -> None:
        self.sender: i64 = frame.sender
        self.sequence: i64 = frame.sequence
        self.tick: i64 = frame.tick
        self.position: tuple[float, float, float] = frame.position  # m
        self.velocity: tuple[float, float, float] = frame.velocity  # m/s
        self.held: bytes = frame.held
        self.pushing: bool = frame.pushing
        self.anchor: Anchor | None = frame.anchor
        self.stays: i64 = frame.stays
        self.sighted: list[RelayedState] = []
        self.claims: tuple[LinkClaim, ...] = ()
        self.wants_states = self.wants_claims = -1  # bitmaps of the robots of which it asks for news; -1: as before
        self.remarks: list[DecodedMessage] = []  # all other messages that this version can decode
        for message in frame.messages:
            if type(message) is Sightings or type(message) is Trails:
                trails = type(message) is Trails
                self.sighted += [RelayedState(entry, trails) for entry in message.entries]
            elif type(message) is LinkClaims:
                self.claims += message.entries
            elif type(message) is Note and message.topic == WANTS:
                states, claims = try_decode(_wants_decoder, message.words) or (b"", b"")
                self.wants_states = int.from_bytes(states, "little")
                self.wants_claims = int.from_bytes(claims, "little")
            else:
                self.remarks.append(DecodedMessage(message))


NO_FRAME: Final = DecodedFrame(Heard(0, 0, 0, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), b"", False))
_recent: Final[dict[bytes, DecodedFrame]] = {}  # cache of `decode_frame_cached`


def decode_frame(data: bytes) -> DecodedFrame:
    """Decode a frame; raise `FrameError` as `swarm_consensus.network.frame.read` does."""
    return DecodedFrame(read(data))


def decode_frame_cached(data: bytes) -> DecodedFrame:
    """Cached `decode_frame`, for robots in one process that receive the same bytes."""
    frame = _recent.get(data)
    if frame is None:
        frame = decode_frame(data)
        if len(_recent) == KEPT:
            _recent.clear()
        _recent[data] = frame
    return frame


def note(topic: str, payload: bytes | None) -> tuple[Raw, ...]:
    """Wrap a payload as a message. One that is too long is dropped, so that the beacon is not lost."""
    return () if payload is None or len(payload) > WORDS else (packed(Note(topic, Raw(payload))),)


def wants_note(states: list[int], claims: list[int]) -> tuple[Raw, ...]:
    """Return the message that asks for the states and link advertisements of these robots."""
    return note(WANTS, msgpack.encode((pack_ids(states), pack_ids(claims))))
