"""Frame authentication: a header and a signature or MAC around each frame. See docs/specification/trust.md.

`identity` signs each frame with the sender's own key, so no robot can impersonate another. `group` uses keyed BLAKE2b
with a shared key. It is about twenty times cheaper and meant for large simulations, but any member, including a
compromised one, can impersonate any other. The receiver chooses the mode and rejects frames of the other.

For any input, opening either returns the authenticated data or raises `SealError` with a reason.
"""

from __future__ import annotations

import hmac
import struct
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from hashlib import blake2b
from typing import Literal, TypeAlias, get_args

from swarm_consensus.network.frame import MTU, Frame, decode
from swarm_consensus.network.keys import SIGNATURE, KeyFault, PrivateKey, PublicKey
from swarm_consensus.network.kinds import SEALED
from swarm_consensus.network.replay import Marks

MAGIC = SEALED
VERSION = 1
MAC = 16  # bytes; at 1,000 attempts per second, a forgery takes 10^27 years
PURPOSE = b"swarm frame"
LONGEST_SECRET = 64  # bytes; the key size limit of BLAKE2b
_HEADER = struct.Struct(">2sBBBIQ")  # magic, version, kind, sender, epoch, counter
HEADER = _HEADER.size  # bytes before the frame
LARGEST_EPOCH = 2**32 - 1

Kind: TypeAlias = Literal["identity", "group"]
Reason: TypeAlias = Literal[
    "garbage", "truncated", "oversized", "version", "kind", "own", "stranger", "expired", "replayed", "forged", "unkept"
]
REASONS: tuple[Reason, ...] = get_args(Reason)
_NUMBER = {"identity": 1, "group": 2}
_TAIL = {"identity": SIGNATURE, "group": MAC}
ROOM = {kind: MTU - _HEADER.size - tail for kind, tail in _TAIL.items()}  # maximum payload per mode, bytes
WEAKNESS = {
    "identity": "",
    "group": "frames are authenticated by a key that all members share: any member can impersonate another",
    "none": "frames are not authenticated: anyone in radio range can impersonate a robot",
}  # the warning in a verdict for each mode


class SealError(Exception):
    """A packet is rejected.

    `own`: an echo or reflection of the receiver's own frame. `stranger`: the sender is not in the roster. `forged`: the
    signature or MAC is invalid for this swarm. `unkept`: the receiver could not store the replay mark.
    """

    def __init__(self, reason: Reason) -> None:
        self.reason: Reason = reason
        super().__init__(reason)


class DeferredMarkError(SealError):
    """The packet's replay mark is not durable yet. This is normal for a sender's first frames, so it is not counted."""


@dataclass(frozen=True, slots=True)
class Identity:
    """The public identity of a member of the roster."""

    key: PublicKey
    expires: int = 0  # Unix time (s) from which the key is invalid; 0 means never


@dataclass(frozen=True, slots=True)
class Opened:
    """The content of an authenticated packet."""

    sender: int  # authenticated robot index
    epoch: int
    counter: int
    data: bytes


class Sealer:
    """Authenticates outgoing frames.

    `sender` is the robot index, 0 to 255. `epoch` must exceed that of every earlier start and already be stored
    (`key_files.next_epoch`). Either out of range raises `KeyFault`. `prove` comes from `by_identity` or `by_group`.
    """

    def __init__(self, sender: int, epoch: int, kind: Kind, prove: Callable[[bytes], bytes]) -> None:
        if not 0 <= epoch <= LARGEST_EPOCH:
            raise KeyFault(f"epoch is {epoch}, must be from 0 to {LARGEST_EPOCH}: make a new key")
        if not 0 <= sender <= 255:
            raise KeyFault(f"sender is {sender}, must be from 0 to 255")
        self._sender, self._epoch, self._prove = sender, epoch, prove
        self._kind: Kind = kind
        self._counter = 0

    def seal(self, data: bytes) -> bytes:
        """Return the packet to send, with the next counter; raise `SealError` ('oversized') above `ROOM` bytes."""
        if len(data) > ROOM[self._kind]:
            raise SealError("oversized")
        kind = _NUMBER[self._kind]
        body = _HEADER.pack(MAGIC, VERSION, kind, self._sender, self._epoch, self._counter) + data
        self._counter += 1
        return body + self._prove(body)


