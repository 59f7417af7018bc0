"""Local terms whose proximal step is iterative: logistic regression and user-defined convex functions."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

import numpy as np
from numpy.typing import ArrayLike
from scipy.optimize import Bounds, minimize

from swarm_consensus.optimization.checks import OptimizationError, checked_bounds
from swarm_consensus.utilities.arrays import Array

_NEWTON = 60  # iteration limit; five to ten are typical
_HALVINGS = 40
_STEEP = 1e-12  # gradient tolerance, relative to the size of its summands
_PROBES = 12  # pairs of points at which convexity is tested
_SLACK = 1e-7  # relative tolerance for rounding in a user's function


@dataclass(slots=True)
class Logistic:
    r"""Logistic regression loss, :math:`\sum_k \log(1 + e^{-y_k a_k'x}) + \tfrac r2 |x|^2`.

    The proximal step uses Newton's method with backtracking, which converges because the subproblem is strongly convex.

    Parameters
    ----------
    features
        a, shape (m, d).
    labels
        y, shape (m,), -1 or 1.
    ridge
        r >= 0. With 0, linearly separable data have no finite optimum.

    Raises
    ------
    OptimizationError
        If the shapes do not match, a feature is not finite, a label is not -1 or 1, or the ridge is negative.
    """

    features: Array
    labels: Array
    ridge: float = 0.0
    size: int = field(init=False)
    _signed: Array = field(init=False)  # (m, d), y a

    def __post_init__(self) -> None:
        features, labels = np.asarray(self.features, dtype=float), np.asarray(self.labels, dtype=float)
        if features.ndim != 2 or labels.shape != features.shape[:1]:
            raise OptimizationError(
                f"features have shape {features.shape} and labels {labels.shape}, must be (m, d) and (m,)"
            )
        if not np.isfinite(features).all():
            raise OptimizationError("features have an entry that is not finite")
        odd = labels[abs(labels) != 1.0]
        if odd.size:
            raise OptimizationError(f"labels have {odd[0]:g}, must be -1 or 1")
        if not 0.0 <= self.ridge < np.inf:
            raise OptimizationError(f"ridge is {self.ridge:g}, must be at least 0")
        self.size = features.shape[1]
        self._signed = features * labels[:, None]

    def value(self, point: Array) -> float:
        """Return the negative log-likelihood plus the ridge term."""
        return float(np.logaddexp(0.0, -self._signed @ point).sum() + 0.5 * self.ridge * point @ point)

    def gradient(self, point: Array) -> Array:
        """Return the gradient, shape (d,)."""
        return np.asarray(self.ridge * point - self._error_probability(point) @ self._signed)

    def curvature(self) -> tuple[float, float]:
        """Return the curvature bounds: r, and r plus a quarter of the largest eigenvalue of the sum of a a'."""
        steepest = float(np.linalg.norm(self._signed, 2)) ** 2 if len(self._signed) else 0.0
        return self.ridge, self.ridge + 0.25 * steepest

    def prox(self, centre: Array, weight: float) -> Array:
        """Return the proximal step; see `Term.prox`."""
        point = centre.copy()
        for _ in range(_NEWTON):
            wrong = self._error_probability(point)
            pulls = np.vstack((-wrong @ self._signed, self.ridge * point, weight * (point - centre)))
            slope = pulls.sum(axis=0)
            if abs(slope).max() <= _STEEP * (abs(pulls).max() + self.ridge + weight):
                break
            hessian = (self._signed.T * (wrong * (1.0 - wrong))) @ self._signed
            hessian[np.diag_indices(self.size)] += self.ridge + weight
            point = self._descended(point, np.linalg.solve(hessian, -slope), slope, centre, weight)
        return point

    def _error_probability(self, point: Array) -> Array:
        """Return the predicted probability of the wrong label, shape (m,)."""
        return np.asarray(0.5 * (1.0 - np.tanh(0.5 * (self._signed @ point))))

    def _descended(self, point: Array, move: Array, slope: Array, centre: Array, weight: float) -> Array:
        def cost(at: Array) -> float:
            return self.value(at) + 0.5 * weight * float((at - centre) @ (at - centre))

        before, part = cost(point), 1.0
        gain = 1e-4 * float(slope @ move)
        for _ in range(_HALVINGS):
            after = cost(point + part * move)
            if after <= before + part * gain + 1e-13 * abs(before):
                break
            part *= 0.5
        return point + part * move


