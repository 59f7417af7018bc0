r"""Negotiation of one common policy, such as a cruise speed, altitude or tariff, among robots with different optima.

Each robot has a convex cost c_i(x). *Weighted* fairness minimises :math:`\sum_i w_i c_i(x)`, which is best for the
swarm but may cost one robot a lot. *Max-min* fairness minimises the largest weighted regret:

.. math:: \min_{x, t} \sum_i t \quad\text{subject to}\quad w_i (c_i(x) - \min c_i) \le t \quad\text{for each } i

This is a consensus problem in d + 1 unknowns, in which each robot knows only its own constraint. `negotiator` solves
both. Robots must be honest: one that overstates its cost or weight shifts the result in its favour.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Literal

import numpy as np
from numpy.typing import ArrayLike
from scipy.optimize import brentq

from swarm_consensus.optimization.admm import checked_both_ways
from swarm_consensus.optimization.checks import OptimizationError, checked_above
from swarm_consensus.optimization.exchange import Exchange
from swarm_consensus.optimization.negotiator import Negotiator, NegotiatorSettings
from swarm_consensus.optimization.terms import Scaled, Term
from swarm_consensus.utilities.arrays import Array

Fairness = Literal["weighted", "max-min"]
ROUNDS = 4_000  # round limit of `negotiate`
_STEPS = 500  # iteration limit of `own_best`
_STILL = 1e-13


@dataclass(frozen=True, slots=True)
class Settlement:
    """The agreed policy, and its cost to each robot."""

    policy: Array  # (d,)
    own_best: Array  # (n, d) each robot's individual optimum
    cost: Array  # (n,) each robot's cost at the policy minus its cost at its own optimum
    rounds: int


def own_best(term: Term, start: Array) -> Array:
    """Minimise one term by the proximal point method with growing steps; raise `OptimizationError` if that fails."""
    point, weight = start, 1.0
    for _ in range(_STEPS):
        before, point = point, term.prox(point, weight)
        if np.abs(point - before).max() <= _STILL * (1.0 + np.abs(point).max()):
            return point
        weight = max(0.5 * weight, 1e-9)
    raise OptimizationError(f"a cost still decreases at {point.tolist()}, must have a minimum: bound the policy")


@dataclass(slots=True)
class Regret:
    """One robot's term in the max-min problem over (x, t): the value t, subject to its own regret being at most t.

    `cost` is c with d unknowns, `weight` is w > 0, and `start` (d,) is the initial guess for the minimum of c.
    """

    cost: Term
    weight: float
    start: Array
    size: int = field(init=False)
    best: Array = field(init=False)  # (d,)
    _least: float = field(init=False)

    def __post_init__(self) -> None:
        checked_above("weight", self.weight)
        self.size = self.cost.size + 1
        self.best = own_best(self.cost, self.start)
        self._least = self.cost.value(self.best)

    def regret(self, policy: Array) -> float:
        """Return w (c - min c)."""
        return self.weight * (self.cost.value(policy) - self._least)

    def value(self, point: Array) -> float:
        """Return t."""
        return float(point[-1])

    def prox(self, centre: Array, weight: float) -> Array:
        """Return the proximal step in (x, t), by a search for the multiplier m of the regret constraint.

        For a given m, x is a proximal step of m w c and t is centre - (1 - m) / weight. As m grows, the regret falls
        and t rises.
        """
        middle, top = centre[:-1], float(centre[-1])

        def policy(multiplier: float) -> Array:
            factor = max(multiplier * self.weight, 1e-12)
            return self.cost.prox(middle, weight / factor)

        def over(multiplier: float) -> float:
            return self.regret(policy(multiplier)) - top + (1.0 - multiplier) / weight

        multiplier, most = 0.0, 1.0
        if over(0.0) > 0.0:
            while over(most) > 0.0:
                most *= 4.0
            multiplier = float(brentq(over, 0.0, most, xtol=1e-15, rtol=1e-14))
        return np.append(policy(multiplier), top - (1.0 - multiplier) / weight)


def negotiate(
    adjacency: ArrayLike,
    costs: Sequence[Term],
    weights: ArrayLike | None = None,
    fairness: Fairness = "weighted",
    settings: NegotiatorSettings | None = None,
) -> Settlement:
    """Agree on one policy by message passing between neighbours.

    Parameters
    ----------
    adjacency
        Communication graph, shape (n, n), symmetric.
    costs
        c_i, n terms of the same size. The bounds of every cost constrain the policy.
    weights
        w > 0, shape (n,); all 1 by default.
    fairness
        ``weighted`` or ``max-min``.
    settings
        By default, the standard settings for n robots.

    Raises
    ------
    OptimizationError
        If the shapes do not match, a weight is not positive, or ADMM does not converge (as with disjoint bounds).

    Examples
    --------
    >>> from swarm_consensus.optimization.terms import Quadratic
    >>> slow, fast = Quadratic([[2.0]], [-4.0]), Quadratic([[2.0]], [-12.0])  # (x - 2)^2 and (x - 6)^2
    >>> settled = negotiate([[0, 1], [1, 0]], [slow, fast], weights=[3.0, 1.0])
    >>> settled.policy.round(6).tolist(), settled.cost.round(6).tolist()
    ([3.0], [1.0, 9.0])
    """
    terms, bests = _prepared(costs, weights, fairness)
    links = checked_both_ways(adjacency, len(costs))
    # A large penalty magnifies the error of the multiplier search, so max-min adapts the penalty less.
    chosen = settings or NegotiatorSettings(robots=len(costs), windows=20 if fairness == "weighted" else 4)
    middle = bests.mean(axis=0)
    begin = middle if fairness == "weighted" else np.append(middle, 0.0)
    nodes = {i: Negotiator(i, term, begin, chosen) for i, term in enumerate(terms)}
    rounds = Exchange(nodes, links).settle(ROUNDS)
    policy = np.mean([node.point[: costs[0].size] for node in nodes.values()], axis=0)
    cost = np.array([term.value(policy) - term.value(best) for term, best in zip(costs, bests, strict=True)])
    return Settlement(policy, bests, cost, rounds)


def _prepared(costs: Sequence[Term], weights: ArrayLike | None, fairness: Fairness) -> tuple[list[Term], Array]:
    """Return each robot's ADMM term and its individual optimum."""
    if fairness not in ("weighted", "max-min"):
        raise OptimizationError(f"fairness is '{fairness}', must be 'weighted' or 'max-min'")
    sizes = {term.size for term in costs}
    if len(sizes) != 1:
        raise OptimizationError(f"costs have {sorted(sizes)} unknowns, must be at least one cost, all of one size")
    share = np.ones(len(costs)) if weights is None else np.asarray(weights, dtype=float)
    if share.shape != (len(costs),):
        raise OptimizationError(f"weights have shape {share.shape}, must be one for each of {len(costs)} costs")
    start = np.zeros(sizes.pop())
    if fairness == "max-min":
        regrets = [Regret(term, float(weight), start) for term, weight in zip(costs, share, strict=True)]
        return list(regrets), np.array([regret.best for regret in regrets])
    scaled = [Scaled(term, float(weight)) for term, weight in zip(costs, share, strict=True)]
    return list(scaled), np.array([own_best(term, start) for term in costs])
