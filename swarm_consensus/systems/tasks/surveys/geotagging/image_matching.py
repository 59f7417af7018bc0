"""Decides which image of a card belongs to which picture, from their times alone.

Each flight has a clock of its own. The candidates are the stretches of the card that resemble the flight, and the
shifts within each stretch. An image is matched only if every explanation of the whole card that cannot be ruled out
gives it the same picture. The specification of surveys has the assumptions.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.systems.tasks.surveys.geotagging.clock_fit import PAIR, Fit, fit_clocks, possible_pairs
from swarm_consensus.systems.tasks.surveys.geotagging.clock_search import CardStretch, Clock, stretches, usual_interval
from swarm_consensus.systems.tasks.surveys.geotagging.image_times import (
    PAUSE_S,
    ImageTimes,
    Indices,
    Stamp,
    image_times,
)
from swarm_consensus.utilities.arrays import Array

_DECISIVE = 7.0  # evidence that rules out an alternative: about 1,000 to 1
_MOST_FLIGHTS = 100  # with more, those with the shortest pauses between them share a clock
_LONGEST_S = 6 * 3600.0  # of a flight; bounds the size of the correlation
_PRESENT = 5.0  # evidence that a flight has images on the card
_IMAGE = 3.0  # evidence for a stretch of each image that the flight explains, and against it of each other one
_STRAIGHT, _BEST = 10.0, 30.0  # most evidence for a stretch, of a flight with at most one turn and of any
_BETWEEN_TURNS = 12  # least pictures for each turn that counts
_ENOUGH = 20  # pairs that a fit needs, unless it has three quarters of the pictures
_FEW = 6  # pairs, below which a flight does not prove its offset
_NEAR_S = 6.0  # beyond the wander, the most by which its offset may differ from a proven one
_WANDER_S, _WANDER = 0.7, 1e-4  # s and s/s, by which the offset changes between flights unless a clock is set
_SET, _FAR = 2.0, 12.0  # least and most evidence against a clock having been set
_ZONE_S, _CORRECTION_S = 1800.0, 300.0  # a clock is usually set by a multiple of the first, plus at most the second
_FAULTY = 0.1  # share of the pairs; with more faults, the fit may be a coincidence
_POOR = -1.0  # mean log density of the residuals, below that of the largest jitter
_ROUNDING = 0.4  # by which luck in rounding fractions of a second changes that mean
_STATED = 1000.0  # evidence of a pair that the user has stated


class LeftOut(Enum):
    """Why an image has no picture."""

    NO_TIME = auto()
    AMBIGUOUS_CLOCK = auto()  # it may belong to a flight for which several clocks fit, or one fits poorly
    AMBIGUOUS_PAIR = auto()  # its flight's clock is known, but allows several partners or none that is likely
    NO_PICTURE = auto()


@dataclass(frozen=True, slots=True)
class MatchedFlight:
    """The result for one flight. Without a clock, it has no matches."""

    pictures: Indices
    clock: Clock | None
    residuals: Array  # s, of the matches
    rivals: tuple[float, ...]  # s, the offsets that remain possible


@dataclass(frozen=True, slots=True)
class Matching:
    """Images are counted in the order of their file names, and pictures in the order of the table; both from 0."""

    pictures: dict[int, int]  # by image
    left_out: dict[int, LeftOut]  # by image
    flights: list[MatchedFlight]


@dataclass(frozen=True, slots=True)
class _Candidate:
    flight: int
    stretch: CardStretch
    evidence: float
    fit: Fit | None = None  # None for a stretch that has not been fitted yet
    is_trusted: bool = False
    stated: tuple[int, int] | None = None  # a picture of the flight and its image in `ImageTimes`

    @property
    def clock(self) -> Clock:
        return self.stretch.clocks[0] if self.fit is None else self.fit.clock

    @property
    def is_proven(self) -> bool:
        """A few images can fit a short flight by chance, so its offset must be near one that is proven."""
        return self.stated is not None or (self.fit is not None and len(self.fit.images) >= _FEW)


@dataclass(frozen=True, slots=True)
class _Possible:
    fit: Fit
    margin: float  # the evidence that it may still lose before it is ruled out
    is_trusted: bool
    stated: tuple[int, int] | None


def match_images(times: Array, stamps: Sequence[Stamp | None], stated: Mapping[int, int] | None = None) -> Matching:
    """Match images to pictures.

    Parameters
    ----------
    times
        Of the pictures' triggers by the robot's clock, shape (n,), s.
    stamps
        Of the images, in the order of their file names; None for an image without a time.
    stated
        The pictures of some images, by image, as the user knows them. Each selects the clock of its flight.
    """
    card, flights = image_times(stamps), _flights(times)
    if len(flights) > 2 * _MOST_FLIGHTS:
        found = f"the pictures' time_s show {len(flights)} flights, must be at most {2 * _MOST_FLIGHTS}"
        raise InputError([f"pictures.csv: {found}; report the days of this run separately"])
    triggers = [times[each] for each in flights]
    candidates, place = list[_Candidate](), {file: index for index, file in enumerate(card.files.tolist())}
    for index, pictures in enumerate(flights):
        known = [(image, each) for image, each in (stated or {}).items() if image in place and each in pictures]
        for image, picture in known[:1]:
            stretch = CardStretch((Clock(card.times[place[image]] - times[picture]),), True, 0.0, 0)
            pair = (pictures.tolist().index(picture), place[image])
            candidates.append(_Candidate(index, stretch, _STATED, stated=pair))
        for stretch in () if known else stretches(triggers[index], card):
            candidates.append(_Candidate(index, stretch, _resemblance(triggers[index], stretch.hits, stretch.images)))
    deficits, _ = _deficits(candidates, triggers, card)
    candidates = [each for each, deficit in zip(candidates, deficits, strict=True) if deficit < 3.0 * _DECISIVE]
    groups = [_fitted(each, triggers[each.flight], card) for each in candidates]
    candidates = _compared([group for group in groups if group], card)
    return _decided(candidates, times, flights, card, len(stamps))


def _flights(times: Array) -> list[Indices]:
    """Return the pictures of each flight, in the order of their times."""
    order = times.argsort(kind="stable")
    gaps = np.diff(times[order])
    shorter = np.sort(gaps)[:-_MOST_FLIGHTS]
    pause = max(2.0 * min(usual_interval(times[order]), PAUSE_S), float(shorter.max(initial=PAUSE_S)))
    flights = np.split(order, np.flatnonzero(gaps > pause) + 1)
    periods = [(times[each] - times[each[0]]) // _LONGEST_S for each in flights]
    return [each[period == k] for each, period in zip(flights, periods, strict=True) for k in np.unique(period)]


def _resemblance(triggers: Array, pairs: float, images: int, density: float = 0.0) -> float:
    """Return the evidence that a stretch of images is a flight's, from its pairs and the sum of their log densities.

    It is bounded, since another flight of the same pattern gives as many pairs, or more if it has lost fewer files.
    """
    turns = int(np.count_nonzero(np.diff(triggers) > 1.7 * usual_interval(triggers)))
    turns = min(turns, len(triggers) // _BETWEEN_TURNS)
    fitting = min(_IMAGE * pairs + density, _STRAIGHT + _DECISIVE * max(turns - 1, 0), _BEST)
    unexplained = 2.0 * _BEST * (images - pairs) / max(images, _BEST / _IMAGE)
    return float(_PRESENT + fitting - unexplained - min(PAIR * (1.0 - pairs / len(triggers)), _PRESENT))


def _fitted(candidate: _Candidate, triggers: Array, card: ImageTimes) -> list[_Candidate]:
    """Return a candidate for each way of pairing a stretch with its flight, the best first."""
    stretch = candidate.stretch
    fits = fit_clocks(triggers, card, stretch.clocks, candidate.stated)
    if not fits:
        return []
    # A lone image may be a test shot that lies a whole number of intervals away by chance.
    gaps = np.diff(card.times, prepend=-math.inf, append=math.inf)
    in_series = np.minimum(gaps[:-1], gaps[1:]) < 1.6 * usual_interval(triggers) + 0.7 * (card.resolution == 0)
    weights = np.where(in_series, 1.0, 0.3)
    fits.sort(key=lambda fit: -PAIR * weights[fit.images].sum() - fit.evidence)
    best = fits[0]
    pairs, expected = int(best.is_likely.sum()), best.clock.reading(triggers)
    first, end = card.between(expected[0] - 1.0, expected[-1] + 1.0)
    strays, holes = max(int(end - first) - pairs, 0), np.count_nonzero(np.diff(best.pictures) > 1)
    # A further pair proves less on a card that has many faults.
    pair = sum(math.log((len(best.images) + 30.0) / (faults + 0.5)) for faults in (strays, holes))
    scores = np.array([pair * weights[fit.images].sum() + fit.evidence for fit in fits])
    scores = (
        (scores - scores.max()) * _DECISIVE / (_DECISIVE + 2.0 * max(strays + 0.5 * holes - _FAULTY * pairs - 2.0, 0.0))
    )
    first, end = card.between(expected[0] - 0.5 * PAUSE_S, expected[-1] + 0.5 * PAUSE_S)
    images = max(pairs + strays, int(in_series[first:end].sum()))
    density = best.densities[best.is_likely].sum() * (1.0 - 1.0 / max(pairs, 1))  # the offset fits one pair exactly
    evidence = _STATED if candidate.stated else _resemblance(triggers, pairs, images, density)
    is_trusted = stretch.is_complete and pairs >= min(0.75 * len(triggers), _ENOUGH)
    # A large step moves images out of the flight. They count as strays, as far as the flight has pictures left.
    around = card.during(expected, expected[-1] - expected[0] + PAUSE_S)
    beside = min(int(in_series[around].sum()) - pairs - strays, len(triggers) - pairs)
    is_trusted = is_trusted and strays + max(beside, 0) <= 1.0 + 2.0 * _FAULTY * pairs
    is_trusted = is_trusted and float(best.densities.mean()) > _POOR
    return [
        _Candidate(candidate.flight, stretch, evidence + score, fit, is_trusted, candidate.stated)
        for fit, score in zip(fits, scores.tolist(), strict=True)
        if score > -2.0 * _FAR - _DECISIVE
    ]


def _compared(groups: list[list[_Candidate]], card: ImageTimes) -> list[_Candidate]:
    """Lower the evidence of each stretch whose residuals are clearly larger than those of another: it is one camera."""
    fits = [group[0].fit for group in groups if group[0].fit]
    resolution = np.array([card.resolution[fit.images[0]] for fit in fits])
    # Where a trigger falls within its whole second is luck, so only a residual beyond that second counts.
    scores = [fit.densities if card.resolution[fit.images[0]] else fit.densities.clip(max=-math.log(2)) for fit in fits]
    means, pairs = np.array([each.mean() for each in scores]), np.array([len(each) for each in scores])
    errors = 2.0 * np.array([max(each.std(), 0.1 + 3.0 / len(each)) for each in scores]) / np.sqrt(pairs)
    usual = np.where(resolution[:, None] == resolution, means - errors, -math.inf).max(axis=1, initial=-math.inf)
    errors += _ROUNDING * (resolution > 0)
    most = np.array([group[0].evidence - PAIR for group in groups]).clip(0.0, _BEST - _FAR)  # it can still be matched
    losses = (pairs * (usual - means - errors)).clip(0.0, most).tolist()
    return [replace(e, evidence=e.evidence - loss) for group, loss in zip(groups, losses, strict=True) for e in group]


def _deficits(candidates: list[_Candidate], triggers: list[Array], card: ImageTimes) -> tuple[Array, Array]:
    """Return how far the best explanation of the card with each candidate, and without each flight, is behind the best.

    An explanation has at most one candidate of each flight. The candidates are in the order of their flights.
    """
    flight = np.array([each.flight for each in candidates], dtype=int)
    evidence = np.array([each.evidence for each in candidates])
    offset = np.array([each.clock.offset for each in candidates])
    start, end = np.array([each[[0, -1]] for each in triggers])[flight].T
    first, last = card.between(start + offset - 1.0, end + offset + 1.0)
    wander = _WANDER_S + _WANDER * np.abs((start + end)[:, None] - (start + end)) / 2.0
    excess = np.abs(offset[:, None] - offset) / wander
    steps = -np.minimum(np.log(excess.clip(min=1.0)) + _SET * (excess > 1.0), _FAR)  # from the row to the column
    # Any other step explains a flight no better than its absence: flights of one pattern fit each other's images.
    change = np.abs(offset[:, None] - offset)
    is_usual = np.abs(change - _ZONE_S * np.rint(change / _ZONE_S).clip(max=52)) <= _CORRECTION_S + wander
    steps[~is_usual] = -_PRESENT - _BEST
    name = card.files[first.clip(max=len(card.files) - 1)]
    is_set_back = (first[:, None] >= last) & (name[:, None] < name)
    steps[((last[:, None] > first) & ~is_set_back) | (flight[:, None] >= flight)] = -math.inf
    before, after = evidence.copy(), evidence.copy()
    for index in range(len(triggers)):
        own, opposite = flight == index, flight == len(triggers) - 1 - index
        before[own] += (before[:, None] + steps[:, own]).max(axis=0, initial=0.0)
        after[opposite] += (steps[opposite] + after).max(axis=1, initial=0.0)
    steps += before[:, None] + after
    without = [
        max(each.max(initial=0.0) for each in (before[:low], after[high:], steps[:low, high:]))
        for low, high in (flight.searchsorted([index, index + 1]) for index in range(len(triggers)))
    ]
    best = before.max(initial=0.0)
    return best - (before + after - evidence), best - np.array(without)


def _decided(
    candidates: list[_Candidate], times: Array, flights: list[Indices], card: ImageTimes, count: int
) -> Matching:
    """Return the pairs on which all candidates agree that cannot be ruled out."""
    deficits, absent = _deficits(candidates, [times[each] for each in flights], card)
    possible = _possible_fits(candidates, deficits, len(flights))
    claims = Counter(image for own in possible for image in {k for each in own for k in each.fit.images.tolist()})
    is_flawless = _is_flawless(possible, len(times), card)
    proven = [
        each for each, deficit in zip(candidates, deficits, strict=True) if deficit < _DECISIVE and each.is_proven
    ]
    offsets, starts = np.array([each.clock.offset for each in proven]), times[[flights[e.flight][0] for e in proven]]
    files = card.files.tolist()
    left_out = dict.fromkeys(range(count), LeftOut.NO_TIME) | dict.fromkeys(files, LeftOut.NO_PICTURE)
    left_out |= {files[image]: LeftOut.AMBIGUOUS_CLOCK for image in claims}
    matched, results = dict[int, int](), list[MatchedFlight]()
    for pictures, own, deficit in zip(flights, possible, absent, strict=True):
        pairs, rivals = set[tuple[int, int]](), tuple(each.fit.clock.offset for each in own)
        near = _NEAR_S + _WANDER * np.abs(starts - times[pictures[0]])
        if is_flawless:
            pairs = set(enumerate(own[0].fit.images.tolist()))
        elif own and deficit >= _DECISIVE and (np.abs(offsets - own[0].fit.clock.offset) < near).any():
            agreed, partnered = _agreed(own, times[pictures], card)
            pairs = {pair for pair in agreed if claims[pair[1]] == 1}
            left_out |= {files[image]: LeftOut.AMBIGUOUS_CLOCK for image in partnered}
        if not pairs:
            results.append(MatchedFlight(pictures, None, np.zeros(0), rivals))
            continue
        fit = own[0].fit
        left_out |= {files[image]: LeftOut.AMBIGUOUS_PAIR for image in fit.images.tolist()}
        matched |= {files[image]: int(pictures[picture]) for picture, image in pairs}
        residuals = fit.residuals[np.isin(fit.images, [image for _, image in pairs])]
        results.append(MatchedFlight(pictures, fit.clock, residuals, rivals))
    return Matching(matched, {image: why for image, why in left_out.items() if image not in matched}, results)


def _possible_fits(candidates: list[_Candidate], deficits: Array, flights: int) -> list[list[_Possible]]:
    """Return the fits of each flight that cannot be ruled out, the best first."""
    possible: list[list[_Possible]] = [[] for _ in range(flights)]
    for index in deficits.argsort(kind="stable"):
        if deficits[index] < _DECISIVE and (fit := (each := candidates[index]).fit):
            possible[each.flight].append(_Possible(fit, _DECISIVE - deficits[index], each.is_trusted, each.stated))
    return possible


def _is_flawless(possible: list[list[_Possible]], pictures: int, card: ImageTimes) -> bool:
    """Return whether the best fits pair every picture with an image of its own, in order, and leave no image over."""
    fits = [own[0].fit for own in possible if own and own[0].is_trusted]
    paired = {image for fit in fits for image in fit.images.tolist()}
    is_in_order = all(np.array_equal(card.as_taken(fit.images), fit.images) for fit in fits)
    return len(paired) == pictures == len(card.times) and is_in_order and bool(card.is_ordered.all())


def _agreed(possible: list[_Possible], triggers: Array, card: ImageTimes) -> tuple[set[tuple[int, int]], set[int]]:
    """Return the pairs that no explanation of a flight disputes, and the images to which any gives a picture."""
    agreed = set.intersection(*(each.fit.likely_pairs for each in possible))
    if not agreed or not all(each.is_trusted for each in possible):
        return set(), set()
    pairs = set[tuple[int, int]]()
    for each in possible:
        own = possible_pairs(triggers, card, each.fit, each.margin, each.stated)
        agreed &= own
        pairs |= own
    pictures = Counter(picture for picture, _ in pairs)
    images = Counter(image for _, image in pairs)
    alone = {(picture, image) for picture, image in pairs if pictures[picture] == images[image] == 1}
    partnered = {image for picture, image in pairs if picture >= 0}
    return {pair for pair in agreed & alone if card.is_ordered[pair[1]]}, partnered
