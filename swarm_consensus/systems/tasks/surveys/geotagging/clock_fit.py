"""Pairs the triggers of one flight with images, and fits the camera's clock to the pairs.

An image's time is the clock's reading at its trigger plus a jitter, cut off at the clock's resolution. The jitter is
normal, apart from a few late or early exposures. The clock has an offset, a drift and at most one step. Evidence is the
natural logarithm of a likelihood ratio.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cache

import numpy as np
from scipy.special import ndtr

from swarm_consensus.systems.tasks.surveys.geotagging.clock_search import Clock, usual_interval
from swarm_consensus.systems.tasks.surveys.geotagging.image_times import PAUSE_S, RESOLUTIONS, ImageTimes, Indices
from swarm_consensus.utilities.arrays import Array

PAIR = 8.0  # evidence for a pair, against a missing file together with an image that has no picture
_UNLISTED = 4.5  # evidence against a missing file beside an image whose confirmation was lost
_JITTERS_S = np.array([0.02, 0.035, 0.06, 0.1, 0.15, 0.2])  # the standard deviations that are tried
_OUTLIERS, _OUTLIER_S = 0.02, 0.3  # their share and standard deviation
_REACH_S = 0.75  # beyond the resolution, the largest residual of a pair
_UNLIKELY = -3.0  # a pair whose residual has a lower log density is not trusted
_USUAL_DRIFT = 1e-4  # s/s
_CELL_S, _CELLS = 0.005, 400  # of the table of densities
_ROUNDS = 5
_STEP = 10.0  # evidence against a step of the clock: one further pair makes a step possible, and none does not
_STEP_S = 6.0  # a step up to this size is always searched
_STEP_INTERVALS = 3.2  # so is one up to this many intervals
_OFFSETS = 60  # that are tried on each side of a fit's own
_MOST_PAIRS = 400_000  # within reach of a step, in one flight; bounds the time and the memory
_STATED = 100.0  # evidence of a pair that the user has stated
_AROUND = np.array([(shift, drift) for shift in (0, -1, 1, -2, 2) for drift in (0, -1, 1, -2, 2)]).T  # steps


@dataclass(frozen=True, slots=True)
class Fit:
    """The pairs of one clock. All arrays have shape (pairs,), and the indices ascend."""

    clock: Clock
    jitter: int  # index of its standard deviation
    pictures: Indices  # among the flight's triggers
    images: Indices  # in `ImageTimes`
    residuals: Array  # s
    densities: Array  # logarithms, of the residuals
    evidence: float  # of the residuals and the drift

    @property
    def is_likely(self) -> np.typing.NDArray[np.bool_]:
        """Whether each residual is one that the jitter explains."""
        return self.densities > _UNLIKELY

    @property
    def likely_pairs(self) -> set[tuple[int, int]]:
        """The picture and the image of each pair with such a residual."""
        return set(zip(self.pictures[self.is_likely].tolist(), self.images[self.is_likely].tolist(), strict=True))


def fit_clocks(triggers: Array, card: ImageTimes, clocks: Iterable[Clock], stated: tuple[int, int] | None) -> list[Fit]:
    """Return a fit for each pairing that these approximate clocks lead to, and for those beside the best.

    Each start alternates between pairing and fitting, until it reaches a pairing that is known. Only pairings with the
    `stated` pair of picture and image count.
    """
    fits: dict[bytes, Fit] = {}
    interval, best = usual_interval(triggers), None
    for _ in range(_ROUNDS):
        for start in clocks:
            clock, jitter = start, len(_JITTERS_S) - (1 if best is None else 3)
            for _ in range(_ROUNDS):
                pictures, images, gains = _near_pairs(triggers, card, clock, jitter)
                chosen = _best_chain(pictures, images, gains)
                pictures, images = pictures[chosen], images[chosen]
                if not len(chosen) or (pairing := pictures.tobytes() + images.tobytes()) in fits:
                    break
                if stated and stated not in zip(pictures.tolist(), images.tolist(), strict=True):
                    break
                fit = fits[pairing] = _fitted(triggers, card, clock, pictures, images)
                clock, jitter = fit.clock, max(fit.jitter, jitter - 2)
        before, best = best, max(fits.values(), key=lambda fit: PAIR * len(fit.images) + fit.evidence, default=None)
        if best is None or best is before:
            break
        clocks = [replace(best.clock, offset=best.clock.offset + shift) for shift in (-interval, interval)]
        if interval < 1.5 and not card.resolution[best.images[0]]:  # then any offset pairs most images
            clocks += [Clock(best.clock.offset + shift) for shift in np.linspace(-1.05, 1.05, 15)]
    return list(fits.values())


def possible_pairs(
    triggers: Array, card: ImageTimes, fit: Fit, margin: float, stated: tuple[int, int] | None
) -> set[tuple[int, int]]:
    """Return the pairs of picture and image of every explanation that is within a margin of the best one.

    An explanation pairs images in the order of their files with ascending pictures. Its clock is the fit's, or has one
    offset before a step and another after it. A negative picture stands for a trigger that the table lacks.
    The result is empty if the flight has too many pairs to search.
    """
    reach = _largest_step(triggers, card, fit)
    every, numbers = _with_unlisted(triggers)
    expected = fit.clock.reading(every)
    near = reach + 0.5 + _REACH_S
    images = card.as_taken(card.during(expected, near))
    # Each image has a band of pictures within its reach, and the bands ascend.
    first = np.minimum.accumulate(expected.searchsorted(card.times[images] - near)[::-1])[::-1]
    width = int((expected.searchsorted(card.times[images] + near) - first).max())
    if width * len(images) > _MOST_PAIRS:
        return set()
    bands = first[:, None] + np.arange(width)
    expected = np.pad(expected, (0, width), constant_values=np.inf)[bands]
    pictures = np.pad(numbers, (0, width))[bands]
    priors = np.where(pictures < 0, PAIR - _UNLISTED, PAIR)
    if stated:
        priors[(pictures == stated[0]) & (images[:, None] == stated[1])] = _STATED
    offsets = np.linspace(-reach, reach, 2 * _OFFSETS + 1)
    gains = []
    for image, residuals, prior in zip(images, card.times[images, None] - expected, priors, strict=True):
        # Each offset stands for all that are nearest to it, which also allows for the error of the fit itself.
        least = np.maximum(np.abs(residuals[:, None] - offsets) - 0.5 * reach / _OFFSETS, 0.0)
        gain = prior[:, None] + _densities()[fit.jitter].take(_cells(least, card.resolution[image]))
        gain[least > 0.5 * RESOLUTIONS[card.resolution[image]] + _REACH_S] = -np.inf
        gains.append(gain.astype(np.float32))
    totals = _explanations(gains, first)
    rows, columns = np.nonzero(totals > totals.max() - margin)
    return set(zip(pictures[rows, columns].tolist(), images[rows].tolist(), strict=True))


def _largest_step(triggers: Array, card: ImageTimes, fit: Fit) -> float:
    """Return the largest step that a fit may hide, s.

    Each interval of a step leaves an image without a partner, or shows as a fall from one file's time to the next.
    """
    images = card.during(fit.clock.reading(triggers), PAUSE_S)
    unpaired = card.times[np.setdiff1d(images, fit.images[fit.is_likely])]
    together = (unpaired.searchsorted(unpaired + PAUSE_S) - np.arange(len(unpaired))).max(initial=0)
    fall = -np.diff(card.times[card.as_taken(fit.images)]).min(initial=0.0)
    interval = usual_interval(triggers)
    return float(max(_STEP_S, _STEP_INTERVALS * interval) + together * interval + fall)


def _with_unlisted(triggers: Array) -> tuple[Array, Indices]:
    """Add the triggers whose confirmations may be lost. Return all times, and their indices; negative if added."""
    gaps = np.diff(triggers)
    unlisted = np.rint(gaps / max(usual_interval(triggers), _CELL_S)).astype(int) - 1
    after = np.flatnonzero((unlisted > 0) & (unlisted <= 2))
    step = gaps[after] / (unlisted[after] + 1)
    every = np.concatenate([triggers, triggers[after] + step, (triggers[after + 1] - step)[unlisted[after] == 2]])
    order = every.argsort(kind="stable")
    return every[order], np.where(order < len(triggers), order, -order)


def _explanations(gains: list[Array], first: Indices) -> Array:
    """Return the evidence of the best explanation with each pair, shape (images, band).

    `gains` has the evidence of each image's pairs, shape (band, offsets), and `first` the first picture of its band.
    """
    later = list(_stepped_chains([gain[::-1] for gain in gains[::-1]], -first[::-1]))
    totals = []
    for gain, before, mirrored in zip(gains, _stepped_chains(gains, first), later[::-1], strict=True):
        after = mirrored[::-1]
        stepped = (before + after[:, ::-1]).max(axis=1)  # the step is on one side of the pair
        # Without a step, any other offset is another fit, which is also judged by the other flights.
        stepped[:, _OFFSETS] = np.maximum(stepped[:, _OFFSETS], before[:, 0, _OFFSETS] + after[:, 0, _OFFSETS])
        totals.append((stepped + gain).max(axis=1))
    return np.array(totals)


def _stepped_chains(gains: list[Array], first: Indices) -> Iterator[Array]:
    """Yield for each image the evidence of the best chain before each of its pairs, shape (band, 2, offsets).

    The second axis is the number of steps in the chain, and the third the clock's offset at its end.
    """
    width, offsets = gains[0].shape
    best = np.zeros((width + 1, 2, offsets), dtype=np.float32)
    best[:, 1] = -_STEP
    for gain, shift in zip(gains, np.diff(first, prepend=first[0]), strict=True):
        best = best.take(np.arange(shift, shift + width + 1), axis=0, mode="clip")
        np.maximum(best[:, 1], best[:, 0].max(axis=1, keepdims=True) - _STEP, out=best[:, 1])
        yield (before := best[:-1].copy())
        best[1:] = np.maximum(best[1:], np.maximum.accumulate(before + gain[:, None]))


@cache
def _densities() -> Array:
    """Return the log density of a residual by jitter, resolution and magnitude."""
    residual, half = np.arange(_CELLS) * _CELL_S, 0.5 * RESOLUTIONS[:, None]
    jitter = np.append(_JITTERS_S, _OUTLIER_S)[:, None, None]
    density = (ndtr((half - residual) / jitter) - ndtr((-half - residual) / jitter)) / (2.0 * half)
    table: Array = np.log((1.0 - _OUTLIERS) * density[:-1] + _OUTLIERS * density[-1])
    return table


def _cells(residuals: Array, resolution: Indices) -> Indices:
    """Return the indices in one jitter's flattened table of densities."""
    return np.minimum(np.abs(residuals) / _CELL_S + 0.5, _CELLS - 1).astype(np.intp) + _CELLS * resolution


