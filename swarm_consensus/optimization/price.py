r"""Distributed economic dispatch: the units agree on a price, and each derives its output from that price.

In the dual problem, a unit with cost a P^2 + b P, limits l and u, and local demand d contributes the term

.. math:: \phi_i(\lambda) = \max_{l \le P \le u} (\lambda P - a P^2 - b P) - \lambda d_i,

whose derivative is its output minus its demand. The price that minimises :math:`\sum_i \phi_i` balances supply and
demand, so this is scalar consensus ADMM (`negotiator`) with a closed-form proximal step. A consumer is a unit with
negative power whose cost is its lost utility: a charging robot has the limits [-most, 0], and a 60 W dock [0, 60].
Costs, limits and demands are never transmitted.

*Ramp rates* narrow the limits around the current power: call `Unit.after`, then `Negotiator.replace` for a warm start.

*Infeasible* limits make the price diverge. A robot cannot detect this in advance from its own data; `share` sees all
units and rejects the problem. On robots, a slack unit for unserved demand (linear cost at the maximum price) keeps
every problem feasible and reports the shortfall.

A Byzantine robot can move the price (docs/specification/optimization.md), but no unit ever leaves its own limits.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.admm import checked_both_ways
from swarm_consensus.optimization.dispatch import Dispatch, DispatchError
from swarm_consensus.optimization.exchange import Exchange
from swarm_consensus.optimization.negotiator import Negotiator, NegotiatorSettings
from swarm_consensus.utilities.arrays import Array

ROUNDS = 5000  # round limit of `share`
_NEAR = 1e-7  # relative tolerance for being at a limit


@dataclass(frozen=True, slots=True)
class Unit:
    """A generator or consumer of power, as a term in the dual (price) problem.

    Raises
    ------
    DispatchError
        If a number is not finite, the cost is not convex, or the lower limit exceeds the upper one.
    """

    quadratic: float  # a, at least 0, cost per power squared
    linear: float  # b, cost per power
    minimum: float  # l, power
    maximum: float  # u, power
    demand: float = 0.0  # d, fixed local demand
    ramp: float = np.inf  # maximum change of power between dispatches
    limits: tuple[float, float] | None = None  # the original limits, before `after` narrowed them
    size: int = field(init=False, default=1)

    def __post_init__(self) -> None:
        numbers = {name: getattr(self, name) for name in ("quadratic", "linear", "minimum", "maximum", "demand")}
        for name, number in numbers.items():
            if not np.isfinite(number):
                raise DispatchError(f"{name} is {number}, must be finite")
        if self.quadratic < 0.0:
            raise DispatchError(f"quadratic is {self.quadratic:g}, must be at least 0: the cost is not convex")
        if self.minimum > self.maximum:
            raise DispatchError(f"minimum is {self.minimum:g}, must be at most maximum, which is {self.maximum:g}")
        if not self.ramp >= 0.0:
            raise DispatchError(f"ramp is {self.ramp:g}, must be at least 0")

    def value(self, point: Array) -> float:
        """Return phi at a price (1,)."""
        power = self._power(float(point[0]))
        return float(point[0]) * (power - self.demand) - self.quadratic * power**2 - self.linear * power

    def prox(self, centre: Array, weight: float) -> Array:
        """Return the proximal step: the price at which P - d + weight (price - centre) = 0, for P within limits."""
        v, d, a = float(centre[0]), self.demand, self.quadratic
        between = (self.linear + 2.0 * a * (d + weight * v)) / (1.0 + 2.0 * a * weight)
        power = d + weight * (v - between)
        return np.array([v + (d - min(max(power, self.minimum), self.maximum)) / weight])

    def after(self, power: float) -> Unit:
        """Return the unit with its limits narrowed to one ramp step from `power`. It can be applied repeatedly.

        Raises
        ------
        DispatchError
            If the unit cannot return to within its limits in one ramp step.
        """
        least, most = self.limits or (self.minimum, self.maximum)
        low, high = max(least, power - self.ramp), min(most, power + self.ramp)
        if low > high:
            raise DispatchError(
                f"power is {power:g}, must be from {least - self.ramp:g} to {most + self.ramp:g}: "
                f"with a ramp of {self.ramp:g} it can't be within its limits at the next dispatch"
            )
        return replace(self, minimum=low, maximum=high, limits=(least, most))

    def given(self, slope: ArrayLike) -> float:
        """Return the unit's output, clipped to its limits, from the `slope` of its `Negotiator`."""
        power = self.demand + float(np.asarray(slope)[0])
        return min(max(power, self.minimum), self.maximum)

    def _power(self, price: float) -> float:
        if self.quadratic > 0.0:
            free = (price - self.linear) / (2.0 * self.quadratic)
        else:
            free = np.inf if price > self.linear else -np.inf
        return min(max(free, self.minimum), self.maximum)


