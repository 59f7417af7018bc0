"""Fast frame encoder without intermediate objects. It produces the same bytes as the msgspec types in `frame`."""

from __future__ import annotations

from typing import Final

from librt.strings import BytesWriter, write_f64_be, write_i16_be, write_i32_be, write_i64_be
from mypy_extensions import i16, i32, i64, mypyc_attr, u8

from swarm_consensus.network.decoded_frame import Anchored, LinkAdvertisement
from swarm_consensus.network.frame import HEADER, MAGIC, VERSION

_HEAD: Final[bytes] = MAGIC + bytes((VERSION, 0, 0))
_HEADER: Final[i64] = i64(HEADER)
MOST: Final = 15  # longest array with a one-byte header, and the most entries per message


@mypyc_attr(free_list_len=1)
class FrameWriter:
    """Appends MessagePack values to a buffer."""

    def __init__(self) -> None:
        self._bytes = BytesWriter()

    def __len__(self) -> int:
        return len(self._bytes)

    def head(self) -> None:
        """Write the frame header; `frame` fills in the length."""
        self._bytes.write(_HEAD)

    def frame(self, place: i64, count: i64, last: bytes) -> bytes:
        """Return the frame so far, followed by `last`, with `count` as the length of the array at offset `place`."""
        to, end = self._bytes, len(self._bytes)
        to.write(last)
        longer: i64 = 2 if count > MOST else 0
        size = len(to) - _HEADER + longer
        to[_HEADER - 2] = u8(size >> 8)
        to[_HEADER - 1] = u8(size & 0xFF)
        if not longer:
            to[place] = u8(0x90 + count)
        whole = to.getvalue()
        to.truncate(end)
        if not longer:
            return whole
        many = FrameWriter()
        many.many(count)
        return whole[:place] + many.written() + whole[place + 1 :]

    def written(self) -> bytes:
        return self._bytes.getvalue()

    def begin(self, kind: bytes, count: i64) -> None:
        """Start a message with the tag `kind` and at most `MOST` entries."""
        self._bytes.append(0x92)
        self._bytes.append(u8(0xA0 + len(kind)))
        self._bytes.write(kind)
        self.many(count)

    def sighting(self, robot: i64, tick: i64, x: float, y: float, z: float) -> None:
        """Write the state of a robot without inertia."""
        self._bytes.append(0x95)
        self.whole(robot)
        self.whole(tick)
        self._three(x, y, z)

    def trail(
        self,
        robot: i64,
        tick: i64,
        reference: tuple[float, float, float],
        tail: tuple[float, float, float],
        room: float,
        adrift: bool,
    ) -> None:
        """Write the state of a robot with inertia."""
        self._bytes.append(0x98)
        self.whole(robot)
        self.whole(tick)
        self._three(reference[0], reference[1], reference[2])
        self.vector(tail)
        self.number(room)
        self.truth(adrift)

    def claim(self, claim: LinkAdvertisement) -> None:
        self._bytes.append(0x94)
        self.whole(claim.robot)
        self.whole(claim.epoch)
        self.bitmap(claim.held)
        self.anchor(claim)

    # MessagePack values

    def many(self, count: i64) -> None:
        """Write an array header."""
        if count < 16:
            self._bytes.append(u8(0x90 + count))
        else:
            self._bytes.append(0xDC)
            write_i16_be(self._bytes, i16(count))

    def add(self, packed: bytes) -> None:
        """Append bytes that are already encoded."""
        self._bytes.write(packed)

    def number(self, value: float) -> None:
        self._bytes.append(0xCB)
        write_f64_be(self._bytes, value)

    def truth(self, value: bool) -> None:
        self._bytes.append(0xC3 if value else 0xC2)

    def vector(self, value: tuple[float, float, float]) -> None:
        self._bytes.append(0x93)
        self._three(value[0], value[1], value[2])

    def bitmap(self, value: bytes) -> None:
        """Write up to 32 bytes."""
        self._bytes.append(0xC4)
        self._bytes.append(u8(len(value)))
        self._bytes.write(value)

    def anchor(self, value: Anchored) -> None:
        """Write an anchor in mm, or nil if there is none."""
        if not value.has_anchor:
            self._bytes.append(0xC0)
            return
        self._bytes.append(0x93)
        self.whole(value.at_x)
        self.whole(value.at_y)
        self.whole(value.at_z)

    def whole(self, value: i64) -> None:
        """Write an integer in its shortest encoding."""
        to = self._bytes
        if -0x20 <= value < 0x80:
            to.append(u8(value & 0xFF))
        elif value >= 0:
            if value < 0x100:
                to.append(0xCC)
                to.append(u8(value))
            elif value < 0x10000:
                to.append(0xCD)
                if value >= 0x8000:  # the writer has no unsigned functions
                    value -= 0x10000
                write_i16_be(to, i16(value))
            elif value < 0x100000000:
                to.append(0xCE)
                if value >= 0x80000000:
                    value -= 0x100000000
                write_i32_be(to, i32(value))
            else:
                to.append(0xCF)
                write_i64_be(to, value)
        elif value >= -0x80:
            to.append(0xD0)
            to.append(u8(value & 0xFF))
        elif value >= -0x8000:
            to.append(0xD1)
            write_i16_be(to, i16(value))
        elif value >= -0x80000000:
            to.append(0xD2)
            write_i32_be(to, i32(value))
        else:
            to.append(0xD3)
            write_i64_be(to, value)

    def _three(self, x: float, y: float, z: float) -> None:
        self.number(x)
        self.number(y)
        self.number(z)
