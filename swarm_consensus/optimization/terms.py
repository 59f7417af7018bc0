r"""Local cost terms, in the form that the optimisation methods need.

Proximal methods use the proximal operator,

.. math:: \mathrm{prox}(v, w) = \arg\min_x f(x) + \tfrac{w}{2} |x - v|^2,

which needs no derivative and supports bounds. Gradient methods use the gradient and bounds on the curvature. The terms
here have a direct proximal step; those in `smooth` need an iteration.

References
----------
N. Parikh, S. Boyd, "Proximal algorithms", Found. Trends Optim. 1(3), 2014.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Protocol

import daqp
import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.checks import (
    OptimizationError,
    checked_above,
    checked_bounds,
    checked_convex,
    checked_vector,
)
from swarm_consensus.utilities.arrays import Array, inner

_SYMMETRIC = 1e-9  # symmetry tolerance, relative to the largest entry


class Term(Protocol):
    """A convex function of d unknowns, known to one robot."""

    @property
    def size(self) -> int:
        """The number of unknowns, d."""

    def value(self, point: Array) -> float:
        """Return f at a point (d,)."""

    def prox(self, centre: Array, weight: float) -> Array:
        """Return the point (d,) that minimises f + weight/2 ``|x - centre|^2``, for a positive weight."""


@dataclass(slots=True)
class Quadratic:
    r"""The quadratic :math:`\tfrac12 x'Px + q'x` with optional bounds, for one robot or a batch (leading axes).

    The Hessian is diagonalised once, so a proximal step costs two matrix products for any weight. With bounds, the step
    is a clip if P is diagonal, and otherwise a small QP that DAQP solves exactly.

    Parameters
    ----------
    matrix
        P, shape (..., d, d), symmetric, positive semidefinite.
    vector
        q, shape (..., d).
    low, high
        Bounds, shape (..., d); None means unbounded.

    Raises
    ------
    OptimizationError
        If the shapes do not match, a number is not finite, P is not symmetric positive semidefinite, or bounds cross.

    Examples
    --------
    >>> term = Quadratic([[2.0]], [-6.0], high=[2.0])
    >>> term.prox(np.array([0.0]), 1.0).tolist(), Quadratic([[2.0]], [-6.0]).prox(np.array([0.0]), 1.0).tolist()
    ([2.0], [2.0])
    """

    matrix: ArrayLike
    vector: ArrayLike
    low: ArrayLike | None = None
    high: ArrayLike | None = None
    size: int = field(init=False)
    hessian: Array = field(init=False)  # (..., d, d)
    linear: Array = field(init=False)  # (..., d)
    _modes: Array = field(init=False)  # (..., d, d), eigenvectors as columns
    _eigenvalues: Array = field(init=False)  # (..., d)
    _limits: tuple[Array, Array] | None = field(init=False, default=None)
    _diagonal: bool = field(init=False)

    def __post_init__(self) -> None:
        self.linear = checked_vector("vector", self.vector)
        self.size = self.linear.shape[-1]
        self.hessian = _symmetric(self.matrix, self.size)
        curvatures, self._modes = np.linalg.eigh(self.hessian)
        self._eigenvalues = checked_convex("matrix", curvatures)
        diagonal = np.eye(self.size) * self.hessian
        self._diagonal = bool((diagonal == self.hessian).all())
        if self.low is not None or self.high is not None:
            self._limits = checked_bounds(self.low, self.high, self.size)

    def value(self, point: Array) -> float:
        """Return 1/2 x'Px + q'x, summed over a batch. Bounds are ignored."""
        bent = (self.hessian @ point[..., None])[..., 0]
        return float(np.sum(inner(0.5 * bent + self.linear, point)))

    def gradient(self, point: Array) -> Array:
        """Return Px + q, shape (..., d)."""
        return np.asarray((self.hessian @ point[..., None])[..., 0] + self.linear)

    def curvature(self) -> tuple[float, float]:
        """Return the smallest and the largest eigenvalue of P, over the whole batch."""
        return float(self._eigenvalues.min()), float(self._eigenvalues.max())

    def prox(self, centre: Array, weight: float | Array) -> Array:
        """Return the proximal step. The weight is a scalar, or has the batch shape (...)."""
        heavy = np.asarray(weight, dtype=float)[..., None]
        aim = heavy * centre - self.linear
        if self._limits is None or not self._diagonal:
            rotated = (aim[..., None, :] @ self._modes)[..., 0, :] / (self._eigenvalues + heavy)
            free = np.asarray((self._modes @ rotated[..., None])[..., 0])
            return free if self._limits is None else self._within(free, aim, heavy)
        low, high = self._limits
        curvatures = np.diagonal(self.hessian, axis1=-2, axis2=-1)
        return np.asarray(np.minimum(np.maximum(aim / (curvatures + heavy), low), high))

    def _within(self, free: Array, aim: Array, heavy: Array) -> Array:
        """Return the bounded minimiser, given the unbounded one, `free`."""
        assert self._limits is not None
        low, high = np.broadcast_arrays(*self._limits)
        low, high = np.broadcast_to(low, free.shape), np.broadcast_to(high, free.shape)
        if ((free >= low) & (free <= high)).all():
            return free
        hessian = self.hessian + heavy[..., None] * np.eye(self.size)
        if free.ndim == 1:
            return _boxed(hessian, -aim, low, high)
        each = [_boxed(hessian[at], -aim[at], low[at], high[at]) for at in np.ndindex(*free.shape[:-1])]
        return np.array(each).reshape(free.shape)


def _symmetric(matrix: ArrayLike, size: int) -> Array:
    array = np.asarray(matrix, dtype=float)
    if array.shape[-2:] != (size, size):
        raise OptimizationError(f"matrix has shape {array.shape}, must be ({size}, {size}), as vector has {size}")
    if not np.isfinite(array).all():
        raise OptimizationError("matrix has an entry that is not finite")
    transposed = np.swapaxes(array, -1, -2)
    if (abs(array - transposed) > _SYMMETRIC * abs(array).max()).any():
        raise OptimizationError(
            f"matrix differs by {abs(array - transposed).max():g} from its transpose, must be symmetric"
        )
    return np.asarray(0.5 * (array + transposed))


def _boxed(hessian: Array, linear: Array, low: Array, high: Array) -> Array:
    """Return the minimiser (d,) of a strictly convex quadratic with box bounds."""
    rows, sense = np.zeros((0, len(linear))), np.zeros(len(linear), dtype=np.int32)
    point, _, flag, _ = daqp.solve(
        np.ascontiguousarray(hessian), linear.copy(), rows, high.copy(), low.copy(), sense, primal_tol=1e-12
    )
    if flag != 1:  # a solution exists, so this is a numerical failure
        raise OptimizationError(f"the bounded proximal step failed with DAQP exit flag {flag}: rescale the unknowns")
    return np.asarray(np.minimum(np.maximum(np.asarray(point), low), high))


def box(low: ArrayLike, high: ArrayLike) -> Quadratic:
    """Return the indicator function of a box, whose proximal step is the projection onto the box.

    Examples
    --------
    >>> box([0.0, 0.0], [1.0, 1.0]).prox(np.array([2.0, 0.5]), 1.0).tolist()
    [1.0, 0.5]
    """
    size = np.asarray(low, dtype=float).shape[-1]
    return Quadratic(np.zeros((size, size)), np.zeros(size), low, high)


def least_squares(inputs: ArrayLike, outputs: ArrayLike, ridge: float = 0.0) -> Quadratic:
    r"""Return the term :math:`\tfrac12 |Ax - b|^2 + \tfrac r2 |x|^2`, without the constant 1/2 ``|b|^2``.

    Parameters
    ----------
    inputs, outputs
        A, shape (..., m, d), and b, shape (..., m), for m measurements.
    ridge
        r >= 0.

    Raises
    ------
    OptimizationError
        If the shapes do not match, a number is not finite or the ridge is negative.
    """
    design, aims = np.asarray(inputs, dtype=float), np.asarray(outputs, dtype=float)
    if design.ndim < 2 or design.shape[:-1] != aims.shape:
        raise OptimizationError(
            f"inputs have shape {design.shape} and outputs {aims.shape}, must be (..., m, d) and (..., m)"
        )
    if not ridge >= 0.0:
        raise OptimizationError(f"ridge is {ridge:g}, must be at least 0")
    transposed = np.swapaxes(design, -1, -2)
    return Quadratic(transposed @ design + ridge * np.eye(design.shape[-1]), -(transposed @ aims[..., None])[..., 0])


@dataclass(slots=True)
class Absolute:
    """The weighted l1 distance ``weight * sum |x - centre|``. Its proximal step, soft thresholding, favours sparsity.

    Raises
    ------
    OptimizationError
        If the weight is not positive or the centre is not finite.

    Examples
    --------
    >>> Absolute(1.0, np.zeros(2)).prox(np.array([3.0, 0.5]), 1.0).tolist()
    [2.0, 0.0]
    """

    weight: float
    centre: Array  # (d,)
    size: int = field(init=False)

    def __post_init__(self) -> None:
        checked_above("weight", self.weight)
        self.centre = checked_vector("centre", self.centre)
        self.size = self.centre.shape[-1]

    def value(self, point: Array) -> float:
        """Return the weighted distance."""
        return self.weight * float(abs(point - self.centre).sum())

    def prox(self, centre: Array, weight: float) -> Array:
        """Move each coordinate of `centre` towards `self.centre` by at most `self.weight / weight`."""
        offset = centre - self.centre
        drawn = np.sign(offset) * np.maximum(abs(offset) - self.weight / weight, 0.0)
        return np.asarray(self.centre + drawn)


@dataclass(slots=True)
class Scaled:
    """A term multiplied by a factor, which weights one robot's cost against the others.

    Raises
    ------
    OptimizationError
        If the factor is not positive.
    """

    term: Term
    factor: float
    size: int = field(init=False)

    def __post_init__(self) -> None:
        checked_above("factor", self.factor)
        self.size = self.term.size

    def value(self, point: Array) -> float:
        """Return the factor times the term."""
        return self.factor * self.term.value(point)

    def prox(self, centre: Array, weight: float) -> Array:
        """Return the proximal step of the scaled term."""
        return self.term.prox(centre, weight / self.factor)