def _near_pairs(triggers: Array, card: ImageTimes, clock: Clock, jitter: int) -> tuple[Indices, Indices, Array]:
    """Return the picture, the image and the evidence of each pair within reach, in ascending order."""
    expected = clock.reading(triggers)
    first, end = card.between(expected - 0.5 - _REACH_S, expected + 0.5 + _REACH_S)
    counts = np.minimum(end - first, 50)  # no camera takes more in that time
    pictures = np.repeat(np.arange(len(triggers)), counts)
    images = np.arange(len(pictures)) + (first + counts - np.cumsum(counts))[pictures]
    residuals, resolution = card.times[images] - expected[pictures], card.resolution[images]
    is_near = np.abs(residuals) <= 0.5 * RESOLUTIONS[resolution] + _REACH_S
    gains = PAIR + _densities()[jitter].take(_cells(residuals, resolution))
    return pictures[is_near], images[is_near], gains[is_near]


def _best_chain(pictures: Indices, images: Indices, gains: Array) -> Indices:
    """Return the indices of the pairs that have the most evidence in all, and keep the order on both sides."""
    if np.diff(pictures).all() and (np.diff(images) > 0).all():
        return np.arange(len(gains))
    totals, before = _chains(pictures, images, gains)
    chain = [int(totals.argmax())]
    while before[chain[-1]] >= 0:
        chain.append(before[chain[-1]])
    return np.array(chain[::-1], dtype=np.intp)


