"""Input validation shared by the optimisation methods. Every check raises `OptimizationError`."""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.errors import SwarmError
from swarm_consensus.utilities.arrays import Array

_ROUNDING = 1e-9  # rounding tolerance, relative to the largest eigenvalue


class OptimizationError(SwarmError):
    """A problem or setting for which a method's guarantee does not hold."""


def checked_vector(name: str, values: ArrayLike, size: int | None = None) -> Array:
    """Return a finite, non-empty vector, shape (..., d), with d equal to `size` if that is given."""
    array = np.asarray(values, dtype=float)
    if not array.ndim or not array.shape[-1] or (size is not None and array.shape[-1] != size):
        asked = "at least one number" if size is None else f"{size} numbers, one for each unknown"
        raise OptimizationError(f"{name} has shape {array.shape}, must be {asked}")
    if not np.isfinite(array).all():
        raise OptimizationError(f"{name} has {array[~np.isfinite(array)][0]}, must be finite")
    return array


def checked_bounds(low: ArrayLike | None, high: ArrayLike | None, size: int) -> tuple[Array, Array]:
    """Return box bounds as arrays (..., d) with low <= high and no NaN. None and infinity mean unbounded."""
    least = np.full(size, -np.inf) if low is None else np.asarray(low, dtype=float)
    most = np.full(size, np.inf) if high is None else np.asarray(high, dtype=float)
    for name, array in (("low", least), ("high", most)):
        if array.shape[-1:] != (size,):
            raise OptimizationError(f"{name} has shape {array.shape}, must be {size} numbers, one for each unknown")
    crossed = np.argwhere(~(least <= most))
    if crossed.size:
        index = tuple(crossed[0].tolist())
        where = ", ".join(str(number) for number in index)
        raise OptimizationError(
            f"low[{where}] is {least[index]:g}, must be at most high[{where}], which is {most[index]:g}"
        )
    return least, most


def checked_above(name: str, value: float, least: float = 0.0) -> float:
    """Return a value that must be finite and greater than `least`."""
    if not least < value < np.inf:
        raise OptimizationError(f"{name} is {value:g}, must be above {least:g} and finite")
    return float(value)


def checked_convex(name: str, eigenvalues: Array) -> Array:
    """Return a Hessian's eigenvalues (..., d) clipped at 0. None may be negative by more than rounding error."""
    if (eigenvalues.min(axis=-1) < -_ROUNDING * abs(eigenvalues).max(axis=-1)).any():
        raise OptimizationError(
            f"{name} has the eigenvalue {eigenvalues.min():g}, must be at least 0: the term is not convex"
        )
    return np.asarray(np.maximum(eigenvalues, 0.0))


def checked_links(adjacency: ArrayLike, nodes: int) -> Array:
    """Return a 0/1 adjacency matrix of shape (nodes, nodes), where entry [i, j] means that i receives from j."""
    links = np.asarray(adjacency, dtype=float)
    if links.shape != (nodes, nodes):
        raise OptimizationError(f"adjacency has shape {links.shape}, must be ({nodes}, {nodes}): a row for each term")
    return np.asarray((links != 0.0) & ~np.eye(nodes, dtype=bool), dtype=float)
