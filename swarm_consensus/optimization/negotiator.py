r"""One robot's consensus ADMM node for a lossy network, with distributed termination and an adaptive penalty.

`admm` has the update equations. Only the newest message from each neighbour counts; lost, malformed, duplicate and
reordered messages have no effect.

**Termination** (S. Boyd et al., "Distributed optimization and statistical learning via the alternating direction
method of multipliers", Found. Trends Mach. Learn. 3(1), 2011, section 3.3). With m_ij = (u_ij + u_ji)/2, a robot with
k neighbours computes its part of the primal and dual residuals,

.. math::

    r_i^2 = \sum_j \tfrac14 |x_i - x_j|^2, \qquad s_i^2 = \rho^2 \sum_j |x_i + x_j - 2 m_{ij}|^2.

r measures disagreement, and s how far the subgradients are from summing to 0. Boyd's s, a difference between rounds,
is the same (up to alpha) without loss, but is 0 if nothing arrives; this one is not. A robot has converged locally if
:math:`r_i \le \sqrt{kd}\,\epsilon_a + \epsilon_r \max(|x|, |m|)` and
:math:`s_i \le \sqrt{kd}\,\epsilon_a + \epsilon_r |\rho (u - x)|` over its links. If all have, Boyd's test holds for the
sums too. To detect this, each robot sends a counter `calm`, c_i: 0 if it has not converged, else 1 + the minimum of its
own and its neighbours' counters. By induction, c_i > h proves that all robots within h hops converged recently, and
loss only keeps c low. A robot is therefore done when its counter exceeds the number of robots.

**Penalty** (section 3.4.1). Boyd balances r against s, which depends on the units of x and f; this code balances r
against s/rho. On the graphs tested, the ratio is near 1 if the penalty is far too small, near 1/4 if it is far too
large, and 0.35 to 1 at the fastest convergence (``swarm bench optimization``). Robots flood the largest r and s/rho for
a window at least as long as the network diameter, then double or halve the penalty. Every robot adopts the latest
change that it receives (ordered by window, then by penalty), so loss causes only temporary disagreement. Offers made
with a different penalty are ignored. Adaptation stops after some windows, as convergence is proven only for a fixed
penalty.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Annotated

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.network.frame import Count, Index
from swarm_consensus.optimization.admm import checked_relaxation
from swarm_consensus.optimization.checks import OptimizationError, checked_above, checked_vector
from swarm_consensus.optimization.terms import Term
from swarm_consensus.utilities.arrays import Array

LARGEST = 1e9  # largest valid number in a message, in the unit of the point
OVERHEAD = 57  # maximum size of an offer without `robots` and `values`, bytes
_MAX_POWER = 40  # maximum change of the penalty, in powers of two
_DOUBLE_ABOVE, _HALVE_BELOW = 0.8, 0.35  # r / (s/rho) above which the penalty doubles, and below which it halves


class Offer(msgspec.Struct, array_like=True, frozen=True, tag="offer"):
    """A robot's broadcast in one round."""

    tick: Count  # sender's tick; increases with each message
    changed: Count  # window in which the penalty last changed
    power: Annotated[int, Meta(ge=-_MAX_POWER, le=_MAX_POWER)]  # penalty = initial penalty * 2^power
    calm: Count
    window: Count  # window of `primal` and `dual`
    primal: float  # largest known r
    dual: float  # largest known s / rho
    robots: tuple[Index, ...]
    values: bytes  # little-endian floats: the point (d,), then one offer (d,) per robot; see `NegotiatorSettings`
    settled: bool = False  # the sender knows that all robots have converged at some time


