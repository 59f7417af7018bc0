"""Array types, and vector helpers for compiled code."""

from __future__ import annotations

import math
from typing import TypeAlias

import numpy as np
from mypy_extensions import mypyc_attr
from numpy.typing import NDArray

Array: TypeAlias = NDArray[np.float64]
Vector: TypeAlias = tuple[float, float, float]
"""A vector as a tuple, for compiled code; z is 0 in the plane."""


def _inner_by_einsum(first: Array, second: Array) -> Array:
    return np.asarray(np.einsum("...d,...d->...", first, second))


# vecdot of numpy 2 takes half the time, but ROS 2 Jazzy's Ubuntu still ships numpy 1.26
inner = getattr(np, "vecdot", _inner_by_einsum)


def length(vector: Array) -> Array:
    """Return the Euclidean length of vectors (..., d), shape (...)."""
    return np.asarray(np.sqrt(inner(vector, vector)))


def spatial(array: Array) -> Vector:
    """Return a vector (d,) as three numbers: the third is 0 in the plane."""
    numbers: list[float] = array.tolist()
    return numbers[0], numbers[1], numbers[2] if len(numbers) > 2 else 0.0


def vector(x: float, y: float, z: float, dims: int) -> Array:
    """Return three numbers as a vector (dims,)."""
    return np.array((x, y, z) if dims == 3 else (x, y))


def norm(x: float, y: float, z: float = 0.0) -> float:
    """Return the Euclidean length of one vector, by its components."""
    return math.sqrt(x * x + y * y + z * z)


def dot(one: Vector, other: Vector) -> float:
    """Return the inner product of two vectors."""
    return one[0] * other[0] + one[1] * other[1] + one[2] * other[2]


@mypyc_attr(acyclic=True)
class Point:
    """An immutable point, m, as a tuple and as a new array that the caller may change."""

    __slots__ = ("numbers",)

    def __init__(self, x: float, y: float, z: float) -> None:
        self.numbers: Vector = (x, y, z)

    @property
    def array(self) -> Array:
        return np.array(self.numbers)
