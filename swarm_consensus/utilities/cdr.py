"""Writes the CDR encoding of ROS messages directly, for the live topics and the recordings of every tick.

This is much faster than building message objects, and it needs neither rclpy nor rosbags.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable
from dataclasses import dataclass
from struct import Struct

WORLD_FRAME = "map"  # ENU, common to all robots
WORLDS = (WORLD_FRAME, "world")  # accepted names of the world frame
UNIT_TOLERANCE = 1e-2  # of a quaternion's squared length
HEADER = b"\0\1\0\0" if sys.byteorder == "little" else b"\0\0\0\0"  # alignment is relative to its end
STAMP, SIZE = Struct("=iI"), Struct("=I")  # a time; the length of a string or a sequence


@dataclass(frozen=True, slots=True)
class Layout:
    """The layout of a message that has a time stamp, some strings, and then only float64 numbers."""

    texts: int
    numbers: Struct


_COVARIANCE = f"{36 * 8}x"  # written as zeros, which mean unknown; skipped when reading
ODOMETRY = Layout(2, Struct(f"=7d{_COVARIANCE}6d{_COVARIANCE}"))  # position, quaternion; twist
PLANAR_COVARIANCE = Layout(2, Struct(f"={7 * 8}x2d{4 * 8}x2d"))  # of the pose in odometry: xx, xy, yx, yy
TWIST = Layout(1, Struct("=6d"))  # linear, angular


def pack_text(text: str) -> bytes:
    """Serialise a string, without padding."""
    data = text.encode() + b"\0"
    return SIZE.pack(len(data)) + data


def pack_texts(*texts: str, offset: int = 0) -> bytes:
    """Serialise the strings before a message's numbers. They begin `offset` bytes after a multiple of 8."""
    packed = b""
    for text in texts:
        packed += bytes(-len(packed) % 4) + pack_text(text)
    return packed + bytes(-(offset + len(packed)) % 8)


def pack_stamp(stamp: int) -> bytes:
    """Serialise a time stamp given in ns."""
    return STAMP.pack(*divmod(stamp, 10**9))


def write_numbers(head: bytes, numbers: Iterable[float], layout: Layout) -> bytes:
    """Serialise a message. `head` is its packed stamp and strings, or empty if the type has neither."""
    return HEADER + head + layout.numbers.pack(*numbers)
