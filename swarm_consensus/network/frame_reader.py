"""Fast parser for frames in the usual encoding, without intermediate objects: a robot receives hundreds per second.

Input that this parser rejects may still be a valid frame, from a newer version or with numbers in another encoding.
The general decoder, `swarm_consensus.network.frame`, decides. docs/frames.md has the wire format.
"""

from __future__ import annotations

from typing import Final

import msgspec
from librt.strings import read_f64_be, read_i16_be, read_i32_be, read_i64_be
from msgspec import Raw
from mypy_extensions import i64, mypyc_attr

from swarm_consensus import compiled
from swarm_consensus.network.decoded_frame import (
    Anchored,
    DecodedFrame,
    DecodedMessage,
    LinkAdvertisement,
    RelayedState,
    from_decoded,
)
from swarm_consensus.network.frame import (
    HEADER,
    KEPT,
    LONGEST,
    VERSION,
    LinkClaims,
    Note,
    Sightings,
    Trails,
    message_in,
    read,
)

_VERSION: Final[i64] = i64(VERSION)  # native constants avoid a dictionary lookup
_HEADER: Final[i64] = i64(HEADER)
_LONGEST: Final[i64] = i64(LONGEST)
_FARTHEST: Final = 1e7  # m; this bound and the next two match `frame`
_FASTEST: Final = 1e4  # m/s
_LARGEST: Final = 2**53
_SIGHTINGS: Final = 1  # message kinds
_TRAILS: Final = 2
_CLAIMS: Final = 3
_NOTE: Final = 4
_MAX_TOPICS: Final = 256  # capacity of `_topics`
_topics: Final[dict[bytes, str]] = {}  # known note topics, by their encoding
_FAST: Final = compiled.RUNS  # this parser beats msgspec only when compiled
_recent: Final[dict[bytes, DecodedFrame]] = {}  # cache of `decode_frame_cached`
_claims: Final = [LinkAdvertisement(0, 0, b"")] * 256  # last advertisement per robot: each arrives many times