def _chains(pictures: Indices, images: Indices, gains: Array) -> tuple[Array, list[int]]:
    """Return the evidence of the best chain that ends with each pair, and the pair before it there or -1."""
    totals, before = gains.tolist(), [-1] * len(gains)
    columns, rows = (images - min(images.tolist(), default=0)).tolist(), pictures.tolist()
    best = [(0.0, -1)]  # element k: the best chain of earlier pictures and of the first k images
    entered = 0
    for pair, column in enumerate(columns):
        while rows[entered] < rows[pair]:
            chain, reached = (totals[entered], entered), columns[entered] + 1
            best += best[-1:] * (reached + 1 - len(best))
            for index in range(reached, len(best)):
                best[index] = max(best[index], chain)
            entered += 1
        total, before[pair] = best[min(column, len(best) - 1)]
        totals[pair] += total
    return np.array(totals), before


def _fitted(triggers: Array, card: ImageTimes, clock: Clock, pictures: Indices, images: Indices) -> Fit:
    """Return the most likely clock and jitter for given pairs, by a search that starts at the least-squares fit.

    Least squares alone are misled by whole seconds: at an interval of 1 s, a whole lane has the same rounding error.
    """
    since, resolution = triggers[pictures] - 0.5 * (triggers[0] + triggers[-1]), card.resolution[images]
    offsets, centred = card.times[images] - triggers[pictures] - clock.offset, since - since.mean()
    variance = max(float(offsets.var()), _JITTERS_S[0] ** 2)
    drift = centred @ offsets / (centred @ centred + variance / _USUAL_DRIFT**2)
    mean, step = offsets.mean(), np.array([0.4 * np.std(offsets - drift * since), max(0.5 * abs(drift), _USUAL_DRIFT)])
    table = _densities().reshape(len(_JITTERS_S), -1)
    for scale in (1.0, 0.4, 0.16):
        means, drifts = np.array([[mean], [drift]]) + scale * step[:, None] * _AROUND
        residuals = offsets - means[:, None] - drifts[:, None] * centred
        densities = table.take(_cells(residuals, resolution), axis=1)
        evidence = densities.sum(axis=2) - 2.0 * np.log1p((drifts / _USUAL_DRIFT) ** 2)
        jitter, best = divmod(int(evidence.argmax()), len(drifts))
        mean, drift = means[best], drifts[best]
    clock = Clock(float(clock.offset + mean - drift * since.mean()), float(drift))
    return Fit(clock, jitter, pictures, images, residuals[best].copy(), densities[jitter, best].copy(), evidence.max())
