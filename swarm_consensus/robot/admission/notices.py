"""Notices: packets from the holder of the fleet key that change the fleet. See docs/specification/frames.md."""

from __future__ import annotations

import re
from collections.abc import Sequence
from enum import IntEnum
from hashlib import blake2b
from typing import Final, Literal, TypeAlias

import msgspec

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import Count, Frame, Index, Note, messages_of
from swarm_consensus.network.keys import KEY, SIGNATURE, PrivateKey
from swarm_consensus.network.kinds import NOTICE
from swarm_consensus.robot.identity import Trust
from swarm_consensus.safety.config import Peer

FLEET: Final = "fleet"  # name of the fleet key
REPLIES: Final = "replies"  # topic of the note in which robots answer
VALID_S: Final = 10  # for which a `Word` is valid, before and after its time
LONGEST: Final = 420  # bytes of a notice
_LARGEST: Final = 1e4  # m, m/s or s
_PURPOSE: Final = b"swarm notice"
_NAME: Final = re.compile(r"\w{1,64}", re.ASCII)

WordKind: TypeAlias = Literal["away", "parked", "retire"]


class Word(msgspec.Struct, array_like=True, frozen=True, tag="word"):
    """An operator's statement that a robot is off the site, is in a parking area, or is retired."""

    second: Count  # on the swarm's clock
    robot: str
    kind: WordKind
    force: bool = False  # the operator also states that no robot is running out of range


class Addition(msgspec.Struct, array_like=True, frozen=True, tag="add"):
    """A new entry at the end of the roster."""

    index: Index
    peer: Peer
    key: bytes = b""  # public key; empty without authentication
    before: bytes = b""  # `roster_digest` of the robots before it
    expires: Count = 0  # Unix time (s) from which the key is invalid; 0: never


class NoticeOutcome(IntEnum):
    """A robot's reply to a `Word`."""

    DONE = 0
    RUNNING = 1  # the robot named is being received
    NO_QUORUM = 2  # the word needs a quorum, or `force`
    UNKNOWN = 3  # no robot has that name
    EXPIRED = 4  # the two clocks differ by more than `VALID_S`
    FORGED = 5  # not signed by the fleet key, or the robot lacks that key


_notice: Final = msgspec.msgpack.Decoder(Word | Addition)
_replies: Final = msgspec.msgpack.Decoder(list[tuple[bytes, NoticeOutcome]])


def roster_digest(names: Sequence[str]) -> bytes:
    """Return a short hash of robots' names in their order."""
    return blake2b(" ".join(names).encode(), digest_size=6).digest()


def notice_id(packet: bytes) -> bytes:
    """Return the ID by which replies refer to a notice."""
    return blake2b(packet, digest_size=6).digest()


def pack_notice(notice: Word | Addition, key: PrivateKey | None = None, swarm: bytes = b"") -> bytes:
    """Return the radio packet. `key` is the fleet key, and None in a world without authentication."""
    body = NOTICE + msgspec.msgpack.encode(notice)
    return body if key is None else body + key.sign(_PURPOSE + swarm, body)


def read_notice(packet: bytes, trust: Trust | None, now: int = 0) -> Word | Addition | None:
    """Return the notice in arbitrary bytes; None unless it is valid and authentic at the Unix time `now`, s."""
    if len(packet) > LONGEST or packet[:2] != NOTICE:
        return None
    if trust is not None and trust.seal != "none":
        packet, signature, fleet = packet[:-SIGNATURE], packet[-SIGNATURE:], trust.fleet
        if fleet is None or 0 < fleet.expires <= now or not fleet.key.verify(_PURPOSE + trust.swarm, packet, signature):
            return None
    try:
        notice: Word | Addition = _notice.decode(packet[2:])
    except UNREADABLE:
        return None
    return notice if isinstance(notice, Word) or _is_sound(notice, trust) else None


def _is_sound(addition: Addition, trust: Trust | None) -> bool:
    peer = addition.peer
    sizes = (peer.radius, peer.reach, peer.speed, peer.silence, peer.height, peer.creep_reach, *peer.localisation)
    fits = all(0.0 <= size <= _LARGEST for size in sizes) and peer.speed >= 1.0 / _LARGEST and peer.home is None
    return fits and _NAME.fullmatch(peer.name) is not None and (trust is None or len(addition.key) == KEY)


def replies(frame: Frame) -> list[tuple[bytes, NoticeOutcome]]:
    """Return the replies in a robot's frame, each with the `notice_id` that it answers."""
    for message in messages_of(frame):
        if isinstance(message, Note) and message.topic == REPLIES:
            try:
                return _replies.decode(message.words)
            except UNREADABLE:
                break
    return []
