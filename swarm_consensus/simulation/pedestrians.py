"""Pedestrians, who follow their paths and react to nothing."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.scenario import Pedestrian
from swarm_consensus.utilities.arrays import Array

_ROUNDED = 1e-9  # s
_ALL = slice(None)


class Crowd:
    """The positions of p pedestrians, at least one, as a function of time.

    Attributes
    ----------
    radius, height : Array
        Of the upright cylinders that represent them, shape (p,), m.
    top_speed : Array
        Shape (p,), m/s.
    """

    def __init__(self, pedestrians: Sequence[Pedestrian]) -> None:
        self.radius: Array = np.array([each.radius_m for each in pedestrians])
        self.height: Array = np.array([each.height_m for each in pedestrians])
        paths = [np.array([complex(*point) for point in each.path_m]) for each in pedestrians]
        times = [_times(each, path) for each, path in zip(pedestrians, paths, strict=True)]
        speeds = [
            np.abs(np.diff(path)) / np.maximum(np.diff(at), 1e-300) for path, at in zip(paths, times, strict=True)
        ]
        self.top_speed: Array = np.array([each.max(initial=0.0) for each in speeds])
        self._begins = np.array([each[0] for each in times])
        self._lasts = np.array([each[-1] - each[0] for each in times])
        self._repeats = np.array([each.repeat for each in pedestrians]) & (self._lasts > 0.0)
        self._recorded = np.array([bool(each.times_s) for each in pedestrians])
        # all tracks lie one after another on a common time axis, so that one interpolation serves them all
        self._offsets = np.cumsum(self._lasts + 1.0) - self._lasts
        self._knots = np.concatenate([each - each[0] + at for each, at in zip(times, self._offsets, strict=True)])
        self._points = np.concatenate(paths)

    def at(self, time: ArrayLike) -> Array:
        """Return the positions at times of any shape, s, as (..., p, 2) m; NaN for a pedestrian who is absent."""
        places = self.places(time)
        return np.stack((places.real, places.imag), axis=-1)

    def places(
        self, time: ArrayLike, which: NDArray[np.intp] | slice = _ALL, grace: float = _ROUNDED
    ) -> NDArray[np.complex128]:
        """Return `at` as complex numbers, for the pedestrians `which`. A track extends by `grace` s at both ends."""
        since, lasts = np.asarray(time, dtype=float)[..., None] - self._begins[which], self._lasts[which]
        walked = np.maximum(since, 0.0)
        if (repeats := self._repeats[which]).any():
            lap = np.where(repeats, 2.0 * lasts, 1.0)
            walked = np.where(repeats, lasts - np.abs(walked % lap - lasts), walked)
        places = np.asarray(np.interp(np.minimum(walked, lasts) + self._offsets[which], self._knots, self._points))
        places[self._recorded[which] & ((since < -grace) | (since > lasts + grace))] = complex(np.nan, np.nan)
        return places


def _times(pedestrian: Pedestrian, path: NDArray[np.complex128]) -> Array:
    """Return when a pedestrian first passes each point of the path, s."""
    if pedestrian.times_s:
        return np.array(pedestrian.times_s)
    return np.asarray(pedestrian.from_s + np.append(0.0, np.abs(np.diff(path)).cumsum()) / pedestrian.speed_m_s)
