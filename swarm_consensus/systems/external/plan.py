"""The user's plan, and the robot's place on it."""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.arrays import Array

_STEP = 0.05  # m; poses that are closer together are dropped
_POSES = 2000  # that `rest` returns, about 100 m or more
_AHEAD = _STEP * np.arange(61)  # m, the places beyond the present one to which one update can advance
_ALIKE = 0.3  # m; of two parts of a new plan that are this equally near, the robot is on the earlier
_BIAS = 0.05  # m of distance per metre of plan, so that the earlier part wins where a plan doubles back
_END = 0.3  # m, from the end, at which a plan is finished


class UserPlan:
    """A path, (k, 2) m, with finite numbers and k > 0. The robot's place on it only advances, as in Nav2.

    An unfinished plan that is sent again keeps its place from the `previous` one.
    """

    def __init__(self, path: Array, previous: UserPlan | None = None) -> None:
        along = np.concatenate(([0.0], np.linalg.norm(np.diff(path, axis=0), axis=1).cumsum()))
        kept = np.diff(np.round(along / _STEP), prepend=-1.0) > 0.0
        kept[-1] = True
        self._axes: Array = path[kept].T.copy()  # (2, k) m
        self._along: Array = along[kept]  # m from the start
        self._place: float | None = None  # m from the start
        self._finished = False
        if previous is not None and not previous._finished and np.array_equal(previous._axes, self._axes):
            self._place = previous._place

    def rest(self, position: Array) -> Array:
        """Advance to the robot's `position`, (d,) m, and return the rest of the path, (k, 2) m.

        Its rows are the position, the place on the plan, at most `_POSES` further poses, and the end of the plan. The
        rest of a finished plan has no length.
        """
        here, end, length = position[:2], self._axes[:, -1], float(self._along[-1])
        places = np.minimum((self._first_place(here) if self._place is None else self._place) + _AHEAD, length)
        points = np.column_stack([np.interp(places, self._along, axis) for axis in self._axes])
        nearest = int(np.argmin(np.linalg.norm(points - here, axis=1) + _BIAS * _AHEAD))
        place = self._place = float(places[nearest])
        self._finished = self._finished or max(length - place, math.dist(here, end)) < _END
        if self._finished:
            return np.array((here, here))
        first = int(np.searchsorted(self._along, place, side="right"))
        return np.vstack((here, points[nearest], self._axes[:, first:-1][:, :_POSES].T, end))

    def _first_place(self, here: Array) -> float:
        """Return where a new plan passes the robot, m from its start."""
        if len(self._along) == 1:
            return 0.0
        steps, offsets = np.diff(self._axes), here[:, None] - self._axes[:, :-1]
        shares = np.clip((offsets * steps).sum(axis=0) / np.maximum((steps * steps).sum(axis=0), 1e-12), 0.0, 1.0)
        away = np.linalg.norm(offsets - shares * steps, axis=0)
        first = int(np.argmax(away <= away.min() + _ALIKE))
        return float(self._along[first] + shares[first] * (self._along[first + 1] - self._along[first]))