@mypyc_attr(free_list_len=1)
class FrameReader:
    """Parses one frame."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._size: i64 = len(data)
        self._at: i64 = _HEADER + 1
        self._valid = True

    def read(self) -> DecodedFrame | None:
        """Parse the frame, header included; return None if it needs the general decoder."""
        data = self._data
        size: i64 = len(data)
        if size < 40 or size > _LONGEST or data[0] != 0x53 or data[1] != 0x43 or i64(data[2]) != _VERSION:
            return None
        if i64(data[3]) * 256 + i64(data[4]) != size - _HEADER or data[5] != 0x9A:  # an array of ten
            return None
        frame = DecodedFrame()
        frame.sender = self._integer(255)
        frame.sequence = self._integer(_LARGEST)
        frame.tick = self._integer(_LARGEST)
        frame.position = self._vector(_FARTHEST)
        frame.velocity = self._vector(_FASTEST)
        frame.held = self._bitmap()
        frame.pushing = self._boolean()
        self._read_messages(frame)
        self._read_anchor(frame)
        frame.stays = self._integer(1000)
        return frame if self._valid and self._at == size and frame.sequence <= frame.tick else None

    def _read_messages(self, frame: DecodedFrame) -> None:
        left = self._length()
        while left > 0:
            left -= 1
            if not self._valid:
                return
            start = self._at
            kind = self._message_kind()
            if kind == _CLAIMS:
                self._read_claims(frame)
            elif kind == _NOTE or not kind:
                self._read_other(frame, start, kind == _NOTE)
            else:
                self._read_states(frame, kind == _TRAILS)

    def _message_kind(self) -> i64:
        """Return the kind of the next message and skip its tag; return 0 for any other kind."""
        data, at = self._data, self._at
        if at + 11 > len(data):
            return 0
        letter: i64 = data[at + 2]
        if letter == 0x73 and data[at : at + 11] == b"\x92\xa9sightings":
            self._at = at + 11
            return _SIGHTINGS
        if letter == 0x63 and data[at : at + 8] == b"\x92\xa6claims":
            self._at = at + 8
            return _CLAIMS
        if letter == 0x74 and data[at : at + 8] == b"\x92\xa6trails":
            self._at = at + 8
            return _TRAILS
        if letter == 0x6E and data[at : at + 6] == b"\x93\xa4note":
            self._at = at + 6
            return _NOTE
        return 0

    def _read_states(self, frame: DecodedFrame, trails: bool) -> None:
        left = self._length()
        while left > 0:
            left -= 1
            if not self._valid or self._byte() != (0x98 if trails else 0x95):
                self._valid = False
                return
            robot = self._integer(255)
            one = RelayedState(robot, self._integer(_LARGEST), trails)
            one.x, one.y, one.z = self._number(_FARTHEST), self._number(_FARTHEST), self._number(_FARTHEST)
            if trails:
                one.u, one.v, one.w = self._vector(_FARTHEST)
                one.room = self._number(_FARTHEST)
                if one.room < 0.0:
                    self._valid = False
                one.adrift = self._boolean()
            frame.sighted.append(one)

    def _read_claims(self, frame: DecodedFrame) -> None:
        left = self._length()
        while left > 0:
            left -= 1
            start, data = self._at, self._data
            if start + 2 < self._size:
                known = _claims[data[start + 1]]  # cached by the first byte of the robot index
                end = start + len(known.packed)
                if end > start and data[start:end] == known.packed:
                    self._at = end
                    frame.claims.append(known)
                    continue
            if not self._valid or self._byte() != 0x94:
                self._valid = False
                return
            robot = self._integer(255)
            epoch = self._integer(_LARGEST)
            claim = LinkAdvertisement(robot, epoch, self._bitmap())
            self._read_anchor(claim)
            frame.claims.append(claim)
            if self._valid:
                claim.packed = data[start : self._at]
                _claims[data[start + 1]] = claim

    def _read_other(self, frame: DecodedFrame, start: i64, is_note: bool) -> None:
        """Read a note, or a message of a kind that has no fast path."""
        data = self._data
        if is_note:
            at = self._at
            self._skip()
            topic = _topics.get(data[at : self._at])
            if topic is not None:
                at = self._at
                self._skip()
                if self._valid:
                    frame.remarks.append(DecodedMessage(topic, Raw(data[at : self._at])))
                return
        self._at = start
        self._skip()
        message = message_in(data[start : self._at]) if self._valid else None
        if isinstance(message, Note):
            if len(_topics) < _MAX_TOPICS:
                _topics[msgspec.msgpack.encode(message.topic)] = message.topic
            frame.remarks.append(DecodedMessage(message.topic, message.words, message))
        elif isinstance(message, (LinkClaims, Sightings, Trails)):
            self._valid = False  # a known message in an unusual encoding: leave the frame to msgspec
        elif message is not None:
            frame.remarks.append(DecodedMessage("", None, message))

    # MessagePack values. Reading past the end marks the frame as invalid.

    def _byte(self) -> i64:
        at = self._at
        if at >= self._size:
            self._valid = False
            return 0
        self._at = at + 1
        return self._data[at]

    def _integer(self, most: i64) -> i64:
        """Read an integer from 0 to `most`."""
        data, at = self._data, self._at + 1
        kind: i64 = 0xC1
        if at <= self._size:
            kind = data[at - 1]
        if kind < 0x80:
            self._at = at
            return kind
        width: i64 = 0
        if 0xCC <= kind <= 0xCF:
            width = 1 << (kind - 0xCC)
        if width == 0 or at + width > self._size:
            self._valid = False
            return 0
        self._at = at + width
        value: i64 = 0
        if width == 1:
            value = data[at]
        elif width == 2:
            value = i64(read_i16_be(data, at)) & 0xFFFF
        elif width == 4:
            value = i64(read_i32_be(data, at)) & 0xFFFFFFFF
        else:
            value = read_i64_be(data, at)
        if value < 0 or value > most:
            self._valid = False
        return value

    def _number(self, most: float) -> float:
        """Read a float64 whose magnitude is at most `most`."""
        data, at = self._data, self._at
        if at + 9 > self._size or data[at] != 0xCB:
            self._valid = False
            return 0.0
        self._at = at + 9
        value = read_f64_be(data, at + 1)
        if not (-most <= value <= most):
            self._valid = False
        return value

    def _vector(self, most: float) -> tuple[float, float, float]:
        if self._byte() != 0x93:
            self._valid = False
        return self._number(most), self._number(most), self._number(most)

    def _boolean(self) -> bool:
        kind = self._byte()
        if not 0xC2 <= kind <= 0xC3:
            self._valid = False
        return kind == 0xC3

    def _bitmap(self) -> bytes:
        if self._byte() != 0xC4:
            self._valid = False
            return b""
        size, at = self._byte(), self._at
        if size > 32 or at + size > self._size:
            self._valid = False
            return b""
        self._at = at + size
        return self._data[at : self._at]

    def _read_anchor(self, to: Anchored) -> None:
        kind = self._byte()
        if kind == 0x93:
            to.has_anchor = True
            to.at_x, to.at_y, to.at_z = self._millimetres(), self._millimetres(), self._millimetres()
        elif kind != 0xC0:
            self._valid = False

    def _millimetres(self) -> i64:
        """Read a signed integer."""
        data, at = self._data, self._at
        kind: i64 = 0
        if at < self._size:
            kind = data[at]
        if kind < 0xD0:
            return self._integer(10**10)
        self._at = at + 1
        if kind >= 0xE0:
            return kind - 0x100
        width: i64 = 0
        if kind <= 0xD3:
            width = 1 << (kind - 0xD0)
        if width == 0 or at + 1 + width > self._size:
            self._valid = False
            return 0
        self._at = at + 1 + width
        value: i64 = 0
        if width == 1:
            value = data[at + 1]
            if value >= 0x80:
                value -= 0x100
        elif width == 2:
            value = i64(read_i16_be(data, at + 1))
        elif width == 4:
            value = i64(read_i32_be(data, at + 1))
        else:
            value = read_i64_be(data, at + 1)
        if value < -(10**10) or value > 10**10:
            self._valid = False
        return value

    def _length(self) -> i64:
        """Read an array header and return the length."""
        kind = self._byte()
        if 0x90 <= kind <= 0x9F:
            return kind - 0x90
        if kind == 0xDC and self._at + 2 <= self._size:
            self._at += 2
            return i64(read_i16_be(self._data, self._at - 2)) & 0xFFFF
        self._valid = False
        return 0

    def _skip(self) -> None:  # noqa: PLR0912 - a lookup table would be slower
        """Skip one value of any type."""
        left: i64 = 1
        while left > 0 and self._valid:
            left -= 1
            kind = self._byte()
            size: i64 = 0
            if kind < 0x80 or kind >= 0xE0 or kind == 0xC0 or 0xC2 <= kind <= 0xC3:  # 0xC1 is invalid in MessagePack
                continue
            if 0xA0 <= kind <= 0xBF:
                size = kind - 0xA0
            elif 0x90 <= kind <= 0x9F:
                left += kind - 0x90
            elif kind <= 0x8F:
                left += 2 * (kind - 0x80)
            elif kind == 0xC4 or kind == 0xD9:  # noqa: PLR1714 - compiled code would build the set each time
                size = self._byte()
            elif kind == 0xC5 or kind == 0xDA:  # noqa: PLR1714
                size = self._byte() * 256 + self._byte()
            elif 0xCC <= kind <= 0xCF:
                size = 1 << (kind - 0xCC)
            elif 0xD0 <= kind <= 0xD3:
                size = 1 << (kind - 0xD0)
            elif kind == 0xCA:
                size = 4
            elif kind == 0xCB:
                size = 8
            elif kind == 0xDC:
                left += self._byte() * 256 + self._byte()
            else:  # too long for a frame, or a type that frames do not use
                self._valid = False
            self._at += size
            if self._at > self._size:
                self._valid = False


def decode_frame(data: bytes) -> DecodedFrame:
    """Decode a frame; raise `FrameError` as `swarm_consensus.network.frame.read` does."""
    frame = FrameReader(data).read() if _FAST else None
    return from_decoded(read(data)) if frame is None else frame


def decode_frame_cached(data: bytes) -> DecodedFrame:
    """Cached `decode_frame`, for robots in one process that receive the same bytes."""
    frame = _recent.get(data)
    if frame is None:
        frame = decode_frame(data)
        if len(_recent) == KEPT:
            _recent.clear()
        _recent[data] = frame
    return frame