@dataclass(frozen=True, slots=True)
class NegotiatorSettings:
    """ADMM parameters, which must be the same on all robots.

    Raises
    ------
    OptimizationError
        If a parameter is outside the range stated at its field.
    """

    penalty: float = 1.0  # initial rho > 0, cost per unit of the point squared
    relaxation: float = 0.5  # alpha in (0, 1); 1/2 tolerates delay, 0.7 is faster without delay
    absolute: float = 1e-8  # epsilon_a >= 0, in the unit of the point (and of the gradient)
    relative: float = 1e-8  # epsilon_r >= 0
    robots: int = 256  # upper bound on the number of robots, for termination detection
    windows: int = 20  # number of windows in which the penalty adapts; 0 keeps it fixed
    window_ticks: int = 16  # at least the network diameter plus the maximum delay
    single: bool = False  # send float32 instead of float64; points then agree to about 1e-7, relative

    def __post_init__(self) -> None:
        checked_above("penalty", self.penalty)
        checked_relaxation(self.relaxation)
        if self.windows and self.relaxation != 0.5:
            raise OptimizationError(
                f"relaxation is {self.relaxation:g}, must be 0.5 where the penalty changes, as windows is "
                f"{self.windows}: otherwise the residuals do not show how to adapt it"
            )
        if not min(self.absolute, self.relative) >= 0.0 or self.absolute + self.relative == 0.0:
            raise OptimizationError(
                f"absolute is {self.absolute:g} and relative {self.relative:g}, must be at least 0 and not both 0"
            )
        if self.robots < 1 or self.window_ticks < 1 or self.windows < 0:
            raise OptimizationError(
                f"robots is {self.robots} and window_ticks {self.window_ticks}, must be at least 1, "
                f"and windows {self.windows}, at least 0"
            )


