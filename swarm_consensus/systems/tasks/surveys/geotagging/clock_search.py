"""Finds the stretches of a card that resemble one flight, by cross-correlation over all offsets of the clock."""

from __future__ import annotations

import math
from dataclasses import dataclass

import numpy as np
from scipy import fft

from swarm_consensus.systems.tasks.surveys.geotagging.image_times import PAUSE_S, RESOLUTIONS, ImageTimes
from swarm_consensus.utilities.arrays import Array

_STEP_S = 0.125  # between two offsets
_NEAR_S, _FAR_S = 0.15, 0.65  # beyond its resolution, an image coincides fully and not at all with a trigger
_DRIFT = 5e-4  # s/s, the largest that is searched; ten times that of a poor crystal
_MOST_STRETCHES, _MOST_SHIFTS = 30, 40
_LEAST = 8  # coincidences of a stretch, unless it has half of the pictures


@dataclass(frozen=True, slots=True)
class Clock:
    """A camera's clock during one flight."""

    offset: float  # s, by which it is ahead of the robot's in the middle of the flight
    drift: float = 0.0  # s/s

    def reading(self, triggers: Array) -> Array:
        """Return what it shows at each of the flight's triggers, s."""
        reading: Array = triggers + self.offset + self.drift * (triggers - 0.5 * (triggers[0] + triggers[-1]))
        return reading


@dataclass(frozen=True, slots=True)
class CardStretch:
    """Consecutive images that may be those of a flight."""

    clocks: tuple[Clock, ...]  # the best first, and then those with about as many coincidences
    is_complete: bool  # false if there are too many such clocks to list
    hits: float  # coincidences of a trigger and an image at the best clock
    images: int  # taken during the flight or close to it, by that clock


def usual_interval(triggers: Array) -> float:
    """Return the median time between two triggers, s."""
    return float(np.median(np.diff(triggers))) if len(triggers) > 1 else 1.0


def stretches(triggers: Array, card: ImageTimes) -> list[CardStretch]:
    """Return the stretches that resemble a flight with these ascending trigger times, s; the best first."""
    duration, least = triggers[-1] - triggers[0], min(math.ceil(len(triggers) / 2), _LEAST)
    first, end = card.between(card.times - duration - 2.0, card.times + duration + 2.0)
    if not (is_relevant := end - first >= least).any():
        return []
    starts, hits, drifts = _correlation(triggers, card.times[is_relevant], RESOLUTIONS[card.resolution[is_relevant]])
    some = np.flatnonzero(hits > 0.75 * least)
    starts, hits, drifts = starts[some], hits[some], drifts[some]
    first, end = card.between(starts - 1.0, starts + duration + 1.0)
    hits = np.minimum(hits, end - first)  # dense triggers share an image
    scores, found = 2.0 * hits - (end - first), list[CardStretch]()
    slack = 3.0 + 0.15 * math.sqrt(len(triggers))
    apart = min(0.5 * usual_interval(triggers), 1.0)
    while len(found) < _MOST_STRETCHES and scores.max(initial=0.0) > 0.0:
        best = int(scores.argmax())
        low, high = starts.searchsorted(starts[best] + np.array([-1.0, 1.0]) * (duration + 0.5 * PAUSE_S))
        rest = low + np.flatnonzero((hits[low:high] >= hits[best] - slack) & np.isfinite(scores[low:high]))
        scores[low:high] = -math.inf
        rest, chosen = rest[np.argsort(-hits[rest], kind="stable")], [best]
        while len(rest := rest[np.abs(starts[rest] - starts[chosen[-1]]) > apart]) and len(chosen) < _MOST_SHIFTS:
            chosen.append(rest[0])
        first, end = card.between(starts[best] - 0.5 * PAUSE_S, starts[best] + duration + 0.5 * PAUSE_S)
        clocks = tuple(Clock(starts[each] - triggers[0], drifts[each]) for each in chosen)
        found.append(CardStretch(clocks, not len(rest), float(hits[best]), int(end - first)))
    return found


def _correlation(triggers: Array, times: Array, resolutions: Array) -> tuple[Array, Array, Array]:
    """Return ascending times at which the flight may begin, s, the coincidences there, and the drift with the most."""
    duration = triggers[-1] - triggers[0]
    lead = duration * (1.0 + _DRIFT) + 2.0
    # A pause in which the whole flight fits is shortened, so that the years between two images cost nothing.
    packed = lead + np.cumsum(np.minimum(np.diff(times, prepend=times[0]), lead + 2.0))
    size = fft.next_fast_len(math.ceil((packed[-1] + 2.0) / _STEP_S), real=True)
    cells = np.rint(packed / _STEP_S).astype(int)[:, None] + np.arange(-10, 11)
    beyond = np.abs(cells * _STEP_S - packed[:, None]) - 0.5 * resolutions[:, None]
    nearness = np.zeros(size)
    np.maximum.at(nearness, cells.ravel(), np.interp(beyond.ravel(), (_NEAR_S, _FAR_S), (1.0, 0.0)))
    spectrum, hits, drifts = fft.rfft(nearness), np.zeros(size), np.zeros(size)
    steps = int(_DRIFT * duration / _FAR_S)
    for drift in sorted(np.arange(-steps, steps + 1) * _DRIFT / max(steps, 1), key=abs):
        comb = np.bincount(np.rint(Clock(-triggers[0], drift).reading(triggers) / _STEP_S).astype(int) % size)
        found = fft.irfft(spectrum * fft.rfft(comb, size).conj(), size)
        drifts[found > hits + 0.5] = drift
        hits = np.maximum(hits, found)
    grid = np.arange(size) * _STEP_S
    following = packed.searchsorted(grid - 1.5).clip(max=len(times) - 1)
    return grid + (times - packed)[following], hits, drifts
