r"""Exact average consensus despite loss, delay, reordering, duplication and changing links: push-sum with running sums.

In push-sum, each robot holds a mass (initially its value) and a weight (initially 1), and in each round splits both
evenly between itself and its neighbours. Mass over weight converges to the average at every robot, but a lost message
loses its share. So a robot sends each neighbour the *running sum* of all shares given to it, and the receiver adds the
increase since the last message. The next message recovers any lost share, and late or duplicate ones add nothing.

Robot i always holds :math:`m_i = v_i - \sum_j g_{ij} + \sum_j r_{ij}`, where g_ij is the total given to j and r_ij the
total received from j. The mass in transit from i to j is g_ij - r_ji, so mass held plus mass in transit always equals
the sum of the values. Resetting a link at both ends (g = r = 0) preserves this invariant, which allows crashes and
joins:

- `RunningSums.forget` resets the link to a lost robot, undoing all transfers in both directions. Once all its
  neighbours have done so, the result is the exact average of the remaining robots. If it returns, the link restarts.
- Each link has a *session* number. A robot that receives a higher one resets the link and adopts it. A robot that
  restarts without state uses the current tick, which exceeds all earlier sessions.
- Until both ends have reset a link, the sum is off by the mass that crossed it. A failed robot that is never forgotten
  keeps its mass and the mass in transit to it, so the others converge to a biased value.
- A link that ends for good keeps the mass in transit on it, with the same effect. Both robots must forget each other,
  even if they remain connected through others.

**Arithmetic.** Masses are integers in units of the resolution, so splitting and adding are exact and no mass leaks.
Running sums are sent modulo 2^64. Their differences are exact if the increase between two received messages is below
2^63, which holds if n |v| < 2^63 resolution, as it cannot exceed the total mass. Splitting leaves a remainder below
one unit per neighbour, which limits accuracy to about as many units as there are rounds to convergence. The protocol
is not Byzantine-resilient: one faulty robot can shift the result arbitrarily.

Convergence requires that the links that work infinitely often connect the swarm, and that links eventually work in
both directions. It is geometric if both happen within a bounded time.

References
----------
C. Hadjicostis, N. Vaidya, A. Dominguez-Garcia, "Robust distributed average consensus via exchange of running sums",
IEEE Trans. Autom. Control 61, 2016. P. Almeida, C. Baquero, M. Farach-Colton, P. Jesus, M. Mosteiro, "Fault-tolerant
aggregation: flow-updating meets mass-distribution", Distrib. Comput. 30, 2017.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

import msgspec
import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.consensus.checks import ConsensusError
from swarm_consensus.network.frame import Count, Index
from swarm_consensus.utilities.arrays import Array

_MODULUS = 1 << 64
_MASK = _MODULUS - 1  # reduces a sum modulo 2^64
_HALF = 1 << 63
_WEIGHT = 1 << 50  # initial weight; the total of 2^8 robots stays below 2^63
_ROBOTS = 256
_LEAST = _WEIGHT >> 8  # below this weight, mass over weight is dominated by rounding


class Given(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """The total that the sender has given to one robot in one session of their link."""

    robot: Index
    session: Count
    sums: tuple[int, ...]  # one per coordinate, then the weight; modulo 2^64


class Sums(msgspec.Struct, array_like=True, frozen=True, tag="sums"):
    """A robot's running sums, one entry for each neighbour."""

    tick: Count  # sender's tick; increases with each message
    entries: tuple[Given, ...]


@dataclass(slots=True)
class _Link:
    session: int
    given: list[int]  # total in this session
    received: list[int]
    tick: int = -1  # of the last accepted message


