"""A common interface for one robot's round of each algorithm in `consensus`.

One round takes one tick. The neighbours are the robots whose frames were received recently. The weights need only each
sender's degree, which comes with its value.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Protocol, TypeAlias

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.consensus import average, extremes, integral, resilient, tracking
from swarm_consensus.consensus.census import Census, Input
from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class QuantityConfig:
    """One robot's configuration for a quantity."""

    name: str
    law: str  # one of `LAWS`
    size: int  # d, dimension of a value
    reading: int | None = None  # index of the sensor reading that is the input; size is then 1
    constant: Array | None = None  # (d,) constant input; with neither, the input is the position (x, y), m
    liars: int = 0  # resilient: F
    gains: integral.Gains | None = None  # proportional and integral
    leak: float = 0.0  # tracking: fraction of the error that is forgotten each round
    robots: int = ROBOTS  # mean: size of the roster


@dataclass(frozen=True, slots=True)
class NeighbourValues:
    """The neighbours' values of one quantity, received since the previous round."""

    values: Array  # (k, d), NaN for malformed values
    degree: Array  # (k,) each sender's degree
    mask: NDArray[np.bool_]  # (k,) all true
    own_degree: int  # this robot's degree, as broadcast in the previous round
    inputs: Sequence[tuple[int, Sequence[Input]]] = ()  # mean: relayed inputs, with their ticks
    most: int = 1  # mean: inputs that fit into a frame
    silence: int = 0  # mean: ticks without an update after which a robot is excluded

    def metropolis(self) -> Array:
        """Return the Metropolis weights 1 / (1 + max(d_i, d_j)), (k,), which are symmetric and sum to at most 1.

        A link has weight 0 if either end announced degree 0. A robot that receives more values than its announced
        degree uses the larger number, so the weights are asymmetric for that round.
        """
        own = max(self.own_degree, len(self.mask) - 1)
        both = (self.degree > 0) & (self.own_degree > 0)
        return np.where(both, 1.0 / (1.0 + np.maximum(self.degree, own)), 0.0)


class AveragingRounds(Protocol):
    """One algorithm on one robot."""

    value: Array  # (d,) current estimate

    def step(self, tick: int, source: Array, news: NeighbourValues) -> tuple[Input, ...]:
        """Do one round with the robot's current input `source`, (d,); return the inputs to relay."""


Maker: TypeAlias = Callable[
    [int, QuantityConfig, Array], AveragingRounds
]  # takes the robot index, the configuration and the first input


@dataclass(slots=True)
class _Mixing:
    """Base of the algorithms that exchange only values."""

    own: int
    config: QuantityConfig
    value: Array


class Average(_Mixing):
    """Average consensus on the initial inputs. A lost or late message biases the average permanently."""

    __slots__ = ()

    def step(self, tick: int, source: Array, news: NeighbourValues) -> tuple[Input, ...]:
        """Take the weighted average."""
        self.value = average.mix(self.value, news.values, news.metropolis(), news.mask)
        return ()


@dataclass(slots=True)
class Tracking(_Mixing):
    """Dynamic average consensus on changing inputs; the leak removes the bias from lost messages."""

    before: Array = field(init=False)

    def __post_init__(self) -> None:
        self.before = self.value

    def step(self, tick: int, source: Array, news: NeighbourValues) -> tuple[Input, ...]:
        """Take the weighted average, and add the change of the input."""
        mixed = average.mix(self.value, news.values, news.metropolis(), news.mask)
        self.value = tracking.step(mixed, source, self.before, self.config.leak)
        self.before = source
        return ()


@dataclass(slots=True)
class Integrating(_Mixing):
    """Proportional or PI consensus: the estimate moves towards the neighbours and, by the leak, the own input."""

    learnt: Array = field(init=False)

    def __post_init__(self) -> None:
        self.learnt = np.zeros_like(self.value)

    def step(self, tick: int, source: Array, news: NeighbourValues) -> tuple[Input, ...]:
        """Take one Euler step of one tick."""
        gains = self.config.gains
        assert gains is not None, "the law has gains"
        pulled = average.pull(self.value, news.values, np.ones(len(news.mask)), news.mask)
        rate = integral.command(gains, pulled, self.learnt) + integral.leak(gains, self.value, source)
        self.learnt = integral.learn(gains, pulled, self.learnt)
        self.value = self.value + gains.step * rate
        return ()


class Resilient(_Mixing):
    """W-MSR on the initial inputs."""

    __slots__ = ()

    def step(self, tick: int, source: Array, news: NeighbourValues) -> tuple[Input, ...]:
        """Discard the extreme values and average the rest."""
        self.value = resilient.step(self.value, news.values, news.mask, self.config.liars)
        return ()


class Maximum(_Mixing):
    """Max-consensus: the largest input that any robot has had."""

    __slots__ = ()

    def step(self, tick: int, source: Array, news: NeighbourValues) -> tuple[Input, ...]:
        """Take the maximum."""
        self.value = extremes.maximum(np.maximum(self.value, source), news.values, news.mask)
        return ()


class Minimum(_Mixing):
    """Min-consensus: the smallest input that any robot has had."""

    __slots__ = ()

    def step(self, tick: int, source: Array, news: NeighbourValues) -> tuple[Input, ...]:
        """Take the minimum."""
        self.value = extremes.minimum(np.minimum(self.value, source), news.values, news.mask)
        return ()


class Mean:
    """The mean of the current inputs on any topology, by flooding each robot's latest input."""

    def __init__(self, own: int, config: QuantityConfig, first: Array) -> None:
        self.value = first
        self._census = Census(own, config.size, config.robots)

    def step(self, tick: int, source: Array, news: NeighbourValues) -> tuple[Input, ...]:
        """Merge the relayed inputs, and select those to relay."""
        for sent_at, inputs in news.inputs:
            self._census.step(sent_at, inputs)
        message = self._census.tick(tick, source, news.most, news.silence)
        self.value = self._census.mean()
        return message


LAWS: dict[str, Maker] = {
    "average": Average,
    "integral": Integrating,
    "maximum": Maximum,
    "mean": Mean,
    "minimum": Minimum,
    "proportional": Integrating,
    "resilient": Resilient,
    "tracking": Tracking,
}