@dataclass(slots=True)
class Smooth:
    """A user-defined smooth convex function with optional bounds. The proximal step uses L-BFGS-B, to about 1e-8.

    The constructor tests at a few points that the gradient has the right shape, matches the function and is monotone.
    This catches mistakes but does not prove convexity.

    Parameters
    ----------
    function, slope
        f and its gradient (d,), as functions of a point (d,).
    size
        d.
    low, high
        Bounds, shape (d,); None means unbounded.
    largest_curvature
        Lipschitz constant of the gradient; needed only by gradient methods.

    Raises
    ------
    OptimizationError
        If the bounds cross, or a test shows that the term is not convex or the gradient is wrong.
    """

    function: Callable[[Array], float]
    slope: Callable[[Array], Array]
    size: int
    low: ArrayLike | None = None
    high: ArrayLike | None = None
    largest_curvature: float = np.inf
    _limits: tuple[Array, Array] = field(init=False)

    def __post_init__(self) -> None:
        self._limits = checked_bounds(self.low, self.high, self.size)
        self._self_test()

    def value(self, point: Array) -> float:
        """Return f."""
        return float(self.function(point))

    def gradient(self, point: Array) -> Array:
        """Return the gradient, shape (d,)."""
        return np.asarray(self.slope(point), dtype=float)

    def curvature(self) -> tuple[float, float]:
        """Return the curvature bounds: 0 and `largest_curvature`."""
        return 0.0, self.largest_curvature

    def prox(self, centre: Array, weight: float) -> Array:
        """Return the proximal step; see `Term.prox`."""
        low, high = self._limits

        def cost(at: Array) -> tuple[float, Array]:
            offset = at - centre
            return self.value(at) + 0.5 * weight * float(offset @ offset), self.gradient(at) + weight * offset

        start = np.minimum(np.maximum(centre, low), high)
        found = minimize(
            cost,
            start,
            jac=True,
            method="L-BFGS-B",
            bounds=Bounds(low, high),
            options={"ftol": 0.0, "gtol": 1e-11, "maxiter": 500, "maxcor": 20},
        )
        return np.asarray(found.x)

    def _self_test(self) -> None:
        """Test convexity and the gradient at fixed pairs of points within the bounds."""
        rng = np.random.default_rng(0)
        low, high = self._limits
        near = np.clip(0.0, low, high)
        low, high = np.maximum(low, near - 10.0), np.minimum(high, near + 10.0)
        for _ in range(_PROBES):
            first, second = rng.uniform(low, high), rng.uniform(low, high)
            ends = self.gradient(first), self.gradient(second)
            if any(each.shape != (self.size,) or not np.isfinite(each).all() for each in ends):
                raise OptimizationError(f"slope at {first.tolist()} must be {self.size} finite numbers, is {ends[0]}")
            move = second - first
            rise, steep = self.value(second) - self.value(first), float(max(abs(end @ move) for end in ends))
            slack = _SLACK * (steep + abs(rise) + 1e-12)
            if (ends[1] - ends[0]) @ move < -slack:
                raise OptimizationError(
                    f"the directional derivative from {first.tolist()} to {second.tolist()} falls by "
                    f"{(ends[0] - ends[1]) @ move:g}, must not fall: the term is not convex"
                )
            if not ends[0] @ move - slack <= rise <= ends[1] @ move + slack:
                raise OptimizationError(
                    f"function rises by {rise:g} from {first.tolist()} to {second.tolist()}, must be from "
                    f"{ends[0] @ move:g} to {ends[1] @ move:g} by slope at both ends: slope is not the gradient"
                )
