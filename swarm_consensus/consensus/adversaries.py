"""Models of Byzantine robots for tests, worlds and studies: the value sent to each receiver in each round."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Protocol

import numpy as np

from swarm_consensus.utilities.arrays import Array


class Adversary(Protocol):
    """The behaviour of one Byzantine robot."""

    def __call__(self, number: int, receiver: int, rng: np.random.Generator) -> Array | None:
        """Return the value sent to a receiver in round `number`, shape (d,), or None to send nothing."""


@dataclass(frozen=True, slots=True)
class Constant:
    """Sends a constant value, to draw the others towards it."""

    value: Array  # (d,)

    def __call__(self, number: int, receiver: int, rng: np.random.Generator) -> Array | None:
        return self.value


@dataclass(frozen=True, slots=True)
class Ramp:
    """Sends a value that drifts at a constant rate, to drag the others along."""

    value: Array  # (d,), in round 0
    rate: Array  # (d,), per round

    def __call__(self, number: int, receiver: int, rng: np.random.Generator) -> Array | None:
        return self.value + number * self.rate


@dataclass(frozen=True, slots=True)
class Oscillating:
    """Sends a sinusoid, to keep the others from converging."""

    value: Array  # (d,)
    amplitude: Array  # (d,)
    period: float  # rounds

    def __call__(self, number: int, receiver: int, rng: np.random.Generator) -> Array | None:
        return self.value + self.amplitude * math.sin(2 * math.pi * number / self.period)


@dataclass(frozen=True, slots=True)
class TwoFaced:
    """Equivocates: sends a different random value to each receiver in each round."""

    value: Array  # (d,)
    amplitude: Array  # (d,), maximum deviation from `value`

    def __call__(self, number: int, receiver: int, rng: np.random.Generator) -> Array | None:
        return self.value + self.amplitude * rng.uniform(-1.0, 1.0, self.value.shape)


@dataclass(frozen=True, slots=True)
class Divider:
    """Sends one value to even-numbered receivers and another to odd-numbered ones, to keep them apart."""

    even: Array  # (d,)
    odd: Array  # (d,)

    def __call__(self, number: int, receiver: int, rng: np.random.Generator) -> Array | None:
        return self.odd if receiver % 2 else self.even


@dataclass(frozen=True, slots=True)
class Silent:
    """Sends nothing."""

    def __call__(self, number: int, receiver: int, rng: np.random.Generator) -> Array | None:
        return None
