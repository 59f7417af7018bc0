"""The slow errors of a plain GNSS receiver and of a barometer."""

from __future__ import annotations

import cmath
import math

import numpy as np

from swarm_consensus.scenario import Sortie


class SensorDrift:
    """Sinusoids with random periods and phases: smooth, and strictly within the bounds of the world file."""

    def __init__(self, sortie: Sortie, rng: np.random.Generator) -> None:
        least, most = sortie.gnss_error_m
        self._mean, self._swing = 0.5 * (least + most), 0.5 * (most - least)
        self._barometer = 0.5 * sortie.barometer_drift_m
        self._rates: list[float] = (math.pi / sortie.wander_s * rng.uniform(0.5, 1.0, 3)).tolist()  # rad/s
        self._phases: list[float] = rng.uniform(0.0, math.tau, 4).tolist()
        self.direction = cmath.rect(1.0, rng.uniform(0.0, math.tau))  # of the accelerometers' bias

    def at(self, now: float) -> tuple[float, float, float]:
        """Return the error east, north and up at a time, m."""
        a, b, c = self._rates
        p, q, r, direction = self._phases
        size = self._mean + self._swing * math.sin(a * now + p)
        direction += 0.5 * math.pi * math.sin(b * now + q)
        return size * math.cos(direction), size * math.sin(direction), self._barometer * math.sin(c * now + r)
