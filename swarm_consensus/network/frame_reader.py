"""The ordinary frame, read without making objects of it: a robot hears some hundred a second.

What `read` can't make out, or finds out of its range, may still be a frame (of a newer version, or with numbers in
another form) or none: `swarm_consensus.network.frame` decides that. Bytes in docs/frames.md.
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
    said_by,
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

_VERSION: Final[i64] = i64(VERSION)  # these need no look into a dictionary
_BEFORE: Final[i64] = i64(HEADER)
_LONGEST: Final[i64] = i64(LONGEST)
_FARTHEST: Final = 1e7  # m; this and what follows as in `frame`
_FASTEST: Final = 1e4  # m/s
_LARGEST: Final = 2**53
_PLACES: Final = 1  # kinds of messages
_TRAILS: Final = 2
_CLAIMS: Final = 3
_NOTE: Final = 4
_MANY: Final = 256  # topics that are known by their bytes
_topics: Final[dict[bytes, str]] = {}  # of notes that were read before
_FAST: Final = compiled.RUNS  # reading without making objects of a frame first pays only then
_lately: Final[dict[bytes, DecodedFrame]] = {}  # frames that `said_once` read
_claims: Final = [LinkAdvertisement(0, 0, b"")] * 256  # that were read last: each comes from many, several times


@mypyc_attr(free_list_len=1)
class FrameReader:
    """Reads one frame."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._size: i64 = len(data)
        self._at: i64 = _BEFORE + 1
        self._fits = True

    def read(self) -> DecodedFrame | None:
        """Return what it says, header included; None: it is no ordinary frame."""
        data = self._data
        size: i64 = len(data)
        if size < 40 or size > _LONGEST or data[0] != 0x53 or data[1] != 0x43 or i64(data[2]) != _VERSION:
            return None
        if i64(data[3]) * 256 + i64(data[4]) != size - _BEFORE or data[5] != 0x9A:  # an array of ten
            return None
        said = DecodedFrame()
        said.sender = self._whole(255)
        said.sequence = self._whole(_LARGEST)
        said.tick = self._whole(_LARGEST)
        said.position = self._vector(_FARTHEST)
        said.velocity = self._vector(_FASTEST)
        said.held = self._bitmap()
        said.pushing = self._truth()
        self._read_messages(said)
        self._read_anchor(said)
        said.stays = self._whole(1000)
        return said if self._fits and self._at == size and said.sequence <= said.tick else None

    def _read_messages(self, said: DecodedFrame) -> None:
        left = self._length()
        while left > 0:
            left -= 1
            if not self._fits:
                return
            start = self._at
            sort = self._sort()
            if sort == _CLAIMS:
                self._read_claims(said)
            elif sort == _NOTE or not sort:
                self._read_other(said, start, sort == _NOTE)
            else:
                self._read_places(said, sort == _TRAILS)

    def _sort(self) -> i64:
        """Tell what kind of message comes, and go on behind its name; 0: another one."""
        data, at = self._data, self._at
        if at + 11 > len(data):
            return 0
        letter: i64 = data[at + 2]
        if letter == 0x73 and data[at : at + 11] == b"\x92\xa9sightings":
            self._at = at + 11
            return _PLACES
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

    def _read_places(self, said: DecodedFrame, trails: bool) -> None:
        left = self._length()
        while left > 0:
            left -= 1
            if not self._fits or self._byte() != (0x98 if trails else 0x95):
                self._fits = False
                return
            robot = self._whole(255)
            one = RelayedState(robot, self._whole(_LARGEST), trails)
            one.x, one.y, one.z = self._number(_FARTHEST), self._number(_FARTHEST), self._number(_FARTHEST)
            if trails:
                one.u, one.v, one.w = self._vector(_FARTHEST)
                one.room = self._number(_FARTHEST)
                if one.room < 0.0:
                    self._fits = False
                one.adrift = self._truth()
            said.sighted.append(one)

    def _read_claims(self, said: DecodedFrame) -> None:
        left = self._length()
        while left > 0:
            left -= 1
            start, data = self._at, self._data
            if start + 2 < self._size:
                known = _claims[data[start + 1]]  # of the same robot, but for numbers of two bytes
                end = start + len(known.packed)
                if end > start and data[start:end] == known.packed:
                    self._at = end
                    said.claims.append(known)
                    continue
            if not self._fits or self._byte() != 0x94:
                self._fits = False
                return
            robot = self._whole(255)
            epoch = self._whole(_LARGEST)
            claim = LinkAdvertisement(robot, epoch, self._bitmap())
            self._read_anchor(claim)
            said.claims.append(claim)
            if self._fits:
                claim.packed = data[start : self._at]
                _claims[data[start + 1]] = claim

    def _read_other(self, said: DecodedFrame, start: i64, is_note: bool) -> None:
        """Read a message of which this knows no more than that it may be a note."""
        data = self._data
        if is_note:
            at = self._at
            self._skip()
            topic = _topics.get(data[at : self._at])
            if topic is not None:
                at = self._at
                self._skip()
                if self._fits:
                    said.remarks.append(DecodedMessage(topic, Raw(data[at : self._at])))
                return
        self._at = start
        self._skip()
        message = message_in(data[start : self._at]) if self._fits else None
        if isinstance(message, Note):
            if len(_topics) < _MANY:
                _topics[msgspec.msgpack.encode(message.topic)] = message.topic
            said.remarks.append(DecodedMessage(message.topic, message.words, message))
        elif isinstance(message, (LinkClaims, Sightings, Trails)):
            self._fits = False  # a known message in an unusual encoding: leave the frame to msgspec
        elif message is not None:
            said.remarks.append(DecodedMessage("", None, message))

    # values, each behind the one before; past the end nothing fits

    def _byte(self) -> i64:
        at = self._at
        if at >= self._size:
            self._fits = False
            return 0
        self._at = at + 1
        return self._data[at]

    def _whole(self, most: i64) -> i64:
        """Read a whole number from 0 to the greatest that is allowed."""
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
            self._fits = False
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
            self._fits = False
        return value

    def _number(self, most: float) -> float:
        """Read a number of at most a size."""
        data, at = self._data, self._at
        if at + 9 > self._size or data[at] != 0xCB:
            self._fits = False
            return 0.0
        self._at = at + 9
        value = read_f64_be(data, at + 1)
        if not (-most <= value <= most):
            self._fits = False
        return value

    def _vector(self, most: float) -> tuple[float, float, float]:
        if self._byte() != 0x93:
            self._fits = False
        return self._number(most), self._number(most), self._number(most)

    def _truth(self) -> bool:
        kind = self._byte()
        if not 0xC2 <= kind <= 0xC3:
            self._fits = False
        return kind == 0xC3

    def _bitmap(self) -> bytes:
        if self._byte() != 0xC4:
            self._fits = False
            return b""
        size, at = self._byte(), self._at
        if size > 32 or at + size > self._size:
            self._fits = False
            return b""
        self._at = at + size
        return self._data[at : self._at]

    def _read_anchor(self, to: Anchored) -> None:
        kind = self._byte()
        if kind == 0x93:
            to.has_anchor = True
            to.at_x, to.at_y, to.at_z = self._millimetres(), self._millimetres(), self._millimetres()
        elif kind != 0xC0:
            self._fits = False

    def _millimetres(self) -> i64:
        """Read a whole number that may be negative."""
        data, at = self._data, self._at
        kind: i64 = 0
        if at < self._size:
            kind = data[at]
        if kind < 0xD0:
            return self._whole(10**10)
        self._at = at + 1
        if kind >= 0xE0:
            return kind - 0x100
        width: i64 = 0
        if kind <= 0xD3:
            width = 1 << (kind - 0xD0)
        if width == 0 or at + 1 + width > self._size:
            self._fits = False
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
            self._fits = False
        return value

    def _length(self) -> i64:
        """Read how many things a list has."""
        kind = self._byte()
        if 0x90 <= kind <= 0x9F:
            return kind - 0x90
        if kind == 0xDC and self._at + 2 <= self._size:
            self._at += 2
            return i64(read_i16_be(self._data, self._at - 2)) & 0xFFFF
        self._fits = False
        return 0

    def _skip(self) -> None:  # noqa: PLR0912 - a table, which would be slower
        """Go on to what comes after a value of any kind."""
        left: i64 = 1
        while left > 0 and self._fits:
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
            elif kind == 0xC4 or kind == 0xD9:  # noqa: PLR1714 - a set is made each time, compiled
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
            else:  # longer than a frame, or of no use in one
                self._fits = False
            self._at += size
            if self._at > self._size:
                self._fits = False


def said_in(data: bytes) -> DecodedFrame:
    """Return what a frame says.

    Raises
    ------
    FrameError
        As `swarm_consensus.network.frame.read` does.
    """
    said = FrameReader(data).read() if _FAST else None
    return said_by(read(data)) if said is None else said


def said_once(data: bytes) -> DecodedFrame:
    """Do as `said_in`; the same object for the same bytes, which robots of one process hear one after the other."""
    said = _lately.get(data)
    if said is None:
        said = said_in(data)
        if len(_lately) == KEPT:
            _lately.clear()
        _lately[data] = said
    return said
