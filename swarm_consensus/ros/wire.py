"""Reads the CDR encoding of the messages that are sent on every tick; `swarm_consensus.utilities.cdr` writes it.

rclpy creates one or two Python objects per message field. For an odometry message that takes a third as long as a
robot's whole tick. These topics are therefore subscribed with ``raw=True``, and their publishers are given bytes.
"""

from __future__ import annotations

import sys
from struct import Struct, error

from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry
from rclpy.serialization import deserialize_message, serialize_message
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.utilities.cdr import HEADER, ODOMETRY, SIZE, STAMP, TWIST, Layout

_ENCODING = HEADER[:2]  # the other two bytes are options, in which a sender may count the padding at the end
_HEAD = len(HEADER)
_ARRAY = Struct("=2s2xIII")  # header; dimension count and data offset, both 0; data length


def read_numbers(data: bytes, layout: Layout) -> tuple[int, tuple[float, ...]]:
    """Return a message's stamp in ns and its numbers. Invalid data gives -1 and NaNs."""
    try:
        data = _native(data, layout)
        seconds, nanoseconds = STAMP.unpack_from(data, _HEAD)
        end = _HEAD + STAMP.size
        for _ in range(layout.texts):
            start = end + -end % 4
            end = start + SIZE.size + SIZE.unpack_from(data, start)[0]
        return seconds * 10**9 + nanoseconds, layout.numbers.unpack_from(data, end + (_HEAD - end) % 8)
    except (error, RuntimeError):  # too short, or rclpy cannot read it either
        return -1, layout.numbers.unpack(b"\xff" * layout.numbers.size)  # all bits set: nan


def _native(data: bytes, layout: Layout) -> bytes:
    """Return a message in this machine's byte order and CDR version. Raises `RuntimeError` if it cannot be read."""
    if data.startswith(_ENCODING) or len(data) < _HEAD:  # rmw_cyclonedds reads past the end of an incomplete header
        return data
    converted: bytes = serialize_message(deserialize_message(data, TwistStamped if layout is TWIST else Odometry))
    return converted


def first_text(data: bytes, layout: Layout = ODOMETRY) -> str:
    """Return the first string after a message's stamp, which is its `frame_id`, or '' if there is none."""
    try:
        data = _native(data, layout)
    except RuntimeError:
        return ""
    start = _HEAD + STAMP.size + SIZE.size
    size = int.from_bytes(data[start - SIZE.size : start], sys.byteorder)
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
