r"""Centralised economic dispatch, as the reference for the distributed one: meet a demand at minimum total cost.

.. math:: \min_P \sum_i (a_i P_i^2 + b_i P_i) \quad\text{subject to}\quad \sum_i P_i = D, \; l_i \le P_i \le u_i

At the optimum, all units strictly within their limits have the same marginal cost 2 a P + b, the price lambda. A unit
at its upper limit has a lower marginal cost, and one at its lower limit a higher one (A. J. Wood, B. F. Wollenberg,
"Power generation, operation, and control", chapter 3). Output is monotonic in the price, so a binary search over the
breakpoints at which units reach their limits gives the exact price.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.dispatch import Dispatch, DispatchError
from swarm_consensus.utilities.arrays import Array


def dispatch(
    quadratic: ArrayLike, linear: ArrayLike, minimum: ArrayLike, maximum: ArrayLike, demand: float
) -> Dispatch:
    """Share a demand among units so as to minimise the sum of their costs a P^2 + b P.

    Parameters
    ----------
    quadratic, linear
        a >= 0 (cost per power squared) and b (cost per power), shape (n,). Units with a = 0 and b equal to the price
        each supply the same fraction of their range.
    minimum, maximum
        l and u, shape (n,), power.
    demand
        D, power, between the sums of the limits.

    Returns
    -------
    Dispatch
        If all units are at a limit and the price is not unique, it is the lowest that meets the demand.

    Raises
    ------
    DispatchError
        If the shapes differ, a number is not finite, a cost is not convex, or the demand is infeasible.

    Examples
    --------
    >>> result = dispatch([1.0, 2.0], [0.0, 0.0], [0.0, 0.0], [10.0, 10.0], 6.0)
    >>> result.price, result.output.tolist()
    (8.0, [4.0, 2.0])
    """
    a, b, low, high = (np.atleast_1d(np.array(each, dtype=float)) for each in (quadratic, linear, minimum, maximum))
    _check(a, b, low, high, demand)
    meets = np.unique(np.concatenate((b + 2.0 * a * low, b + 2.0 * a * high)))  # breakpoints
    first, last = 0, len(meets) - 1
    while first < last:  # find the lowest breakpoint at which supply meets demand
        middle = (first + last) // 2
        if _supply(a, b, low, high, meets[middle], willing=True).sum() >= demand:
            last = middle
        else:
            first = middle + 1
    price = float(meets[first])
    least = _supply(a, b, low, high, price, willing=False)
    if first and least.sum() > demand:
        price = _between(a, b, low, high, float(meets[first - 1]), price, demand)
        least = _supply(a, b, low, high, price, willing=False)
    spare = _supply(a, b, low, high, price, willing=True) - least
    output = least + spare * (min(max((demand - least.sum()) / spare.sum(), 0.0), 1.0) if spare.any() else 0.0)
    marginal = 2.0 * a * output + b
    return Dispatch(price, output, (output == low) & (marginal > price), (output == high) & (marginal < price))


def _supply(a: Array, b: Array, low: Array, high: Array, price: float, *, willing: bool) -> Array:
    """Return each unit's output at a price, (n,).

    An indifferent unit gives its maximum if `willing`, else its minimum.
    """
    free = (price - b) / np.where(a > 0.0, 2.0 * a, 1.0)
    all_or_nothing = np.where((price > b) | ((price == b) & willing), high, low)
    return np.where(a > 0.0, np.minimum(np.maximum(free, low), high), all_or_nothing)


def _between(a: Array, b: Array, low: Array, high: Array, below: float, above: float, demand: float) -> float:
    """Return the clearing price between two adjacent breakpoints, where supply is linear in the price."""
    given = _supply(a, b, low, high, below, willing=True).sum()
    more = _supply(a, b, low, high, above, willing=False).sum() - given
    return below + (above - below) * float((demand - given) / more)


def _check(a: Array, b: Array, low: Array, high: Array, demand: float) -> None:
    for name, values in (("quadratic", a), ("linear", b), ("minimum", low), ("maximum", high)):
        if values.shape != a.shape or a.ndim != 1 or not len(a):
            raise DispatchError(f"{name} has shape {values.shape}, must be one number for each unit, as quadratic")
        if not np.isfinite(values).all():
            raise DispatchError(f"{name} has {values[~np.isfinite(values)][0]}, must be finite")
    if (a < 0.0).any():
        raise DispatchError(f"quadratic[{a.argmin()}] is {a.min():g}, must be at least 0: the cost is not convex")
    crossed = np.flatnonzero(low > high)
    if crossed.size:
        unit = int(crossed[0])
        raise DispatchError(
            f"minimum[{unit}] is {low[unit]:g}, must be at most maximum[{unit}], which is {high[unit]:g}"
        )
    least, most = float(low.sum()), float(high.sum())
    if not least <= demand <= most:
        raise DispatchError(
            f"demand is {demand:g}, must be from {least:g}, the sum of minimum, to {most:g}, of maximum"
        )