@dataclass(slots=True)
class RunningSums:
    """One robot's state in push-sum averaging with running sums.

    In each round, call `step` for every received message, then broadcast the result of `tick`.

    Parameters
    ----------
    own
        Robot index.
    value
        This robot's input, shape (d,).
    resolution
        Unit of the integer masses, in the unit of the values; the same on all robots. The default, about 2e-13, allows
        values up to 8,000 in a swarm of 256.

    Raises
    ------
    ConsensusError
        If a value is not finite or too large for the resolution, or the resolution is not positive.
    """

    own: int
    value: Array
    resolution: float = 2.0**-42
    estimate: Array = field(init=False)  # (d,), the latest estimate of the average with enough weight
    _units: list[int] = field(init=False)
    _held: list[int] = field(init=False)
    _links: dict[int, _Link] = field(init=False, default_factory=dict)
    _session: int = field(init=False, default=0)  # highest seen

    def __post_init__(self) -> None:
        if not 0 < self.resolution < np.inf:
            raise ConsensusError(f"resolution is {self.resolution}, must be above 0")
        self._units = self._counted(self.value)
        self._held = [*self._units, _WEIGHT]
        self.estimate = self._ratio()

    def step(self, sender: int, message: Sums) -> None:
        """Process a message. Stale and malformed messages, and those from unknown senders, are ignored."""
        link = self._links.get(sender)
        if link is None:
            return
        own = self.own
        for entry in message.entries:
            if entry.robot == own:
                self._take(link, message.tick, entry)
                return

    def tick(self, tick: int, neighbours: Iterable[int]) -> Sums:
        """Give each neighbour its share, and return the message to broadcast.

        A neighbour that has not answered in this session gets the session number but no share, because the link may be
        one-way.

        Parameters
        ----------
        tick
            Current swarm tick; must increase with each call, also across restarts.
        neighbours
            Indices of the robots received from recently. A new index opens a link.
        """
        links = self._links
        receivers = [(robot, links.get(robot) or self._link(robot, tick)) for robot in neighbours]
        self.estimate = self._ratio()
        answered = [link.given for _, link in receivers if link.tick >= 0]
        shares = [mass // (len(answered) + 1) for mass in self._held]
        for axis, share in enumerate(shares):
            self._held[axis] -= len(answered) * share
        for given in answered:
            for axis, share in enumerate(shares):
                given[axis] += share
        entries = []
        for robot, link in receivers:
            given = link.given
            entries.append(Given(robot, link.session, tuple([total & _MASK for total in given])))
        return Sums(tick, tuple(entries))

    def update(self, value: ArrayLike) -> None:
        """Replace this robot's input, so that the estimates track the average of changing inputs.

        Raises
        ------
        ConsensusError
            As for the constructor, or if the shape changes.
        """
        changed = np.asarray(value, dtype=float)
        if changed.shape != self.value.shape:
            raise ConsensusError(f"value has shape {changed.shape}, was {self.value.shape}")
        units = self._counted(changed)
        for axis, (new, old) in enumerate(zip(units, self._units, strict=True)):
            self._held[axis] += new - old
        self.value, self._units = changed, units

    def forget(self, robot: int) -> None:
        """Reset the link to a lost robot. Unknown robots are ignored."""
        link = self._links.pop(robot, None)
        if link is not None:
            self._clear(link)

    def _link(self, robot: int, tick: int) -> _Link:
        """Open a link with a new session number."""
        self._session = max(tick, self._session + 1)
        size = len(self._held)
        link = self._links[robot] = _Link(self._session, [0] * size, [0] * size)
        return link

    def _take(self, link: _Link, tick: int, entry: Given) -> None:
        held, received = self._held, link.received
        if len(entry.sums) != len(held):
            return
        if entry.session != link.session:
            # Reject sessions far ahead of the tick, which could exhaust the number range.
            if not link.session < entry.session <= tick + _ROBOTS:
                return
            self._clear(link)
            link.session, link.tick = entry.session, -1
            self._session = max(self._session, entry.session)
            held, received = self._held, link.received
        if tick <= link.tick:
            return
        link.tick = tick
        for axis, total in enumerate(entry.sums):
            grown = ((total - received[axis] + _HALF) & _MASK) - _HALF
            received[axis] += grown
            held[axis] += grown

    def _clear(self, link: _Link) -> None:
        self._held = [m + g - r for m, g, r in zip(self._held, link.given, link.received, strict=True)]
        link.given, link.received = [0] * len(self._held), [0] * len(self._held)

    def _ratio(self) -> Array:
        *masses, weight = self._held
        if weight < _LEAST:
            return self.estimate
        return np.array([mass / weight * (_WEIGHT * self.resolution) for mass in masses])

    def _counted(self, value: Array) -> list[int]:
        most = _HALF // _ROBOTS
        counted = np.asarray(value, dtype=float) / self.resolution
        if counted.ndim != 1 or not (abs(counted) < most).all():
            raise ConsensusError(
                f"value {value} must be a vector of numbers between {-most * self.resolution:.6g} and "
                f"{most * self.resolution:.6g}; a coarser resolution than {self.resolution:.3g} allows larger values"
            )
        return [round(number) for number in counted.tolist()]
