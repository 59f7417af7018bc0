"""Direct CDR serialisation of the messages that are sent on every tick.

rclpy creates one or two Python objects per message field. For an odometry message that takes a third as long as a
robot's whole tick. These topics are therefore subscribed with ``raw=True``, and their publishers are given bytes.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable
from dataclasses import dataclass
from struct import Struct, error

from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry
from rclpy.serialization import deserialize_message, serialize_message
from std_msgs.msg import UInt8MultiArray

WORLD_FRAME = "map"  # ENU, common to all robots
WORLDS = (WORLD_FRAME, "world")  # accepted names of the world frame
_SECOND = 1_000_000_000  # ns
_OWN = b"\0\1\0\0" if sys.byteorder == "little" else b"\0\0\0\0"  # CDR header that rclpy writes on this machine
_ENCODING = _OWN[:2]  # the other two bytes are options, in which a sender may count the padding at the end
_HEAD = len(_OWN)  # alignment is relative to the end of the header
_STAMP, _SIZE = Struct("=iI"), Struct("=I")
_ARRAY = Struct("=2s2xIII")  # header; dimension count and data offset, both 0; data length


@dataclass(frozen=True, slots=True)
class Layout:
    """The layout of a message that has a time stamp, some strings, and then only float64 numbers."""

    kind: type
    texts: int
    numbers: Struct


_COVARIANCE = f"{36 * 8}x"  # written as zeros, which mean unknown; skipped when reading
ODOMETRY = Layout(Odometry, 2, Struct(f"=7d{_COVARIANCE}6d{_COVARIANCE}"))  # position, quaternion; twist
TWIST = Layout(TwistStamped, 1, Struct("=6d"))  # linear, angular


def pack_texts(*texts: str) -> bytes:
    """Serialise the strings of a message, for reuse in every message of a topic."""
    packed = b""
    for text in texts:
        data = text.encode() + b"\0"
        packed += bytes(-len(packed) % 4) + _SIZE.pack(len(data)) + data
    return packed + bytes(-len(packed) % 8)  # the stamp before them is 8 bytes long


def pack_stamp(stamp: int) -> bytes:
    """Serialise a time stamp given in ns."""
    return _STAMP.pack(*divmod(stamp, _SECOND))


def write_numbers(head: bytes, numbers: Iterable[float], layout: Layout) -> bytes:
    """Serialise a message. `head` is its packed stamp and strings, or empty if the type has neither."""
    return _OWN + head + layout.numbers.pack(*numbers)


def read_numbers(data: bytes, layout: Layout) -> tuple[int, tuple[float, ...]]:
    """Return a message's stamp in ns and its numbers. Invalid data gives -1 and NaNs."""
    try:
        data = _native(data, layout.kind)
        seconds, nanoseconds = _STAMP.unpack_from(data, _HEAD)
        end = _HEAD + _STAMP.size
        for _ in range(layout.texts):
            start = end + -end % 4
            end = start + _SIZE.size + _SIZE.unpack_from(data, start)[0]
        return seconds * _SECOND + nanoseconds, layout.numbers.unpack_from(data, end + (_HEAD - end) % 8)
    except (error, RuntimeError):  # too short, or rclpy cannot read it either
        return -1, layout.numbers.unpack(b"\xff" * layout.numbers.size)  # all bits set: nan


def _native(data: bytes, kind: type) -> bytes:
    """Return a message in this machine's byte order and CDR version. Raises `RuntimeError` if it cannot be read."""
    if data.startswith(_ENCODING) or len(data) < _HEAD:  # rmw_cyclonedds reads past the end of an incomplete header
        return data
    converted: bytes = serialize_message(deserialize_message(data, kind))
    return converted


def first_text(data: bytes, layout: Layout = ODOMETRY) -> str:
    """Return the first string after a message's stamp, which is its `frame_id`, or '' if there is none."""
    try:
        data = _native(data, layout.kind)
    except RuntimeError:
        return ""
    start = _HEAD + _STAMP.size + _SIZE.size
    size = int.from_bytes(data[start - _SIZE.size : start], sys.byteorder)
    return data[start : start + max(size - 1, 0)].decode(errors="replace")


def frame_to_ros(frame: bytes) -> bytes:
    """Serialise a frame or bundle as a std_msgs/UInt8MultiArray with an empty layout."""
    return _ARRAY.pack(_ENCODING, 0, 0, len(frame)) + frame


def frame_from_ros(data: bytes) -> bytes:
    """Return the payload of a serialised std_msgs/UInt8MultiArray, or b'' if the data is invalid."""
    try:
        own, dimensions, _, size = _ARRAY.unpack_from(data)
        if own == _ENCODING and not dimensions:
            return data[_ARRAY.size : _ARRAY.size + size]
        return bytes(deserialize_message(data, UInt8MultiArray).data)
    except (error, RuntimeError):
        return b""
