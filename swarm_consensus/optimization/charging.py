"""Charging from a shared power source, as one robot's term in the dual (price) problem; compare `price.Unit`.

A robot has the utility b p - a p^2 for drawing p W, within [0, u], and owns a share s of the source. Unused power is
discarded at no cost, so the price is never negative and the problem is always feasible.

The `slope` of its `Negotiator` is the robot's surplus at the price, negative for a deficit. At convergence the
surpluses sum to 0, and `loans` moves shares from robots with a surplus to those with a deficit.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.dispatch import DispatchError
from swarm_consensus.optimization.price import Unit
from swarm_consensus.utilities.arrays import Array


@dataclass(slots=True)
class Charging:
    """One robot's charging utility, as a term in the dual (price) problem.

    Parameters
    ----------
    worth
        b >= 0, the marginal utility at zero power, per W.
    saturation
        a > 0, per W squared: the marginal utility falls by 2 a per W.
    most, share
        u >= 0 and s >= 0, W: the maximum power, and the robot's share of the source.

    Raises
    ------
    DispatchError
        If a parameter is out of range.

    Examples
    --------
    >>> Charging(4.0, 0.5, 10.0, 3.0).drawn_at(1.0)
    3.0
    """

    worth: float
    saturation: float
    most: float
    share: float
    size: int = field(init=False, default=1)
    _unit: Unit = field(init=False)

    def __post_init__(self) -> None:
        numbers = {"worth": self.worth, "most": self.most, "share": self.share}
        for name, number in numbers.items():
            if not 0.0 <= number < np.inf:
                raise DispatchError(f"{name} is {number:g}, must be at least 0 and finite")
        if not 0.0 < self.saturation < np.inf:
            raise DispatchError(f"saturation is {self.saturation:g}, must be above 0: else the gain is not concave")
        self._unit = Unit(self.saturation, self.worth, -self.most, 0.0, demand=-self.share)

    def drawn_at(self, price: float) -> float:
        """Return the power drawn at a price, W."""
        return min(max(0.5 * (self.worth - price) / self.saturation, 0.0), self.most)

    def drawn(self, slope: ArrayLike) -> float:
        """Return the power drawn, W, from the `slope` of the robot's `Negotiator`."""
        power = max(self.share - float(np.asarray(slope)[0]), 0.0)
        return min(power, self.drawn_at(0.0))  # at price 0 part of the share may be unused

    def value(self, point: Array) -> float:
        """Return the dual function at a price (1,): the maximum net utility plus the value of the share."""
        price = float(point[0])
        power = self.drawn_at(price)
        gained = self.worth * power - self.saturation * power**2
        return gained - price * power + price * self.share - min(price, 0.0) * self.share

    def prox(self, centre: Array, weight: float) -> Array:
        """Return the proximal step: the price that balances drawn and discarded power. Only price 0 discards any."""
        kept = self._unit.prox(centre, weight)
        if kept[0] >= 0.0:
            return kept
        spilt = replace(self._unit, demand=0.0).prox(centre, weight)
        return spilt if spilt[0] <= 0.0 else np.zeros(1)
