"""Format 2 of a frame's payload: a lossless, compact form of the fields of format 1. See docs/specification/frames.md.

Numbers are variable-length integers, relative to the beacon. A length that is a whole number of millimetres takes one
to four bytes and any other takes nine, so the sender decides what to round. This module only changes the form:
`network.frame` validates the result of `expand` as it does a payload of format 1.
"""

from __future__ import annotations

import math
import re
import struct
from typing import Any, Final

import msgspec
from msgspec import Raw

from swarm_consensus.utilities.arrays import Vector

_TOPICS: Final = ("echo", "wants", "members", "here", "bounds", "come", "plan", "view", "sight", "~planes")
_PREFIXES: Final[list[bytes]] = [  # how messages begin in format 1; the index is the code, so only append
    b"\x92\xa9sightings",
    b"\x92\xa6trails",
    b"\x92\xa6claims",
    b"\xc1",  # no message begins so; see `_TAIL`
    b"",
    b"\x92\xa4mesh",
    b"\x92\xa6values",
    b"\x92\xa7choices",
    b"\x93\xa4note",
    *[b"\x93\xa4note" + msgspec.msgpack.encode(topic) for topic in _TOPICS],
]
_CODES: Final[dict[bytes, int]] = {prefix: code for code, prefix in enumerate(_PREFIXES)}
_TAGS: Final = ("sightings", "trails", "claims")  # of the first codes, each of which stands for one entry
_TRAILS: Final = 1
_CLAIMS: Final = 2
_TAIL: Final = 3  # the sender's usual trail, of which the beacon has all but the tail
_OTHER: Final = 4
_NOTE: Final = 8
_SAME: Final = 0  # code of a number that equals its reference
_EXACT: Final = 1  # code of a number that follows in eight bytes
_ESCAPE: Final = b"\xc1"  # unused in MessagePack
_RUN: Final = re.compile(b"\xc1|\x00{3,32}|\xff{3,32}")
_ESCAPED: Final = re.compile(b"\xc1(.?)", re.DOTALL)
_RUNS: Final[list[bytes]] = [_ESCAPE, *[byte * count for byte in (b"\x00", b"\xff") for count in range(3, 33)]]
_SHORT: Final[dict[bytes, bytes]] = {run: _ESCAPE + bytes([code]) for code, run in enumerate(_RUNS)}
_LONGEST: Final = 1400  # bytes of a string, with its runs expanded
_ZERO: Final[list[float]] = [0.0, 0.0, 0.0]
_DOUBLE: Final = struct.Struct(">d")
_astuple: Final = msgspec.structs.astuple
_encode: Final = msgspec.msgpack.Encoder().encode
_raw_decoder: Final = msgspec.msgpack.Decoder(Raw)


class CompactWriter:
    """Appends values to a payload."""

    def __init__(self) -> None:
        self.data: list[int] = []  # bytes; compiled code appends to a list much faster than to a bytearray

    def count(self, value: int) -> None:
        """Write a non-negative integer, seven bits per byte (LEB128)."""
        while value > 127:
            self.data.append(value & 127 | 128)
            value >>= 7
        self.data.append(value)

    def signed(self, value: int) -> None:
        self.count(_zigzag(value))

    def real(self, value: float, reference: float) -> None:
        if value == reference:
            self.count(_SAME)
        elif abs(value) < 1e9 and abs(reference) < 1e9 and _rounded(value) == value:
            self.count(2 + _zigzag(_millimetres(value) - _millimetres(reference)))
        else:
            self.count(_EXACT)
            self.data.extend(_DOUBLE.pack(value))

    def point(self, point: Any, reference: Any) -> None:
        for axis in range(3):
            self.real(float(point[axis]), float(reference[axis]))

    def string(self, data: bytes) -> None:
        """Write bytes, with the runs of empty and full bytes in their bitmaps shortened if that saves space."""
        short = _RUN.sub(_shorten, data) if _has_run(data) else data
        saves = len(short) < len(data)
        self.count(2 * len(short) + 1 if saves else 2 * len(data))
        self.data.extend(short if saves else data)

    def anchor(self, anchor: Any, position: Any) -> None:
        if anchor is not None:
            for axis in range(3):
                self.signed(anchor[axis] - _millimetres(position[axis]))


class CompactReader:
    """Reads what `CompactWriter` wrote."""

    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def count(self) -> int:
        value = shift = 0
        while shift < 63:
            byte = self.data[self.at]
            self.at += 1
            value |= (byte & 127) << shift
            if byte < 128:
                return value
            shift += 7
        raise ValueError("an integer has more than nine bytes")

    def signed(self) -> int:
        return _signed(self.count())

    def take(self, size: int) -> bytes:
        self.at += size
        if self.at > len(self.data):
            raise ValueError("the payload ends within a field")
        return self.data[self.at - size : self.at]

    def real(self, reference: float) -> float:
        code = self.count()
        if code == _EXACT:
            return float(_DOUBLE.unpack(self.take(8))[0])
        return reference if code == _SAME else (_millimetres(reference) + _signed(code - 2)) / 1000.0

    def point(self, reference: list[float]) -> list[float]:
        return [self.real(number) for number in reference]

    def string(self) -> bytes:
        code = self.count()
        data = self.take(code >> 1)
        data = _ESCAPED.sub(_lengthen, data) if code & 1 else data
        if len(data) > _LONGEST:
            raise ValueError("a string is longer than a frame")
        return data

    def anchor(self, is_sent: int, position: list[float]) -> list[int] | None:
        return [self.signed() + _millimetres(number) for number in position] if is_sent else None


