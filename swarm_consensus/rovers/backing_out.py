"""Resolves a jam between rovers that cannot hear each other: the one that faces west backs out into a lay-by.

The other robot does the same after a longer time, in case the first has no room. Points are complex numbers, m.
"""

from __future__ import annotations

import cmath
import math
from collections import deque
from itertools import pairwise

import numpy as np

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.safety.rules.rovers.teammates.hiding_places import HidingPlace

FOLLOWING = 1.2  # m of gap, that the robot lets open before it follows one that backs out at full pace
_WEST = math.pi + 0.4  # rad; turned, so that aisles along neither axis give a tie
_JAMMED = 0.6  # m of gap, within which what blocks the robot may be a teammate
_SECOND_S = 20.0  # after which the other robot backs out
_AHEAD, _BESIDE_S = 0.9, 8.0  # rad off its course, beyond which a robot waits this much longer: it may be a door post
_WAIT_S = 12.0  # in the lay-by
_TOWARDS = 0.2  # cosine of the least angle between the way to a lay-by and a teammate
_STUCK_S = 15.0  # without progress towards a lay-by, after which the robot waits where it is
_LONGEST_S = 90.0  # of the whole manoeuvre
_TRIED = 24  # places for a lay-by in one tick
_SPACING, _KEPT = 0.5, 60  # m between the points of the robot's track, and their number


class BackingOut:
    """Call `update` in each tick. A lay-by is `aside`, m, from the robot's track; `goal` is that in use, or None."""

    def __init__(self, aside: float, period: float) -> None:
        self._aside = aside
        self._period = period
        self._track: deque[complex] = deque(maxlen=_KEPT)
        self._jammed = 0.0  # s
        self._watch = ProgressWatch(_SPACING)  # of the way to the lay-by
        self._untried: list[tuple[complex, complex]] = []  # the rest of `_lay_bys`
        self._left = 0.0  # s until it goes on
        self.goal: complex | None = None
        self.course = 0.0  # rad, in which the robot wants to go; its owner sets it
        self.follows = False  # it has been in a jam, and the other robot is still close

    def update(self, here: complex, is_blocked: bool, nearest: HidingPlace | None, paths: PathGuide) -> None:
        if not self._track or abs(here - self._track[-1]) > _SPACING:
            self._track.append(here)
        if self.goal is not None:
            self._watch.elapse(self._period)
            self._watch.move((here.real, here.imag, 0.0))
            if abs(here - self.goal) < _SPACING or self._watch.idle > _STUCK_S:
                self.end_after_wait()
            self._left -= self._period
            self.goal = self.goal if self._left > 0.0 else None
            return
        self._jammed = self._jammed + self._period if is_blocked else 0.0
        gap = math.inf if nearest is None else nearest.gap
        self.follows = gap < FOLLOWING and (self.follows or is_blocked)
        if nearest is None or gap > _JAMMED:
            self._untried = []
            return
        patience = 1.0 if math.cos(nearest.direction - _WEST) > 0.0 else _SECOND_S
        if self._jammed > patience + _BESIDE_S * (math.cos(nearest.direction - self.course) < math.cos(_AHEAD)):
            self._untried = self._untried or self._lay_bys(here, nearest)
            self._try_lay_bys(paths)
        else:
            self._untried = []

    def end_after_wait(self) -> None:
        """End the manoeuvre after the wait in a lay-by, also if the robot does not get there."""
        self._left = min(self._left, _WAIT_S)

    def _lay_bys(self, here: complex, nearest: HidingPlace) -> list[tuple[complex, complex]]:
        """Return the track's points with the places beside them that lead away from a teammate, the best first."""
        found = []
        for later, point in pairwise(reversed(self._track)):
            right = -1j * self._aside * (later - point) / abs(later - point)
            found += [(point, point + right), (point, point - right)]
        return [each for each in found if math.cos(cmath.phase(each[1] - here) - nearest.direction) <= _TOWARDS]

    def _try_lay_bys(self, paths: PathGuide) -> None:
        tried, self._untried = self._untried[:_TRIED], self._untried[_TRIED:]
        self.goal = next((place for point, place in tried if _is_open(paths, point, place)), None)
        if self.goal is not None or not self._untried:
            self._untried = []
            self._left = _LONGEST_S
            self._watch.restart()
            self._jammed = 0.0


def _is_open(paths: PathGuide, point: complex, place: complex) -> bool:
    """Return whether a place is free, and visible from a point; m."""
    ends = np.array([(point.real, point.imag), (place.real, place.imag)])
    return math.dist(paths.nearest_free_point(ends[1]), ends[1]) < 0.1 and paths.sees(*ends)
