"""Convert ground truth and noise into odometry, in scalar arithmetic that mypyc compiles."""

from __future__ import annotations

from math import cos, sin
from typing import Final

from librt.strings import read_f64_le

from swarm_consensus.arrays import Array, Numbers

_KNOWN: Final = 20  # input values per robot


def measured(known: bytes) -> Array:
    """Return the odometry of n robots, (n, 13): position, orientation, body-frame velocity and angular velocity.

    `known` holds 20 float64 values per robot: position, m; quaternion (x, y, z, w), body to world; world-frame
    velocity, m/s, and angular velocity, rad/s; and the noise of position, velocity and heading.
    """
    result = Numbers()
    for robot in range(len(known) // (8 * _KNOWN)):
        p = _KNOWN * robot
        q, v, s, e = p + 3, p + 7, p + 10, p + 13
        x, y, z, w = _at(known, q), _at(known, q + 1), _at(known, q + 2), _at(known, q + 3)
        half = 0.5 * _at(known, e + 6)
        c, n = cos(half), sin(half)
        ahead, left, up = _in_body(x, y, z, w, _at(known, v), _at(known, v + 1), _at(known, v + 2))
        roll, pitch, yaw = _in_body(x, y, z, w, _at(known, s), _at(known, s + 1), _at(known, s + 2))
        result.add(_at(known, p) + _at(known, e))
        result.add(_at(known, p + 1) + _at(known, e + 1))
        result.add(_at(known, p + 2) + _at(known, e + 2))
        result.add(c * x - n * y)  # rotate by the heading noise about the world's z axis
        result.add(c * y + n * x)
        result.add(c * z + n * w)
        result.add(c * w - n * z)
        result.add(ahead + _at(known, e + 3))
        result.add(left + _at(known, e + 4))
        result.add(up + _at(known, e + 5))
        result.add(roll)
        result.add(pitch)
        result.add(yaw)
    return result.array().reshape(-1, 13)


def _at(numbers: bytes, index: int) -> float:
    return read_f64_le(numbers, 8 * index)


def _in_body(
    x: float, y: float, z: float, w: float, east: float, north: float, up: float
) -> tuple[float, float, float]:
    """Rotate a world-frame vector v into the body frame: v - 2 u x (w v - u x v), with the quaternion (u, w)."""
    a = w * east - (y * up - z * north)
    b = w * north - (z * east - x * up)
    c = w * up - (x * north - y * east)
    return east - 2.0 * (y * c - z * b), north - 2.0 * (z * a - x * c), up - 2.0 * (x * b - y * a)
