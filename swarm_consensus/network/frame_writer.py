"""What an ordinary frame says, written without making objects of it; the same bytes as by the types of `frame`."""

from __future__ import annotations

from typing import Final

from librt.strings import BytesWriter, write_f64_be, write_i16_be, write_i32_be, write_i64_be
from mypy_extensions import i16, i32, i64, mypyc_attr, u8

from swarm_consensus.network.decoded_frame import Anchored, LinkAdvertisement
from swarm_consensus.network.frame import HEADER, MAGIC, VERSION

_HEAD: Final[bytes] = MAGIC + bytes((VERSION, 0, 0))
_BEFORE: Final[i64] = i64(HEADER)
MOST: Final = 15  # entries of a list whose length takes one byte, and of a message that it writes


@mypyc_attr(free_list_len=1)
class FrameWriter:
    """Values of msgpack, one behind the other."""

    def __init__(self) -> None:
        self._bytes = BytesWriter()

    def __len__(self) -> int:
        return len(self._bytes)

    def head(self) -> None:
        """Write what a frame begins with; `frame` says how many bytes follow."""
        self._bytes.write(_HEAD)

    def frame(self, place: i64, count: i64, last: bytes) -> bytes:
        """Return the frame so far, with what it ends with, and the length of the list that begins at a place."""
        to, end = self._bytes, len(self._bytes)
        to.write(last)
        longer: i64 = 2 if count > MOST else 0
        size = len(to) - _BEFORE + longer
        to[_BEFORE - 2] = u8(size >> 8)
        to[_BEFORE - 1] = u8(size & 0xFF)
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
        """Return all bytes so far."""
        return self._bytes.getvalue()

    def begin(self, kind: bytes, count: i64) -> None:
        """Begin a message that is a list of at most `MOST` entries, by its kind."""
        self._bytes.append(0x92)
        self._bytes.append(u8(0xA0 + len(kind)))
        self._bytes.write(kind)
        self.many(count)

    def sighting(self, robot: i64, tick: i64, x: float, y: float, z: float) -> None:
        """Write where a robot without inertia was."""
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
        """Write where one with inertia was."""
        self._bytes.append(0x98)
        self.whole(robot)
        self.whole(tick)
        self._three(reference[0], reference[1], reference[2])
        self.vector(tail)
        self.number(room)
        self.truth(adrift)

    def claim(self, claim: LinkAdvertisement) -> None:
        """Write whose links a robot held in an epoch."""
        self._bytes.append(0x94)
        self.whole(claim.robot)
        self.whole(claim.epoch)
        self.bitmap(claim.held)
        self.anchor(claim)

    # single values

    def many(self, count: i64) -> None:
        """Begin a list of so many."""
        if count < 16:
            self._bytes.append(u8(0x90 + count))
        else:
            self._bytes.append(0xDC)
            write_i16_be(self._bytes, i16(count))

    def add(self, packed: bytes) -> None:
        """Write what is packed already."""
        self._bytes.write(packed)

    def number(self, value: float) -> None:
        """Write a number that may be a fraction."""
        self._bytes.append(0xCB)
        write_f64_be(self._bytes, value)

    def truth(self, value: bool) -> None:
        """Write true or false."""
        self._bytes.append(0xC3 if value else 0xC2)

    def vector(self, value: tuple[float, float, float]) -> None:
        """Write a place or a velocity."""
        self._bytes.append(0x93)
        self._three(value[0], value[1], value[2])

    def bitmap(self, value: bytes) -> None:
        """Write up to 32 bytes."""
        self._bytes.append(0xC4)
        self._bytes.append(u8(len(value)))
        self._bytes.write(value)

    def anchor(self, value: Anchored) -> None:
        """Write where a reference was, mm, or that this is not known."""
        if not value.has_anchor:
            self._bytes.append(0xC0)
            return
        self._bytes.append(0x93)
        self.whole(value.at_x)
        self.whole(value.at_y)
        self.whole(value.at_z)

    def whole(self, value: i64) -> None:
        """Write a whole number in as few bytes as it takes."""
        to = self._bytes
        if -0x20 <= value < 0x80:
            to.append(u8(value & 0xFF))
        elif value >= 0:
            if value < 0x100:
                to.append(0xCC)
                to.append(u8(value))
            elif value < 0x10000:
                to.append(0xCD)
                if value >= 0x8000:  # there is none without a sign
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
