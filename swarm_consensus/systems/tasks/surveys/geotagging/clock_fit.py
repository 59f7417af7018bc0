"""Pairs the triggers of one flight with images, and fits the camera's clock to the pairs.

An image's time is the clock's reading at its trigger plus a jitter, cut off at the clock's resolution. The jitter is
normal, apart from a few late or early exposures. Evidence is the natural logarithm of a likelihood ratio.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import cache

import numpy as np
from scipy.special import ndtr

from swarm_consensus.systems.tasks.surveys.geotagging.clock_search import Clock, usual_interval
from swarm_consensus.systems.tasks.surveys.geotagging.image_times import RESOLUTIONS, ImageTimes, Indices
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
_STEPS_S = np.linspace(-6.0, 6.0, 49)  # of a clock during a flight
_SHIFTS = np.array([-3, -2, -1, 1, 2, 3])  # further steps, in intervals: these leave most times on a trigger
_STEP, _CLEAR_STEP = 0.4 * PAIR, 1.75 * PAIR  # evidence for one: of a further pair, and of two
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
                pictures, images, gains = _possible_pairs(triggers, card, clock, jitter)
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


def certain_pairs(triggers: Array, card: ImageTimes, fit: Fit, margin: float) -> set[tuple[int, int]]:
    """Return the pairs of picture and image for which any other partner has less evidence by a margin."""
    # The table lacks a trigger whose confirmation was lost, but its image may exist.
    gaps = np.diff(triggers)
    unlisted = np.rint(gaps / max(usual_interval(triggers), _CELL_S)).astype(int) - 1
    after = np.flatnonzero((unlisted > 0) & (unlisted <= 2))
    step = gaps[after] / (unlisted[after] + 1)
    every = np.concatenate([triggers, triggers[after] + step, (triggers[after + 1] - step)[unlisted[after] == 2]])
    order = every.argsort(kind="stable")
    # A wider jitter allows for the error of the fit itself.
    pictures, images, gains = _possible_pairs(every[order], card, fit.clock, min(fit.jitter + 1, len(_JITTERS_S) - 1))
    gains -= _UNLISTED * (order[pictures] >= len(triggers))
    totals = _chains(pictures, images, gains)[0] + _chains(-pictures[::-1], -images[::-1], gains[::-1])[0][::-1] - gains
    is_possible = totals > totals.max(initial=0.0) - margin
    pictures, images = order[pictures[is_possible]], images[is_possible]
    is_alone = (np.bincount(pictures)[pictures] == 1) & (np.bincount(images)[images] == 1) & card.is_ordered[images]
    likely = zip(fit.pictures[fit.is_likely].tolist(), fit.images[fit.is_likely].tolist(), strict=True)
    return set(likely) & set(zip(pictures[is_alone].tolist(), images[is_alone].tolist(), strict=True))


def beyond_a_step(triggers: Array, card: ImageTimes, fit: Fit) -> set[int]:
    """Return the first or the last images of a flight if they fit better to another offset, as if a clock had been set.

    If they fit clearly better, or the file numbers show a step back, the whole flight is in doubt.
    """
    interval, expected = usual_interval(triggers), fit.clock.reading(triggers)
    shifts = interval * _SHIFTS
    reach = max(_STEPS_S[-1], shifts[-1])
    first, end = card.between(expected[0] - reach, expected[-1] + reach)
    if card.is_set_back[first:end].any():
        return set(fit.images.tolist())
    if end - first - fit.is_likely.sum() < 1:
        return set()
    unstepped = _evidence(triggers, card, fit, 0.0)
    # After a step back by one interval, two images have the time of one picture, and only one of them has a partner.
    gaps = np.diff(card.times, prepend=-np.inf, append=np.inf)
    twins = (unstepped == 0.0) & (np.minimum(gaps[:-1], gaps[1:]) < 0.5 * interval)
    evidence = [_evidence(triggers, card, fit, step) for step in _STEPS_S]
    evidence += [_evidence(triggers, card, fit, step, twins) for step in shifts]
    gained = (np.array(evidence) - unstepped)[:, first:end]
    up_to, from_on = gained.cumsum(axis=1).max(axis=0), gained[:, ::-1].cumsum(axis=1).max(axis=0)[::-1]
    if max(up_to.max(), from_on.max()) > _CLEAR_STEP:
        return set(fit.images.tolist())
    is_beyond = np.logical_or.accumulate(from_on > _STEP) | np.logical_or.accumulate(up_to[::-1] > _STEP)[::-1]
    return set((first + np.flatnonzero(is_beyond)).tolist())


def _evidence(
    triggers: Array, card: ImageTimes, fit: Fit, step: float, sharing: np.typing.NDArray[np.bool_] | None = None
) -> Array:
    """Return the evidence of each image's pair after a step of the clock, s. Those of `sharing` may share a picture."""
    clock = replace(fit.clock, offset=fit.clock.offset + step)
    pictures, images, gains = _possible_pairs(triggers, card, clock, max(fit.jitter, 3))
    chosen, evidence = _best_chain(pictures, images, gains), np.zeros(len(card.times))
    evidence[images[chosen]] = gains[chosen]
    if sharing is not None:
        np.maximum.at(evidence, images[sharing[images]], gains[sharing[images]])
    return evidence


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


def _possible_pairs(triggers: Array, card: ImageTimes, clock: Clock, jitter: int) -> tuple[Indices, Indices, Array]:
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
