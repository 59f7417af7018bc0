"""Convert ground truth and noise into odometry, in scalar arithmetic that mypyc compiles."""

from __future__ import annotations

from math import cos, sin
from typing import Final

import numpy as np
from librt.strings import read_f64_le

from swarm_consensus.utilities.arrays import Array

_KNOWN: Final = 20  # input values per robot


def measured(known: bytes) -> Array:
    """Return the odometry of n robots, (n, 13): position, orientation, body-frame velocity and angular velocity.

    `known` holds 20 float64 values per robot: position, m; quaternion (x, y, z, w), body to world; world-frame
    velocity, m/s, and angular velocity, rad/s; and the noise of position, velocity and heading.
    """
    result: list[float] = []
    for robot in range(len(known) // (8 * _KNOWN)):
        p = _KNOWN * robot
        q, v, s, e = p + 3, p + 7, p + 10, p + 13
        x, y, z, w = _at(known, q), _at(known, q + 1), _at(known, q + 2), _at(known, q + 3)
        half = 0.5 * _at(known, e + 6)
        c, n = cos(half), sin(half)
        ahead, left, up = _in_body(x, y, z, w, _at(known, v), _at(known, v + 1), _at(known, v + 2))
        roll, pitch, yaw = _in_body(x, y, z, w, _at(known, s), _at(known, s + 1), _at(known, s + 2))
        result += [_at(known, p + axis) + _at(known, e + axis) for axis in range(3)]
        result += (c * x - n * y, c * y + n * x, c * z + n * w, c * w - n * z)  # heading noise, about the world's z
        result += (ahead + _at(known, e + 3), left + _at(known, e + 4), up + _at(known, e + 5), roll, pitch, yaw)
    return np.array(result).reshape(-1, 13)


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
