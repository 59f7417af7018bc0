"""Vectorised rotations with quaternions (x, y, z, w), body to world."""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.utilities.arrays import Array

_NEXT, _LAST = np.array([1, 2, 0]), np.array([2, 0, 1])


def cross(first: Array, second: Array) -> Array:
    """Cross product of vectors (..., 3); several times faster than the more general `numpy.cross`."""
    ahead, behind = first.take(_NEXT, -1) * second.take(_LAST, -1), first.take(_LAST, -1) * second.take(_NEXT, -1)
    return np.asarray(ahead - behind)


def rotate(orientation: Array, vector: Array) -> Array:
    """Rotate body-frame vectors (n, 3) into the world frame: v + 2 u x (u x v + w v), with vector part u."""
    u, w = orientation[:, :3], orientation[:, 3:]
    return np.asarray(vector + 2.0 * cross(u, cross(u, vector) + w * vector))


def rotate_back(orientation: Array, vector: Array) -> Array:
    """Rotate world-frame vectors (..., n, 3) into the body frame."""
    u, w = -orientation[:, :3], orientation[:, 3:]
    return np.asarray(vector + 2.0 * cross(u, cross(u, vector) + w * vector))


def upright(heading: float) -> list[float]:
    """Return the quaternion of a level body with the given heading, rad."""
    return [0.0, 0.0, math.sin(0.5 * heading), math.cos(0.5 * heading)]