def checked_units(units: Sequence[Unit]) -> None:
    """Raise `DispatchError` if there are no units or their total demand is infeasible."""
    if not units:
        raise DispatchError("there are 0 units, must be at least 1")
    least, most = sum(unit.minimum for unit in units), sum(unit.maximum for unit in units)
    demand = sum(unit.demand for unit in units)
    slack = 1e-12 * max(abs(least), abs(most))
    if not least - slack <= demand <= most + slack:
        raise DispatchError(
            f"demand is {demand:g}, must be from {least:g}, the sum of minimum, to {most:g}, of maximum"
        )


def settings_for(units: Sequence[Unit], **changes: float) -> NegotiatorSettings:
    """Return settings with a penalty scaled to these units (power per price, shared among the links).

    `changes` overrides fields of `NegotiatorSettings`. Use the result to choose the penalty setting for robots.
    """
    spans = [0.5 / unit.quadratic for unit in units if unit.quadratic > 0.0]
    penalty = 0.3 * float(np.median(spans)) if spans else 1.0
    chosen = {"penalty": penalty, "absolute": 1e-9, "relative": 1e-9, "robots": len(units), "windows": 4}
    return NegotiatorSettings(**{**chosen, **changes})  # type: ignore[arg-type]


def share(
    adjacency: ArrayLike, units: Sequence[Unit], settings: NegotiatorSettings | None = None, price: float = 0.0
) -> Dispatch:
    """Solve economic dispatch by message passing between neighbours.

    Parameters
    ----------
    adjacency
        Communication graph, shape (n, n), symmetric.
    units
        n units. The demand may be distributed among them in any way.
    settings
        By default, `settings_for` the units.
    price
        Initial price; pass the previous one for a warm start.

    Raises
    ------
    DispatchError, OptimizationError
        If the demand is infeasible, a link is one-way, or ADMM does not converge.

    Examples
    --------
    >>> units = [Unit(1.0, 0.0, 0.0, 10.0, demand=6.0), Unit(2.0, 0.0, 0.0, 10.0)]
    >>> result = share([[0, 1], [1, 0]], units)
    >>> round(result.price, 6), result.output.round(6).tolist()
    (8.0, [4.0, 2.0])
    """
    checked_units(units)
    links = checked_both_ways(adjacency, len(units))
    chosen = settings or settings_for(units)
    nodes = {i: Negotiator(i, unit, np.array([price]), chosen) for i, unit in enumerate(units)}
    Exchange(nodes, links).settle(ROUNDS)
    return dispatched(units, nodes)


def dispatched(units: Sequence[Unit], nodes: dict[int, Negotiator]) -> Dispatch:
    """Return the current state of the nodes as a `Dispatch`, with the mean of their prices."""
    price = float(np.mean([node.point[0] for node in nodes.values()]))
    output = np.array([unit.given(nodes[i].slope) for i, unit in enumerate(units)])
    marginal = np.array([2.0 * unit.quadratic * power + unit.linear for unit, power in zip(units, output, strict=True)])
    low = np.array([unit.minimum for unit in units])
    high = np.array([unit.maximum for unit in units])
    near, close = _NEAR * max(1.0, abs(price)), _NEAR * (1.0 + np.maximum(abs(low), abs(high)))
    at_low = (output - low <= close) & (marginal > price + near)
    return Dispatch(price, output, at_low, (high - output <= close) & (marginal < price - near))
