"""Measures the rate at which a positive quantity decays, in constant memory."""

from __future__ import annotations

import math
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array

_MOST = 4096  # samples; beyond that, every second one is dropped
_ABOVE_FLOOR = 10.0  # factor by which the quantity must exceed its smallest value
_STILL_FALLING = 0.9  # least ratio of its rates in the last two quarters of a run that has not reached a floor
_LEAST_FALL = 1.05  # factor by which it must fall for a measurement
_LEAST_SAMPLES = 10


class Decay(NamedTuple):
    """The quantity fell as exp(-rate t) from `start` to `end`. All are NaN if there is no measurement."""

    rate: float = math.nan  # 1/s
    start: float = math.nan  # s
    end: float = math.nan  # s


class DecayMeter:
    """Receives one value per tick."""

    def __init__(self) -> None:
        self._samples: list[tuple[float, float, bool]] = []
        self._stride = 1  # ticks per sample
        self._ticks = 0

    def add(self, time: float, value: float, is_valid: bool) -> None:
        """Add the value at a time, s. It is not valid if anything but the law under study has acted in this tick."""
        if self._ticks % self._stride == 0:
            self._samples.append((time, value, is_valid))
        self._ticks += 1
        if len(self._samples) > _MOST:
            self._samples = self._samples[::2]
            self._stride *= 2

    def decay(self, cycle: float = 0.0) -> Decay:
        """Fit a line to the logarithm, in the second half of the longest stretch of valid values above the floor.

        Faster modes have had the first half to vanish. At the floor, noise or the robots' bodies end the decay. If the
        law is periodic, the stretch is cut to whole cycles; `cycle` is their length, s.
        """
        time, value, is_valid = np.array(self._samples, dtype=float).reshape(-1, 3).T
        first, beyond = _longest_run((is_valid > 0.0) & (value > _floor(value[value > 0.0])))
        if beyond - first < 2 * _LEAST_SAMPLES:
            return Decay()
        end = float(time[beyond - 1])
        span = (end - time[first]) / 2.0
        span = cycle * math.floor(span / cycle) if 0.0 < cycle <= span else span
        inside = (time >= end - span - 1e-9) & (time <= end)
        rate = -float(np.polyfit(time[inside], np.log(value[inside]), 1)[0])
        return Decay(rate, float(end - span), end) if rate * span >= math.log(_LEAST_FALL) else Decay()


def _floor(values: Array) -> float:
    """Return the level below which positive values no longer show the law; 0 if they still fall at the same rate."""
    if not len(values):
        return 0.0
    half, three_quarters, end = np.log(values[[len(values) // 2, 3 * len(values) // 4, -1]]).tolist()
    if three_quarters - end >= _STILL_FALLING * (half - three_quarters) > _STILL_FALLING * math.log(_LEAST_FALL):
        return 0.0
    return float(min(_ABOVE_FLOOR * values.min(), math.sqrt(values.min() * values.max())))


def _longest_run(mask: NDArray[np.bool_]) -> tuple[int, int]:
    """Return the first index of the longest run of true values, and the index beyond its last."""
    runs = np.flatnonzero(np.diff(mask, prepend=False, append=False)).reshape(-1, 2).tolist()
    first, beyond = max(runs, key=lambda run: run[1] - run[0], default=(0, 0))
    return first, beyond
