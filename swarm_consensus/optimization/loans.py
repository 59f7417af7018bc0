r"""Time-limited loans of a shared capacity, which keep total use within the limit under any network fault.

The limit L is split once into shares b_i. A robot lends with a *promise*: robot j may use an amount until tick e, and
the lender does without it until then, whether or not j receives the promise. No agreement is needed. At tick t,

.. math:: p_i(t) + \sum_j \text{promised}_{ij}(t) \le b_i + \sum_j \text{received}_{ji}(t)

where promised_ij is the largest unexpired promise from i to j, and received_ji <= promised_ji is the largest that i has
received from j. Summing over i gives :math:`\sum_i p_i \le \sum_i b_i = L` at every tick, for any loss, delay,
duplication, reordering and topology. Borrowed capacity may be lent on until it expires.

Promises expire unless renewed, so what a failed robot borrowed returns after `span` ticks. Its own share stays unused,
because a silent robot may still be running. A restarted robot has forgotten its promises, so it uses nothing for `span`
ticks, not even loans, which it may already have lent on.

*Assumptions.* Clocks differ by less than `GUARD` ticks, and no robot promises more than it has. A Byzantine robot can
overload the source.

*Routing.* Robots with surplus s_i (negative for a deficit) solve :math:`\sum_j (\psi_i - \psi_j) = s_i` for a potential
psi, by relaxation with their neighbours' latest values (`potential`). The robot with the higher potential lends the
difference. This flow reaches robots several hops away and has no cycles, which expiring loans could not sustain.

*Ramp.* A consumer that cannot stop at once uses only as much as it can ramp down before its loans expire.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

import msgspec
import numpy as np
from numpy.typing import NDArray

from swarm_consensus.network.frame import Count, Index
from swarm_consensus.optimization.checks import OptimizationError
from swarm_consensus.utilities.arrays import Array

GUARD = 2  # ticks that a lender waits after a promise expires, to allow for clock skew
LEAK = 3e-4  # leak of the potential; the flow falls short by this fraction times the network diameter
_DAMPING = 0.8  # under-relaxation factor of the potential
LARGEST = 1e9  # largest valid amount
_STEADY = 1e-6  # relative to the share; smaller changes of a loan are deferred, to keep few promises open
_SHORTEST = 8  # loans shorter than span / this are not made: they would expire in transit
_STEPS = (0.5, 0.8, 0.95, 0.99, 1.0)  # fractions of the lendable amount that justify a shorter promise
_NEWTON = 60  # iteration limit
_TINY, _TINIER = 1e-12, 1e-15


class Loans(msgspec.Struct, array_like=True, frozen=True):
    """Promises in a message: for each (fraction, until), each robot may use that fraction of its amount.

    `until` is inclusive. Of several promises to a robot, the largest unexpired one applies.
    """

    robots: tuple[Index, ...] = ()
    amounts: bytes = b""  # one little-endian float32 per robot
    terms: tuple[tuple[float, Count], ...] = ()  # (fraction from 0 to 1, last tick)


def potential(own: float, spare: float, others: Sequence[float]) -> float:
    """Return a robot's next potential from its own, its surplus and its neighbours' potentials; 0 without neighbours.

    A small leak fixes the otherwise free common constant near 0, even with packet loss. Under-relaxation prevents
    oscillation on bipartite networks.
    """
    if not others:
        return 0.0
    return own + _DAMPING * ((spare + sum(others)) / (len(others) * (1.0 + LEAK)) - own)


@dataclass(slots=True)
class Purse:
    """One robot's account of the capacity that it owns, has lent and has borrowed.

    Parameters
    ----------
    own
        Robot index.
    share
        b, this robot's share. The shares of all robots must not sum to more than the limit.
    span
        Duration of a promise, ticks.
    ramp
        Maximum change of use per tick.
    since
        Tick of a restart, or 0 for the first start, when no promises are outstanding.

    Raises
    ------
    OptimizationError
        If the share is negative, the ramp is not positive, or the span is too short for renewal.
    """

    own: int
    share: float
    span: int
    ramp: float = np.inf
    since: int = 0
    used: float = 0.0
    _lent: _Promises = field(init=False)
    _borrowed: _Promises = field(init=False)
    said: Loans = field(init=False, default_factory=Loans)  # repeat in every message until the next `lend`
    _requested: dict[int, float] = field(init=False, default_factory=dict)

    def __post_init__(self) -> None:
        if not 0.0 <= self.share < LARGEST or not self.ramp > 0.0 or self.span < 4:
            raise OptimizationError(
                f"share is {self.share:g}, must be at least 0; ramp {self.ramp:g}, above 0; span {self.span}, above 3"
            )
        self._lent, self._borrowed = _Promises(), _Promises()

    def hear(self, sender: int, tick: int, loans: Loans) -> None:
        """Record the promises in a neighbour's latest message."""
        if self.own not in loans.robots or len(loans.amounts) != 4 * len(loans.robots):
            return
        amount = float(np.frombuffer(loans.amounts, dtype="<f4")[loans.robots.index(self.own)])
        for part, until in loans.terms:
            if tick <= until <= tick + self.span and 0.0 < part <= 1.0 and 0.0 < amount <= LARGEST:
                self._borrowed.add(sender, part * amount, until)

    def use(self, tick: int, wanted: float) -> float:
        """Return the amount to use in this tick: `wanted`, limited by the ramp and the available capacity."""
        self._lent.drop(tick - GUARD)
        self._borrowed.drop(tick)
        within = min(max(wanted, self.used - self.ramp), self.used + self.ramp)
        self.used = max(min(within, self.room(tick)), 0.0)
        return self.used

    def room(self, tick: int) -> float:
        """Return the largest current use that can still be ramped down before the loans expire."""
        times = np.array([tick, *sorted({end + 1 for end in self._borrowed.ends()})])
        left = self._held(times) - self._lent.at(times - GUARD).sum(axis=1)
        left = left + self.ramp * (times - tick) if self.ramp < np.inf else left[:1]
        return max(float(left.min()), 0.0)

    def lend(self, tick: int, wishes: Mapping[int, float], kept: float) -> None:
        """Promise each robot its requested amount, as far as available, and store the message in `said`.

        Owned capacity can be lent for the whole span, but borrowed capacity only until shortly before it expires. The
        result is therefore several promises, of which the larger ones are shorter.

        Parameters
        ----------
        tick
            Current tick.
        wishes
            Amount to lend, by robot index.
        kept
            Amount that this robot still needs itself.
        """
        robots = tuple(sorted([robot for robot, amount in wishes.items() if amount > 0.0]))
        packed = np.array([self._steady(robot, wishes[robot]) for robot in robots], dtype="<f4")
        asked = dict(zip(robots, packed.astype(float).tolist(), strict=True))
        terms = self._terms(tick, asked, max(kept, self.used)) if asked else ()
        self.said = Loans(robots, packed.tobytes(), terms)
        for robot, amount in asked.items():
            for part, until in terms:
                self._lent.add(robot, part * amount, until)
        self._requested = asked

    def _terms(self, tick: int, asked: Mapping[int, float], kept: float) -> tuple[tuple[float, int], ...]:
        """Return (fraction, last tick) pairs that can be promised, from the longest to the largest."""
        back = sorted({end - GUARD for end in self._borrowed.ends() if end - GUARD > tick + self.span // _SHORTEST})
        most = self._affordable(tick, asked, back[0], kept) if back else 1.0
        steps = [step * most for step in _STEPS]
        found: list[tuple[float, int]] = []
        for until in (tick + self.span, *reversed(back)):
            part = most if back and until == back[0] else self._affordable(tick, asked, until, kept)
            if part > 0.0 and (not found or part >= steps[0]) and (not found or part > found[-1][0]):
                found.append((part, until))
                steps = [step for step in steps if step > part]
            if not steps:
                break
        return tuple(found)

    def _steady(self, robot: int, amount: float) -> float:
        """Return the previous amount if the new one is almost equal, to keep few promises open."""
        before = self._requested.get(robot, 0.0)
        return before if abs(amount - before) <= _STEADY * self.share else amount

    def _held(self, times: NDArray[np.int64]) -> Array:
        """Return owned plus borrowed capacity at each tick, (t,); 0 until promises from before a restart expire."""
        sure = (self.since == 0) | (times > self.since + self.span + GUARD)
        return np.asarray(np.where(sure, self.share + self._borrowed.at(times).sum(axis=1), 0.0))

    def _affordable(self, tick: int, asked: Mapping[int, float], until: int, kept: float) -> float:
        """Return the largest fraction, up to 1, of the requested amounts that can be lent until a tick.

        At every tick until then the robot retains `kept`, or what it has left now if that is less.
        """
        if not asked:
            return 0.0
        ends = {end + 1 for end in self._borrowed.ends()}
        times = np.array([at for at in (tick, *sorted(ends)) if tick <= at <= until + GUARD])
        robots = sorted({*asked, *self._lent.robots()})
        lent = self._lent.at(times - GUARD, robots)
        more = np.array([asked.get(robot, 0.0) for robot in robots])
        held = self._held(times)
        needed = np.minimum(kept, held - lent.sum(axis=1))

        return _largest_part(held - needed, lent, more)


def _largest_part(caps: Array, lent: Array, more: Array) -> float:
    """Return the largest p <= 1 such that sum_j max(lent_j, p more_j) is at most the cap in every row.

    The sum is convex and piecewise linear in p, so Newton's method from 1 converges from above in a few steps.
    """
    part = 1.0
    for _ in range(_NEWTON):
        over = np.maximum(lent, part * more).sum(axis=1) - caps
        worst = over > _TINY * np.abs(caps) + _TINIER
        if not worst.any():
            break
        slope = np.where(part * more > lent, more, 0.0).sum(axis=1)[worst]
        part = max(float((part - over[worst] / np.maximum(slope, _TINIER)).min()), 0.0)
    else:
        return 0.0
    # Slightly less, so that rounding never lends capacity that does not exist.
    return part if part == 1.0 and (np.maximum(lent, more).sum(axis=1) <= caps).all() else part * (1.0 - 10.0 * _TINY)


@dataclass(slots=True)
class _Promises:
    """Promises by robot, without those that another promise dominates."""

    _by: dict[int, list[tuple[float, int]]] = field(default_factory=dict)  # (amount, last tick)

    def add(self, robot: int, amount: float, until: int) -> None:
        loans = self._by.setdefault(robot, [])
        if any(other >= amount and end >= until for other, end in loans):
            return
        loans[:] = [(other, end) for other, end in loans if other > amount or end > until]
        loans.append((amount, until))

    def drop(self, before: int) -> None:
        """Forget promises that expired before a tick."""
        for robot in [robot for robot, loans in self._by.items() if any(end < before for _, end in loans)]:
            self._by[robot] = [loan for loan in self._by[robot] if loan[1] >= before]
            if not self._by[robot]:
                del self._by[robot]

    def robots(self) -> Iterable[int]:
        return self._by.keys()

    def ends(self) -> Iterable[int]:
        return [end for loans in self._by.values() for _, end in loans]

    def at(self, times: NDArray[np.int64], robots: Sequence[int] | None = None) -> Array:
        """Return each robot's largest unexpired promise at each tick, shape (t, k)."""
        tables = list(self._by.values()) if robots is None else [self._by.get(robot, ()) for robot in robots]
        filled = [loans or [(0.0, -1)] for loans in tables]
        if not filled:
            return np.zeros((len(times), 0))
        flat = np.array([loan for loans in filled for loan in loans])
        starts = np.cumsum([0, *[len(loans) for loans in filled[:-1]]])
        open_ = np.where(times[:, None] <= flat[:, 1], flat[:, 0], 0.0)
        return np.asarray(np.maximum.reduceat(open_, starts, axis=1))
