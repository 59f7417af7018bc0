"""The few gz.msgs messages that a rover needs, in the Protocol Buffers wire format.

Gazebo's generated Python classes are not in every installation, and need the protobuf release that it was built with.
Field numbers are those of gz-msgs 10.
"""

from __future__ import annotations

import math
import struct
from collections.abc import Iterator
from dataclasses import dataclass

CLOCK, ODOMETRY, SCAN, TWIST = "gz.msgs.Clock", "gz.msgs.Odometry", "gz.msgs.LaserScan", "gz.msgs.Twist"
_VARINT, _DOUBLE, _BYTES, _FLOAT = 0, 1, 2, 5  # wire types
_STILL = 1e-4  # m/s or rad/s; a slower command is sent as zero


@dataclass(frozen=True, slots=True)
class GazeboOdometry:
    """The content of a gz.msgs.Odometry."""

    stamp: int  # ns of simulated time
    frame: str
    child_frame: str
    position: tuple[float, ...]  # x, y, z, m
    orientation: tuple[float, ...]  # quaternion x, y, z, w
    linear: tuple[float, ...]  # m/s, body frame
    angular: tuple[float, ...]  # rad/s, body frame


@dataclass(frozen=True, slots=True)
class GazeboScan:
    """The content of a gz.msgs.LaserScan. All beams are measured at once."""

    stamp: int  # ns of simulated time
    frame: str
    angles: tuple[float, ...]  # rad: the first, the last and the increment
    limits: tuple[float, ...]  # m: the least and the greatest range
    ranges: tuple[float, ...]  # m, as in REP 117


def read_clock(data: bytes) -> int:
    """Return the simulated time of a gz.msgs.Clock, ns."""
    return _time(_part(data, 4))


def read_odometry(data: bytes) -> GazeboOdometry:
    """Decode a gz.msgs.Odometry."""
    header, pose, twist = (_part(data, number) for number in (1, 2, 3))
    names = {_part(pair, 1): _part(pair, 2).decode() for pair in _parts(header, 2)}
    return GazeboOdometry(
        _time(_part(header, 1)),
        names.get(b"frame_id", ""),
        names.get(b"child_frame_id", ""),
        _doubles(_part(pose, 4), 3),
        _doubles(_part(pose, 5), 4),
        _doubles(_part(twist, 2), 3),
        _doubles(_part(twist, 3), 3),
    )


def read_scan(data: bytes) -> GazeboScan:
    """Decode a gz.msgs.LaserScan. Of a lidar with several layers, return the middle one."""
    found = dict(_fields(data))
    numbers = _doubles(data, 5, first=4)
    ranges = tuple(each for (each,) in struct.iter_unpack("<d", found.get(14, b"")))
    beams, layers = (_varint(found.get(number, b"\0"), 0)[0] for number in (9, 13))
    layer = ranges[layers // 2 * beams :][:beams]
    return GazeboScan(_time(_part(found.get(1, b""), 1)), found.get(2, b"").decode(), numbers[:3], numbers[3:], layer)


def write_twist(forward: float, yaw_rate: float) -> bytes:
    """Encode a gz.msgs.Twist in m/s and rad/s, or a stop if either is not finite.

    The result has no zero byte, because Gazebo's C interface takes a message as a C string. For that, a value may be
    rounded towards zero: by at most 0.03 %, except that 2 to 2.125 becomes just under 2.
    """
    if not (math.isfinite(forward) and math.isfinite(yaw_rate)):
        return b""
    parts = ((2, 2, forward), (3, 4, yaw_rate))  # linear.x, angular.z
    return b"".join(
        bytes((outer << 3 | _BYTES, 9, inner << 3 | _DOUBLE)) + _without_zero_byte(value)
        for outer, inner, value in parts
        if abs(value) >= _STILL
    )


def _without_zero_byte(value: float) -> bytes:
    """Return the double nearest to `value`, towards zero, that has no zero byte."""
    data = struct.pack("<d", value)
    while (place := data.rfind(0)) >= 0:
        data = (((int.from_bytes(data[place:], "little")) << 8 * place) - 1).to_bytes(8, "little")
    return data


def _time(data: bytes) -> int:
    found = {number: _varint(value, 0)[0] for number, value in _fields(data)}
    return found.get(1, 0) * 10**9 + found.get(2, 0)


def _doubles(data: bytes, count: int, first: int = 2) -> tuple[float, ...]:
    """Return consecutive fields, such as the components of a vector or quaternion, which follow the header."""
    found = dict(_fields(data))
    return tuple(struct.unpack("<d", found.get(number, bytes(8)))[0] for number in range(first, first + count))


def _part(data: bytes, number: int) -> bytes:
    return next(_parts(data, number), b"")


def _parts(data: bytes, number: int) -> Iterator[bytes]:
    return (value for each, value in _fields(data) if each == number)


def _fields(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield the number and the undecoded value of each field."""
    end = 0
    while end < len(data):
        key, start = _varint(data, end)
        if key & 7 == _VARINT:
            end = _varint(data, start)[1]
        elif key & 7 == _BYTES:
            size, start = _varint(data, start)
            end = start + size
        else:
            end = start + (4 if key & 7 == _FLOAT else 8)
        yield key >> 3, data[start:end]


def _varint(data: bytes, start: int) -> tuple[int, int]:
    """Return the variable-length integer at `start`, and the offset after it."""
    value, end = data[start] & 0x7F, start + 1
    while data[end - 1] & 0x80:
        value |= (data[end] & 0x7F) << 7 * (end - start)
        end += 1
    return value, end
