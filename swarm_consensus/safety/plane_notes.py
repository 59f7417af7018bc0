"""The note in which a robot announces its planes. See docs/specification/frames.md.

Offsets are counted from the frame's position and rounded up, and the relief is rounded down, so a receiver
learns no more than what binds the sender.
"""

from __future__ import annotations

import math
from typing import Final

import msgspec
from msgspec import Raw
from mypy_extensions import i64

from swarm_consensus.errors import try_decode
from swarm_consensus.network.decoded_frame import PLANES, DecodedFrame, note
from swarm_consensus.safety.planes import MOST_PLANES, Plane
from swarm_consensus.utilities.arrays import Vector

_HEAD: Final = 3  # bytes: the ticks from the frame's tick to the end of the planes, and the relief in cm
_ENTRY: Final = 3  # bytes: the direction, and the offset in mm
_LARGEST: Final = 65535  # number in two bytes
_decoder: Final = msgspec.msgpack.Decoder(bytes)


def planes_note(planes: list[Plane], position: Vector, tick: i64) -> tuple[Raw, ...]:
    """Return the message for the frame with this `position`, m, and `tick`. The planes have the same end and relief."""
    if not planes or planes[0].until <= tick:
        return ()
    left: i64 = min(planes[0].until - tick, _LARGEST)
    data: list[int] = [left >> 8, left & 255, min(math.floor(100.0 * planes[0].relief), 255)]
    for plane in planes:
        ahead = plane.offset - (plane.x * position[0] + plane.y * position[1])
        millimetres: i64 = max(math.ceil(1000.0 * ahead), 0)
        if millimetres <= _LARGEST:
            data += [plane.direction, millimetres >> 8, millimetres & 255]
    return note(PLANES, msgspec.msgpack.encode(bytes(data)))


def planes_in(frame: DecodedFrame) -> list[Plane]:
    """Return the planes that a frame announces; none if its note is malformed."""
    for remark in frame.remarks:
        if remark.topic == PLANES:
            if remark.meaning is None:  # once for all receivers in this process
                remark.meaning = _read(try_decode(_decoder, remark.words or b"") or b"", frame)
            planes: list[Plane] = remark.meaning
            return planes
    return []


def _read(data: bytes, frame: DecodedFrame) -> list[Plane]:
    if not 0 <= len(data) - _HEAD <= _ENTRY * MOST_PLANES or (len(data) - _HEAD) % _ENTRY:
        return []
    until: i64 = frame.tick + (data[0] << 8 | data[1])
    x, y, _ = frame.position
    planes = []
    for at in range(_HEAD, len(data), _ENTRY):
        plane = Plane(data[at], 0.001 * (data[at + 1] << 8 | data[at + 2]), until, 0.01 * data[2])
        plane.offset += plane.x * x + plane.y * y
        planes.append(plane)
    return planes
