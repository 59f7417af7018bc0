"""Seeded random numbers."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeVar

import numpy as np

T = TypeVar("T")


class Dice:
    """Draws random numbers in batches, because single draws from NumPy would dominate the run time."""

    def __init__(self, seed: int) -> None:
        self.rng = np.random.default_rng(seed)
        self._drawn: list[float] = []

    def share(self) -> float:
        """Return a uniform number in [0, 1)."""
        if not self._drawn:
            self._drawn = self.rng.random(1024).tolist()
        return self._drawn.pop()

    def chance(self, probability: float) -> bool:
        """Return True with the given probability."""
        return self.share() < probability

    def between(self, low: int, high: int) -> int:
        """Return a uniform integer in [low, high]."""
        return low + int(self.share() * (high - low + 1))

    def pick(self, choices: Sequence[T]) -> T:
        return choices[int(self.share() * len(choices))]