def _millimetres(length: float) -> int:
    """Return ``round(1000.0 * length)``, which compiled code would leave to the interpreter."""
    exact = 1000.0 * length
    whole = math.floor(exact)
    rest = exact - whole
    return whole + 1 if rest > 0.5 or (rest == 0.5 and whole & 1) else whole


def _rounded(length: float) -> float:
    return _millimetres(length) / 1000.0


def in_mm(point: Vector) -> Vector:
    """Round a point to whole millimetres, which moves it by less than `network.frame.ROUNDING`."""
    return _rounded(point[0]), _rounded(point[1]), _rounded(point[2])


def compact(frame: Any, read_message: Any) -> bytes:
    """Return the payload of a `Frame`. `read_message` decodes one of its messages, or returns None."""
    out, tick, position = CompactWriter(), frame.tick, frame.position
    out.count(frame.sender)
    out.count(tick)
    out.signed(tick - frame.sequence)
    out.count(4 * frame.stays + 2 * (frame.anchor is not None) + bool(frame.pushing))
    out.point(position, _ZERO)
    out.point(frame.velocity, _ZERO)
    out.string(frame.held)
    out.anchor(frame.anchor, position)
    for raw in frame.messages:
        data = bytes(raw)
        code = _code_of(data)
        message = read_message(raw) if code <= _CLAIMS else None
        if message is None:
            code = max(code, _OTHER)
            out.count(code)
            out.string(data[len(_PREFIXES[code]) :])
        else:
            for entry in message.entries:
                _write_entry(out, code, entry, frame)
    return bytes(out.data)


def expand(payload: bytes) -> bytes:
    """Return the equivalent payload of format 1; raise IndexError, ValueError or OverflowError if it is malformed."""
    source = CompactReader(payload)
    sender, tick = source.count(), source.count()
    sequence, flags = tick - source.signed(), source.count()
    position, velocity, held = source.point(_ZERO), source.point(_ZERO), source.string()
    anchor = source.anchor(flags & 2, position)
    messages: list[Any] = []
    last = _OTHER
    while source.at < len(payload):
        code = source.count()
        if code == _TAIL:
            messages.append(("trails", [(sender, tick, *position, source.point(position))]))
        elif code > _TAIL:
            data = source.string()
            if code < len(_PREFIXES):  # any other is from a newer version
                messages.append(_one_value(_PREFIXES[code] + data))
        elif code == last:
            messages[-1][1].append(_read_entry(source, code, tick, position))
        else:
            messages.append((_TAGS[code], [_read_entry(source, code, tick, position)]))
        last = code
    return _encode((sender, sequence, tick, position, velocity, held, bool(flags & 1), messages, anchor, flags >> 2))


def _write_entry(out: CompactWriter, code: int, entry: Any, frame: Any) -> None:
    """Write a state or a link advertisement, with its code."""
    tick, position = frame.tick, frame.position
    if code == _TRAILS and _astuple(entry) == (frame.sender, tick, *position, entry.tail, 0.0, False):
        out.count(_TAIL)
        out.point(entry.tail, position)
        return
    out.count(code)
    out.count(entry.robot)
    if code == _CLAIMS:
        out.count(2 * entry.epoch + (entry.anchor is not None))
        out.string(entry.held)
        out.anchor(entry.anchor, position)
        return
    place = (entry.x, entry.y, entry.z)
    out.count(2 * _zigzag(tick - entry.tick) + (code == _TRAILS and entry.adrift))
    out.point(place, position)
    if code == _TRAILS:
        out.point(entry.tail, place)
        out.real(entry.room, 0.0)


def _read_entry(source: CompactReader, code: int, tick: int, position: list[float]) -> list[Any]:
    robot, number = source.count(), source.count()
    if code == _CLAIMS:
        return [robot, number >> 1, source.string(), source.anchor(number & 1, position)]
    place = source.point(position)
    state: list[Any] = [robot, tick - _signed(number >> 1), *place]
    return [*state, source.point(place), source.real(0.0), bool(number & 1)] if code == _TRAILS else state


def _code_of(message: bytes) -> int:
    """Return the code of the longest prefix of an encoded message."""
    if message.startswith(_PREFIXES[_NOTE]) and len(message) > 6:
        return _CODES.get(message[: 7 + (message[6] & 31)], _NOTE)
    return _CODES.get(message[: 2 + (message[1] & 31)], _OTHER) if len(message) > 1 else _OTHER


def _one_value(data: bytes) -> Raw:
    """Check that a message is one MessagePack value, so that it cannot shift the fields behind it."""
    return _raw_decoder.decode(data)


def _has_run(data: bytes) -> bool:
    """Return whether `_RUN` can save space, which this finds out much faster."""
    return any(data[at] in (0, 255) and data[at] == data[at - 1] == data[at - 2] for at in range(2, len(data)))


def _shorten(run: re.Match[bytes]) -> bytes:
    return _SHORT[run[0]]


def _lengthen(escaped: re.Match[bytes]) -> bytes:
    return _RUNS[escaped[1][0]]


def _zigzag(value: int) -> int:
    return 2 * value if value >= 0 else -2 * value - 1


def _signed(code: int) -> int:
    return -(code + 1 >> 1) if code & 1 else code >> 1