class Opener:
    """Verifies incoming frames.

    Parameters
    ----------
    own
        The receiver's robot index. Packets with this sender are rejected as echoes.
    kind, check
        The only accepted mode, and its verifier from `checks_identity` or `checks_group`.
    roster, marks
        Identities by robot index, and the replay marks of earlier packets.
    group
        ID of the group key, if one is used. A new key resets the marks, which readmits a robot that lost its epoch.
    """

    def __init__(
        self,
        own: int,
        kind: Kind,
        roster: Mapping[int, Identity],
        check: Callable[[Identity, bytes, bytes], bool],
        marks: Marks,
        group: bytes = b"",
    ) -> None:
        self._own, self._roster, self._check, self._marks, self._group = own, roster, check, marks, group
        self._kind: Kind = kind
        self.counts: dict[str, int] = dict.fromkeys(REASONS, 0)

    def add(self, sender: int, identity: Identity) -> None:
        """Accept the packets of one more sender."""
        self._roster = {**self._roster, sender: identity}

    def open(self, data: bytes, now: int) -> Opened:
        """Verify a received packet and return its content, or count and raise a `SealError` with one of `REASONS`.

        `now` is the receiver's Unix time (s), used only for key expiry.
        """
        try:
            return self._open(data, now)
        except SealError as error:
            self.counts[error.reason] += not isinstance(error, DeferredMarkError)
            raise

    def frame(self, data: bytes, now: int) -> Frame:
        """Verify and decode a frame, or raise `SealError` or `FrameError`.

        A frame that names a sender other than the authenticated one is 'forged'.
        """
        opened = self.open(data, now)
        frame = decode(opened.data)
        if frame.sender != opened.sender:
            self.counts["forged"] += 1
            raise SealError("forged")
        return frame

    def screen(self, data: bytes, now: int) -> int | None:
        """Return the claimed sender if only the proof remains to be checked; else count the packet as refused."""
        try:
            return self._screen(data, now)[0]
        except SealError as error:
            self.counts[error.reason] += 1
            return None

    def _screen(self, data: bytes, now: int) -> tuple[int, int, int, Identity, bytes]:
        kind, sender, epoch, counter = self._header(data)
        if kind != _NUMBER[self._kind]:
            raise SealError("kind")
        if sender == self._own:
            raise SealError("own")
        known = self._roster.get(sender)
        if known is None:
            raise SealError("stranger")
        if known.expires and now >= known.expires:
            raise SealError("expired")
        mark_key = self._mark_key(sender, known)
        if not self._marks.is_new(mark_key, (epoch, counter)):  # checked first, so that a replay flood is cheap
            raise SealError("replayed")
        return sender, epoch, counter, known, mark_key

    def _open(self, data: bytes, now: int) -> Opened:
        sender, epoch, counter, known, mark_key = self._screen(data, now)
        cut = len(data) - _TAIL[self._kind]
        if not self._check(known, data[:cut], data[cut:]):
            raise SealError("forged")
        try:
            is_covered = self._marks.take(mark_key, (epoch, counter))
        except KeyFault:
            raise SealError("unkept") from None
        if not is_covered:
            raise DeferredMarkError("unkept")
        return Opened(sender, epoch, counter, data[_HEADER.size : cut])

    def _header(self, data: bytes) -> tuple[int, int, int, int]:
        if len(data) > MTU:
            raise SealError("oversized")
        if data[:2] != MAGIC:
            raise SealError("garbage")
        if len(data) < _HEADER.size + _TAIL[self._kind]:
            raise SealError("truncated")
        _, version, kind, sender, epoch, counter = _HEADER.unpack_from(data)
        if version != VERSION:
            raise SealError("version")
        return kind, sender, epoch, counter

    def _mark_key(self, sender: int, known: Identity) -> bytes:
        """Return the key of a sender's replay mark: its public key, or the group ID and its index."""
        return known.key.raw if self._kind == "identity" else b"group" + self._group + bytes((sender,))


def inside(data: bytes) -> bytes:
    """Return a packet's payload without verifying it, or the data itself if it has no authentication header.

    Only for observers of a simulation, which know the true sender. The result must not be trusted.
    """
    if data[:2] != MAGIC or len(data) < _HEADER.size:
        return data
    kind = data[3]
    tail = next((_TAIL[each] for each, number in _NUMBER.items() if number == kind), 0)
    return data[_HEADER.size : len(data) - tail]


def claimed_sender(data: bytes) -> int | None:
    """Return the robot index in a packet's header without verifying it; None if it has no such header."""
    return data[4] if data[:2] == MAGIC and len(data) >= _HEADER.size else None


def with_other(data: bytes, content: bytes, prove: Callable[[bytes], bytes]) -> bytes:
    """Replace a packet's payload and authenticate it again, to simulate a Byzantine member."""
    body = data[: _HEADER.size] + content
    return body + prove(body)


def by_identity(key: PrivateKey, swarm: bytes) -> Callable[[bytes], bytes]:
    """Return a function that signs frames. `swarm` must be unique among swarms that use the same keys."""
    purpose = PURPOSE + swarm
    return lambda body: key.sign(purpose, body)


def checks_identity(swarm: bytes) -> Callable[[Identity, bytes, bytes], bool]:
    """Return a function that verifies a swarm's signatures."""
    purpose = PURPOSE + swarm
    return lambda known, body, proof: known.key.verify(purpose, body, proof)


def by_group(secret: bytes, swarm: bytes) -> Callable[[bytes], bytes]:
    """Return a function that computes a frame's MAC; raise `KeyFault` unless the secret has 16 to 64 bytes."""
    if not 16 <= len(secret) <= LONGEST_SECRET:
        raise KeyFault(f"a group key of {len(secret)} bytes, must be from 16 to {LONGEST_SECRET}")
    # Copying a keyed state is cheaper than processing the key for every frame.
    keyed = blake2b(bytes((len(swarm),)) + swarm, digest_size=MAC, key=secret, person=b"swarm frame")

    def prove(body: bytes) -> bytes:
        mac = keyed.copy()
        mac.update(body)
        return mac.digest()

    return prove


def group_name(secret: bytes) -> bytes:
    """Return an ID of a group key that does not reveal the key."""
    return blake2b(secret, digest_size=8, person=b"swarm group").digest()


def checks_group(secret: bytes, swarm: bytes) -> Callable[[Identity, bytes, bytes], bool]:
    """Return a function that verifies group MACs in constant time."""
    prove = by_group(secret, swarm)
    return lambda _, body, proof: hmac.compare_digest(prove(body), proof)
