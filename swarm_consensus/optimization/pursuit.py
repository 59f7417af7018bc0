r"""Push-pull gradient tracking over directed links with loss, delay, reordering and duplication.

In each round, robot i with k out-neighbours computes

.. math::

    x_i = \text{mean of its own and the last received } v_j, \qquad
    y_i \leftarrow y_i + \sum_j (S_j - S_j^{\text{previous}}) + \nabla f_i(x_i) - \nabla f_i(x_i^{\text{previous}}).

It keeps the share y_i/(k+1), adds an equal share to its running sum S_i, and broadcasts v_i = x_i - gamma y_i and S_i.
Each message recovers the shares of lost ones, so the y held plus those in transit always sum to the gradients of all
f_i. Push-sum weights are not needed, because the mixing is row-stochastic for x and column-stochastic only for y. Links
may be one-way if the graph is strongly connected. A message holds 2 d numbers for any number of neighbours.

It converges linearly for smooth, strongly convex terms if gamma is small enough. How small depends on loss and delay,
and no practical bound is known. A step of 2/M or more is rejected, because even a single robot would diverge.

*Topology changes.* Shares given to a crashed robot are lost. When its out-neighbours change, a robot therefore starts a
new *era*, which all others adopt: tracking restarts from the gradients at the current points. The points are kept, so
little progress is lost. If links change constantly, use `negotiator`.

References
----------
Y. Tian, Y. Sun, G. Scutari, "Achieving linear convergence in distributed asynchronous multiagent optimization", IEEE
Trans. Autom. Control 65, 2020 (ASY-SONATA). S. Pu, W. Shi, J. Xu, A. Nedic, "Push-pull gradient methods for distributed
optimization in networks", IEEE Trans. Autom. Control 66, 2021.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Protocol

import msgspec
import numpy as np

from swarm_consensus.network.frame import Count, Index
from swarm_consensus.optimization.checks import checked_above, checked_vector
from swarm_consensus.optimization.descent import checked_step
from swarm_consensus.utilities.arrays import Array

LARGEST = 1e9  # largest valid number in a message


class SmoothTerm(Protocol):
    """A convex function with a gradient."""

    @property
    def size(self) -> int:
        """The number of unknowns, d."""

    def gradient(self, point: Array) -> Array:
        """Return the gradient at a point (d,)."""

    def curvature(self) -> tuple[float, float]:
        """Return bounds on the second derivative in any direction."""


class Course(msgspec.Struct, array_like=True, frozen=True, tag="course"):
    """A robot's broadcast in one round."""

    tick: Count
    era: Count
    receivers: tuple[Index, ...]  # the robots that get a share
    values: bytes  # little-endian doubles: v (d,), then the running sum (d,)


@dataclass(slots=True)
class Pursuer:
    """One robot's node in push-pull gradient tracking.

    In each round, call `step` for every received message, then broadcast the result of `tick`.

    Parameters
    ----------
    own
        Robot index.
    term
        This robot's local cost, with curvature at most M.
    start
        Initial point, shape (d,).
    size
        Step size gamma, the same on all robots.

    Raises
    ------
    OptimizationError
        If `start` does not match the term, or the step size is not in (0, 2 / M).
    """

    own: int
    term: SmoothTerm
    start: Array
    size: float
    point: Array = field(init=False)  # (d,)
    slope: Array = field(init=False)  # (d,) y, which tracks this robot's share of the total gradient
    era: int = field(init=False, default=0)
    _own_slope: Array = field(init=False)  # (d,)
    _given: Array = field(init=False)  # (d,) running sum
    _ahead: Array = field(init=False)  # (d,) v
    _received: dict[int, tuple[int, Array]] = field(init=False, default_factory=dict)  # tick and last v, by sender
    _sums: dict[int, Array] = field(init=False, default_factory=dict)  # last running sums in this era, by sender
    _receivers: tuple[int, ...] = field(init=False, default=())

    def __post_init__(self) -> None:
        self.point = checked_vector("start", self.start, self.term.size).copy()
        steepest = checked_above("largest curvature", self.term.curvature()[1])
        checked_step(self.size, 2.0 / steepest, "2 / largest curvature")
        self._restart(0)

    def step(self, sender: int, message: Course) -> None:
        """Process a message. Stale and malformed messages are ignored."""
        if message.tick <= self._received.get(sender, (-1,))[0] or message.era < self.era:
            return
        values = np.frombuffer(message.values, dtype="<f8")
        if values.shape != (2 * len(self.point),) or not values.dot(values) <= LARGEST**2:  # also rejects NaN
            return
        if message.era > self.era:
            self._restart(message.era)
        ahead, given = values[: len(self.point)], values[len(self.point) :]
        self._received[sender] = message.tick, ahead
        if self.own in message.receivers:
            self.slope = self.slope + given - self._sums.get(sender, 0.0)
            self._sums[sender] = given

    def tick(self, tick: int, neighbours: Iterable[int]) -> Course:
        """Run one round, and return the message to broadcast.

        `tick` must increase with each call. `neighbours` holds the indices of the robots that receive from this one; a
        change starts a new era.
        """
        receivers = tuple(neighbours)
        if receivers != self._receivers:
            if self._receivers or self.era:
                self._restart(self.era + 1)
            self._receivers = receivers
        self.point = sum([ahead for _, ahead in self._received.values()], self._ahead) / (len(self._received) + 1)
        slope = self.term.gradient(self.point)
        total = self.slope + slope - self._own_slope
        self._own_slope = slope
        share = total / (len(receivers) + 1)
        self.slope = share if receivers else total
        if receivers:
            self._given = self._given + share
        self._ahead = self.point - self.size * self.slope
        return Course(tick, self.era, receivers, np.concatenate((self._ahead, self._given)).astype("<f8").tobytes())

    def forget(self, robot: int) -> None:
        """Remove a lost robot, and start a new era to recover the shares given to it."""
        if self._received.pop(robot, None) is not None:
            self._restart(self.era + 1)

    def _restart(self, era: int) -> None:
        self.era = era
        self._own_slope = self.term.gradient(self.point)
        self.slope = self._own_slope
        self._given = np.zeros_like(self.point)
        self._ahead = self.point - self.size * self.slope
        self._sums.clear()
