"""What is said in every tick, written and read as the bytes of ROS messages (CDR), without the messages.

rclpy makes an object of every part of a message, and of most parts two. For an odometry that took a robot a third as
long as its whole tick. So such topics are subscribed to with ``raw=True``, and publishers are given bytes.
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
_OWN = b"\0\1\0\0" if sys.byteorder == "little" else b"\0\0\0\0"  # how rclpy writes on this machine, before all else
_HEAD = len(_OWN)  # numbers are aligned from there on
_STAMP, _SIZE = Struct("=iI"), Struct("=I")
_ARRAY = Struct("=4sIII")  # head; dimensions and padding of an array, both none; bytes that follow


@dataclass(frozen=True, slots=True)
class Layout:
    """A message that is a time stamp, some texts, and then nothing but float64 numbers."""

    kind: type
    texts: int
    numbers: Struct


_COVARIANCE = f"{36 * 8}x"  # zeros, which mean: unknown; not read
ODOMETRY = Layout(Odometry, 2, Struct(f"=7d{_COVARIANCE}6d{_COVARIANCE}"))  # position, quaternion; velocity, spin
TWIST = Layout(TwistStamped, 1, Struct("=6d"))  # linear, angular


def pack_texts(*texts: str) -> bytes:
    """Return the texts of a message that is written again and again."""
    packed = b""
    for text in texts:
        data = text.encode() + b"\0"
        packed += bytes(-len(packed) % 4) + _SIZE.pack(len(data)) + data
    return packed + bytes(-len(packed) % 8)  # the stamp before them is 8 bytes long


def pack_stamp(stamp: int) -> bytes:
    """Return a time stamp, given in ns."""
    return _STAMP.pack(*divmod(stamp, _SECOND))


def write_numbers(head: bytes, numbers: Iterable[float], layout: Layout) -> bytes:
    """Return a message of that layout; `head` is its stamp with its texts, or nothing where the type has neither."""
    return _OWN + head + layout.numbers.pack(*numbers)


def read_numbers(data: bytes, layout: Layout) -> tuple[int, tuple[float, ...]]:
    """Return the stamp of a message, ns, and its numbers; of bytes that are no such message, -1 and only nan."""
    try:
        if data[:_HEAD] != _OWN:  # another byte order or version of CDR
            data = serialize_message(deserialize_message(data, layout.kind))
        seconds, nanoseconds = _STAMP.unpack_from(data, _HEAD)
        end = _HEAD + _STAMP.size
        for _ in range(layout.texts):
            start = end + -end % 4
            end = start + _SIZE.size + _SIZE.unpack_from(data, start)[0]
        return seconds * _SECOND + nanoseconds, layout.numbers.unpack_from(data, end + (_HEAD - end) % 8)
    except (error, RuntimeError):  # too short; or rclpy can't read it either
        return -1, layout.numbers.unpack(b"\xff" * layout.numbers.size)  # all bits set: nan


def first_text(data: bytes) -> str:
    """Return the first text of a message after its stamp, its `frame_id`; nothing of bytes that have none."""
    if data[:_HEAD] != _OWN:
        return ""
    start = _HEAD + _STAMP.size + _SIZE.size
    size = int.from_bytes(data[start - _SIZE.size : start], sys.byteorder)
    return data[start : start + max(size - 1, 0)].decode(errors="replace")


def frame_to_ros(frame: bytes) -> bytes:
    """Return std_msgs/UInt8MultiArray with a frame, or a bundle of frames, and an empty layout."""
    return _ARRAY.pack(_OWN, 0, 0, len(frame)) + frame


def frame_from_ros(data: bytes) -> bytes:
    """Take a frame, or a bundle of frames, out of std_msgs/UInt8MultiArray; nothing if these bytes are none."""
    try:
        own, dimensions, _, size = _ARRAY.unpack_from(data)
        if own == _OWN and not dimensions:
            return data[_ARRAY.size : _ARRAY.size + size]
        frame: bytes = deserialize_message(data, UInt8MultiArray).data.tobytes()
        return frame
    except (error, RuntimeError):
        return b""