@dataclass(slots=True)
class Negotiator:
    """One robot's consensus ADMM node, which minimises the sum of all robots' terms.

    In each round, call `step` for every received message, then broadcast the result of `tick`.

    Parameters
    ----------
    own
        Robot index.
    term
        This robot's local cost; it can be replaced at any time.
    start
        Initial point, shape (d,): the robot's own optimum, or the last solution for a warm start.
    settings
        The same on all robots.
    most
        Maximum number of offers per message. More neighbours are served round-robin.

    Raises
    ------
    OptimizationError
        If `start` does not match the size of the term, or is not finite.
    """

    own: int
    term: Term
    start: Array
    settings: NegotiatorSettings = field(default_factory=NegotiatorSettings)
    most: int = 256
    point: Array = field(init=False)  # (d,) current iterate
    slope: Array = field(init=False)  # (d,) subgradient at `point`; at convergence they sum to 0 over all robots
    residuals: tuple[float, float] = field(init=False, default=(math.inf, math.inf))  # primal and dual
    calm: int = field(init=False, default=0)
    power: int = field(init=False, default=0)
    _rows: dict[int, int] = field(init=False, default_factory=dict)  # robot index -> row of the arrays below
    _edges: Array = field(init=False)  # (k, d) u
    _offers: Array = field(init=False)  # (k, d) last received
    _points: Array = field(init=False)  # (k, d) last received
    _ticks: list[int] = field(init=False, default_factory=list)  # of the last message; -1 before the first
    _since: list[int] = field(init=False, default_factory=list)  # tick at which each neighbour was added
    _calms: list[int] = field(init=False, default_factory=list)
    _pending: dict[int, bytes] = field(init=False, default_factory=dict)  # unprocessed point and offer, by robot
    _changed: int = field(init=False, default=0)
    _window: int = field(init=False, default=-1)
    _first: int = field(init=False, default=-1)  # window in which adaptation started
    _largest: tuple[float, float] = field(init=False, default=(0.0, 0.0))
    _turn: int = field(init=False, default=0)  # row of the next neighbour to get an offer
    _code: str = field(init=False)  # dtype of the numbers in a message
    _part: int = field(init=False)  # encoded size of a point, bytes

    def __post_init__(self) -> None:
        self.point = checked_vector("start", self.start, self.term.size).copy()
        self.slope = np.zeros_like(self.point)
        self._edges = self._offers = self._points = np.zeros((0, self.term.size))
        if self.most < 1:
            raise OptimizationError(f"most is {self.most}, must be at least 1")
        self._code, self._part = _format(self.settings, self.term.size)

    @property
    def done(self) -> bool:
        """Whether all robots are known to have converged to within the tolerances."""
        return self.calm > self.settings.robots

    @property
    def _most(self) -> int:
        """The maximum change of the penalty in either direction, in powers of two."""
        return min(self.settings.windows, _MAX_POWER)

    @property
    def penalty(self) -> float:
        """The current rho."""
        return self.settings.penalty * 2.0**self.power

    @property
    def apart(self) -> float:
        """The largest difference in any coordinate from a neighbour's point; 0 without neighbours."""
        return float(np.abs(self._points - self.point).max()) if len(self._points) else 0.0

    def replace(self, term: Term) -> None:
        """Replace the local term and continue from the current state (warm start).

        Raises
        ------
        OptimizationError
            If the new term has a different size.
        """
        if term.size != self.term.size:
            raise OptimizationError(f"the new term has {term.size} unknowns, must have {self.term.size}")
        self.term, self.calm = term, 0

    def step(self, sender: int, message: Offer) -> None:
        """Process a message. Stale and malformed messages, and those from unknown senders, are ignored."""
        row = self._rows.get(sender)
        if row is None or message.tick <= self._ticks[row]:
            return
        part = self._part
        if len(message.values) != part * (len(message.robots) + 1):
            return
        if abs(message.power) > self._most or message.changed > self._window + 1:
            return  # no honest robot can send this, and adopting such a penalty would stall the method
        if message.window == self._window and message.primal >= 0.0 and message.dual >= 0.0:
            primal, dual = self._largest
            self._largest = max(primal, message.primal), max(dual, message.dual)
        if (message.changed, message.power) != (self._changed, self.power):
            self._adopt(message.changed, message.power)
        if (message.changed, message.power) != (self._changed, self.power) or self.own not in message.robots:
            return
        place = (message.robots.index(self.own) + 1) * part
        self._ticks[row], self._calms[row] = message.tick, message.calm
        self._pending[sender] = message.values[:part] + message.values[place : place + part]

    def tick(self, tick: int, neighbours: Iterable[int]) -> Offer:
        """Run one round, and return the message to broadcast.

        Parameters
        ----------
        tick
            Current swarm tick; must increase with each call.
        neighbours
            Indices of the linked robots. New ones are added. Missing ones are kept until `forget`, because resuming a
            link is cheaper than starting a new one.
        """
        unknown = [robot for robot in neighbours if robot not in self._rows]
        if unknown:
            self._meet(unknown, tick)
        if self._pending:
            self._apply_offers()
        self._proximal_step()
        self._update_residuals()
        self._adapt_penalty(tick)
        return self._offer(tick)

    def forget(self, robot: int) -> None:
        """Remove a neighbour. The remaining robots converge to the optimum without it."""
        row = self._rows.pop(robot, None)
        if row is None:
            return
        self._rows = {other: at - (at > row) for other, at in self._rows.items()}
        self._edges, self._offers, self._points = (
            np.delete(each, row, axis=0) for each in (self._edges, self._offers, self._points)
        )
        for numbers in (self._ticks, self._calms, self._since):
            del numbers[row]
        self._pending.pop(robot, None)
        self.calm = 0
        self._first = self._window  # adapt the penalty again: the removed robot may have distorted it

    def expire(self, before: int) -> None:
        """Forget the neighbours whose last message is older than the swarm tick `before`."""
        silent = [robot for robot, row in self._rows.items() if max(self._ticks[row], self._since[row]) < before]
        for robot in silent:  # collected first, because removing a row shifts the others
            self.forget(robot)

    def _meet(self, robots: list[int], tick: int) -> None:
        more = np.repeat(self.point[None], len(robots), axis=0)
        for robot in robots:
            self._rows[robot] = len(self._ticks)
            self._ticks.append(-1)
            self._calms.append(0)
            self._since.append(tick)
        self._edges, self._offers, self._points = (
            np.concatenate((each, more)) for each in (self._edges, self._offers, self._points)
        )
        self.calm = 0

    def _apply_offers(self) -> None:
        """Apply the received offers. A sender of invalid numbers is ignored and counts as not converged."""
        pending = self._pending
        rows: list[int] | slice = [row for robot, row in self._rows.items() if robot in pending]
        flat = np.frombuffer(b"".join([pending[robot] for robot in self._rows if robot in pending]), dtype=self._code)
        received = flat.reshape(len(pending), 2, -1)
        with np.errstate(over="ignore"):  # an overflow also counts as too large
            square = flat.dot(flat)
        if not square <= LARGEST**2:  # also true for NaN
            valid = (np.abs(received) <= LARGEST).all(axis=(1, 2))
            for row in np.array(rows)[~valid].tolist():
                self._calms[row] = 0
            rows, received = np.array(rows)[valid].tolist(), received[valid]
        elif len(pending) == len(self._rows):
            rows = slice(None)  # four times faster than a list of all rows
        pending.clear()
        self._points[rows], self._offers[rows] = received[:, 0], received[:, 1]
        edges = self._edges[rows]
        self._edges[rows] = edges + self.settings.relaxation * (received[:, 1] - edges)

    def _proximal_step(self) -> None:
        """Update the point. A robot without neighbours converges to its own optimum."""
        count = len(self._edges)
        start = np.add.reduce(self._edges) / count if count else self.point
        weight = self.penalty * max(count, 1)
        before, self.point = self.point, self.term.prox(start, weight)
        self.slope = weight * (start - self.point)
        if not count:
            moved = float(np.linalg.norm(self.point - before))
            self.residuals = 0.0, self.penalty * moved

    def _update_residuals(self) -> None:
        """Update the residuals and the termination counter."""
        settings, rows = self.settings, len(self._edges)
        floor = math.sqrt(max(rows, 1) * len(self.point)) * settings.absolute
        large = steep = 0.0
        if rows:
            apart = self._points - self.point
            pull = self._edges - self.point
            # x_i + x_j - u_ij - u_ji, as j offered 2 x_j - u_ji
            off = self._offers - self._edges - apart
            self.residuals = 0.5 * _norm(apart), self.penalty * _norm(off)
            large, steep = _norm(self._points), self.penalty * _norm(pull)
        primal, dual = self.residuals
        converged = primal <= floor + settings.relative * large and dual <= floor + settings.relative * steep
        self.calm = 1 + min((self.calm, *self._calms)) if converged else 0

    def _adapt_penalty(self, tick: int) -> None:
        """Adapt the penalty at the end of a window, and start the next window."""
        window = tick // self.settings.window_ticks
        if window == self._window:
            return
        if self._first < 0:
            self._first = window
        elif window == self._window + 1 and window <= self._first + self.settings.windows:
            primal, dual = self._largest
            change = (primal > _DOUBLE_ABOVE * dual) - (primal < _HALVE_BELOW * dual)
            if change and max(primal, dual) > self.settings.absolute:  # smaller residuals are rounding noise
                self._adopt(window, min(max(self.power + change, -self._most), self._most))
        primal, dual = self.residuals
        self._window, self._largest = window, ((primal, dual / self.penalty) if primal < math.inf else (0.0, 0.0))

    def _adopt(self, changed: int, power: int) -> None:
        if (changed, power) > (self._changed, self.power):
            self._edges = self.point + (self._edges - self.point) / 2.0 ** (power - self.power)
            self._changed, self.power = changed, power
            self._pending.clear()  # these offers used the old penalty

    def _offer(self, tick: int) -> Offer:
        robots, edges = tuple(self._rows), self._edges
        if len(robots) > self.most:
            turn = [(self._turn + place) % len(robots) for place in range(self.most)]
            self._turn = (turn[-1] + 1) % len(robots)
            by_row = {row: robot for robot, row in self._rows.items()}
            robots, edges = tuple([by_row[row] for row in turn]), edges[turn]
        values = np.empty((len(robots) + 1, len(self.point)), dtype=self._code)
        values[0] = self.point
        np.subtract(2.0 * self.point, edges, out=values[1:], casting="same_kind")
        return Offer(
            tick,
            self._changed,
            self.power,
            self.calm,
            self._window,
            *self._largest,
            robots,
            values.tobytes(),
        )


def _format(settings: NegotiatorSettings, size: int) -> tuple[str, int]:
    """Return the dtype of the numbers in a message, and the size of a point in bytes."""
    return ("<f4", 4 * size) if settings.single else ("<f8", 8 * size)


def offers_in(room: int, size: int, settings: NegotiatorSettings, beside: int = 0) -> int:
    """Return how many offers fit a message of `room` bytes, with `beside` extra bytes each; below 1 if none fits."""
    part = _format(settings, size)[1]
    return (room - OVERHEAD - part) // (part + 2 + beside)


def point_of(message: Offer, size: int, settings: NegotiatorSettings) -> Array | None:
    """Return the sender's point (d,), or None if the message is malformed."""
    code, part = _format(settings, size)
    if len(message.values) != part * (len(message.robots) + 1):
        return None
    return np.frombuffer(message.values[:part], dtype=code).astype(float)


def _norm(rows: Array) -> float:
    flat = rows.ravel()
    return math.sqrt(flat @ flat)
