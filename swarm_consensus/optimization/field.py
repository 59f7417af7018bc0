r"""Distributed estimation of a scalar field, such as a gas plume or a radio map, without sharing raw measurements.

.. math:: g(p) = \sum_k x_k\, e^{-|p - c_k|^2 / (2 s^2)}

is a sum of Gaussian radial basis functions (RBFs) with common centres c_k and width s. Overlapping RBFs make the
problem ill-conditioned and convergence slow. `blended` orthonormalises them over the area, which makes the problem
well-conditioned under uniform sampling and drops unobservable directions.

Each robot accumulates any number of measurements in one matrix and one vector, which define its ridge regression term.
The swarm agrees on x with `negotiator`, while it keeps moving and measuring, or by averaging the `statistics`.

References
----------
D. Broomhead, D. Lowe, "Multivariable functional interpolation and adaptive networks", Complex Systems 2, 1988.
"""

from __future__ import annotations

from dataclasses import dataclass, field

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.checks import OptimizationError, checked_above
from swarm_consensus.optimization.terms import Quadratic
from swarm_consensus.utilities.arrays import Array

_CUTOFF = 1e-2  # modes with less than this fraction of the largest power are dropped


@dataclass(frozen=True, slots=True)
class Basis:
    """The Gaussian radial basis functions (RBFs) of a field, which must be the same on all robots.

    Raises
    ------
    OptimizationError
        If the centres are not a finite (m, d) array, or the width is not positive.
    """

    centres: Array  # (m, d) m
    width: float  # s, m
    blend: Array | None = None  # (m, k) combines the m RBFs into k basis functions; None uses them directly

    def __post_init__(self) -> None:
        centres = np.asarray(self.centres, dtype=float)
        if centres.ndim != 2 or not len(centres) or not np.isfinite(centres).all():
            raise OptimizationError(f"centres have shape {centres.shape}, must be (m, d), m at least 1, all finite")
        checked_above("width", self.width)
        object.__setattr__(self, "centres", centres)

    @property
    def size(self) -> int:
        """The number of coefficients."""
        return len(self.centres) if self.blend is None else self.blend.shape[1]

    def features(self, points: Array) -> Array:
        """Evaluate the basis functions at points (..., d); shape (..., k)."""
        bumps = self._bumps(points)
        return bumps if self.blend is None else np.asarray(bumps @ self.blend)

    def _bumps(self, points: Array) -> Array:
        apart = points[..., None, :] - self.centres
        return np.asarray(np.exp(-0.5 / self.width**2 * (apart * apart).sum(axis=-1)))

    def value(self, coefficients: Array, points: Array) -> Array:
        """Return the field at points (..., d), shape (...)."""
        return np.asarray(self.features(points) @ coefficients)

    def slope(self, coefficients: Array, point: Array) -> Array:
        """Return the gradient of the field at a point (d,), per m. It points towards a source."""
        bumps = coefficients if self.blend is None else self.blend @ coefficients
        heights = self._bumps(point) * bumps
        return np.asarray(heights @ (self.centres - point) / self.width**2)

    def peak(self, coefficients: Array, steps: int = 200) -> Array:
        """Return the position (d,) of the field's maximum, by gradient ascent from the highest centre."""
        point: Array = self.centres[int(self.value(coefficients, self.centres).argmax())]
        length = 0.5 * self.width
        for _ in range(steps):
            slope = self.slope(coefficients, point)
            norm = float(np.linalg.norm(slope))
            if norm == 0.0:
                break
            there = point + length / norm * slope
            if self.value(coefficients, there) > self.value(coefficients, point):
                point = there
            else:
                length *= 0.5
        return point


def grid(corners: ArrayLike, spacing: float) -> Basis:
    """Return RBFs on a square grid, with a width equal to the spacing (m, positive).

    `corners` holds two opposite corners of the rectangle, shape (2, d), m.
    """
    low, high = np.sort(np.asarray(corners, dtype=float), axis=0)
    checked_above("spacing", spacing)
    lines = [np.linspace(a, b, max(round((b - a) / spacing), 1) + 1) for a, b in zip(low, high, strict=True)]
    return Basis(np.stack(np.meshgrid(*lines, indexing="ij"), axis=-1).reshape(-1, len(lines)), spacing)


def blended(basis: Basis, places: ArrayLike) -> Basis:
    """Return a basis that is orthonormal over sample points: its functions are uncorrelated with mean square 1.

    Parameters
    ----------
    basis
        A basis of plain RBFs.
    places
        Shape (p, d), m, spread evenly over the area. Combinations of RBFs that are nearly zero there are dropped.
    """
    heights = basis.features(np.asarray(places, dtype=float))
    powers, modes = np.linalg.eigh(heights.T @ heights / len(heights))
    shown = powers > _CUTOFF * powers[-1]
    modes = modes * np.sign(modes[abs(modes).argmax(axis=0), np.arange(len(powers))])  # same sign on all machines
    return Basis(basis.centres, basis.width, modes[:, shown] / np.sqrt(powers[shown]))


@dataclass(slots=True)
class Survey:
    """The sufficient statistics of one robot's measurements.

    Parameters
    ----------
    basis
        The common basis functions.
    ridge
        This robot's regularisation, positive; it keeps x small where there are no data. The swarm uses the sum.
    """

    basis: Basis
    ridge: float = 1e-3
    count: int = 0
    _matrix: Array = field(init=False)  # (m, m)
    _vector: Array = field(init=False)  # (m,)

    def __post_init__(self) -> None:
        checked_above("ridge", self.ridge)
        size = self.basis.size
        self._matrix, self._vector = np.zeros((size, size)), np.zeros(size)

    def add(self, points: ArrayLike, values: ArrayLike, memory: float = 1.0) -> None:
        """Add measurements, skipping those that are not finite.

        Parameters
        ----------
        points, values
            Positions, shape (k, d), m, and measured values, shape (k,).
        memory
            Forgetting factor for earlier measurements, in [0, 1]. Use less than 1 for a field that changes.

        Raises
        ------
        OptimizationError
            If the shapes do not match, or `memory` is not in [0, 1].
        """
        places, found = np.asarray(points, dtype=float), np.asarray(values, dtype=float)
        if places.shape != (*found.shape, self.basis.centres.shape[1]) or found.ndim != 1:
            raise OptimizationError(
                f"points have shape {places.shape} and values {found.shape}, must be (k, d) and (k,)"
            )
        if not 0.0 <= memory <= 1.0:
            raise OptimizationError(f"memory is {memory:g}, must be from 0 to 1")
        finite = np.isfinite(found) & np.isfinite(places).all(axis=1)
        heights = self.basis.features(places[finite])
        self._matrix = memory * self._matrix + heights.T @ heights
        self._vector = memory * self._vector + heights.T @ found[finite]
        self.count += int(finite.sum())

    def term(self) -> Quadratic:
        """Return this robot's least-squares term, for `Negotiator` or `statistics.pack_term`."""
        return Quadratic(self._matrix + self.ridge * np.eye(len(self._vector)), -self._vector)
