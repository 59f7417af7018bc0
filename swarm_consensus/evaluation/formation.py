"""Formation error on the ground truth, independent of the robots' own slot assignment."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from copy import copy

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.running import TIME_TOLERANCE, WorstValue
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import slots_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import is_worker, led_by, shapes_of
from swarm_consensus.utilities.arrays import Array, length

_ROUNDS = 20  # the fit converges in two or three
_TRIED = 4  # candidate slots for the first robot: those that put the other robots nearest to slots


class FormationJudge:
    """Measures the robots' distance from their slots, relative to the leader or else to the best-fitting centre.

    Altitude counts only for robots that fly. With a ground leader it is relative to each robot's start altitude.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        mission = scenario.mission
        self._shapes = [slots_of(slots) for _, slots in shapes_of(mission)]
        self._changes = [shape.at_s for shape in mission.shapes]
        self._slots = self._shapes[0]
        self._flies = np.array([robot.model.dims == 3 for robot in robots], dtype=bool)
        self._start = np.array([robot.position for robot in robots]).reshape(-1, 3)
        names, leader = [robot.name for robot in robots], led_by(mission)
        self._leader = None if leader is None else names.index(leader)
        self._workers = np.flatnonzero([is_worker(mission, name) for name in names])

    def error(self, position: Array, alive: NDArray[np.bool_], time: float = 0.0) -> float:
        """Return the largest distance of a live robot from its slot, m; 0.0 if no robot is alive.

        The assignment and the centre c minimise ``sum |x_i - c - s_i|^2`` and are updated alternately until neither
        changes. If all robots are alive and in one plane, the assignment does not depend on c, so the minimum is
        global. With empty slots it does, and the search also starts with the first robot in each of the likeliest
        slots.

        `position` has shape (n, 3), m, and `alive` shape (n,). `time`, s, selects the current shape.
        """
        self._slots = self._shapes[bisect_right(self._changes, time + TIME_TOLERANCE)]
        if self._leader is not None:
            alive = alive.copy()
            leads, alive[self._leader] = alive[self._leader], False
            if leads:
                return self._error_about(position, alive, self._leader)
        judged = np.ones((int(alive.sum()), 3))  # mask of the coordinates that count
        judged[:, 2] = self._flies[alive]
        if not len(judged):
            return 0.0
        place = position[alive]
        weight = np.maximum(judged.sum(axis=0), 1.0)
        starts = [(place * judged).sum(axis=0) / weight - self._slots.mean(axis=0)]
        if len(place) < len(self._slots):
            from scipy.spatial import cKDTree  # noqa: PLC0415 - it takes long to load, and few runs need it

            centres = place[0] - self._slots
            gap = np.asarray(cKDTree(self._slots[:, :2]).query((place - centres[:, None])[..., :2])[0])
            starts += list(centres[(gap**2).sum(axis=1).argsort()[:_TRIED]])
        away = [self._away(place, judged, weight, centre) for centre in starts]
        return float(length(min(away, key=lambda each: float((each**2).sum()))).max())

    def errors_in_order(self, position: Array, alive: NDArray[np.bool_], times: Sequence[float]) -> Array:
        """Return `error` at several times, shape (t,), if the i-th robot has slot i and the centre is free.

        `position` has shape (t, n, 3), m. The base and the relays are skipped, and robots beyond the slots have none.
        """
        errors = np.zeros(len(times))
        shapes = np.searchsorted(self._changes, np.add(times, TIME_TOLERANCE), side="right")
        for shape in np.unique(shapes).tolist():
            robots = self._workers[: len(self._shapes[shape])]
            slots = self._shapes[shape][: len(robots)][alive[robots]]
            robots = robots[alive[robots]]
            judged = np.ones((len(robots), 3))
            judged[:, 2] = self._flies[robots]
            offset = (position[shapes == shape][:, robots] - slots) * judged
            centre = offset.sum(axis=1, keepdims=True) / np.maximum(judged.sum(axis=0), 1.0)
            errors[shapes == shape] = length((offset - centre) * judged).max(axis=1, initial=0.0)
        return errors

    def _error_about(self, position: Array, alive: NDArray[np.bool_], leader: int) -> float:
        """Return the error relative to a leader, whose position fixes the slots."""
        if not alive.any():
            return 0.0
        centre = np.repeat(position[leader][None], int(alive.sum()), axis=0)
        if not self._flies[leader]:
            centre[:, 2] = self._start[alive, 2]
        judged = np.ones_like(centre)
        judged[:, 2] = self._flies[alive]
        offset = (position[alive] - centre)[:, None] - self._slots[None]
        squared = np.einsum("ijd,ijd,id->ij", offset, offset, judged)
        return float(np.sqrt(squared[_assignment(squared)].max()))

    def _away(self, place: Array, judged: Array, weight: Array, centre: Array) -> Array:
        """Return each robot's offset from its slot, (k, 3) m, for the fit that starts at `centre`."""
        chosen = self._slots[: len(judged)]
        for _ in range(_ROUNDS):
            offset = (place - centre)[:, None] - self._slots[None]
            assigned, slot = _assignment(np.einsum("ijd,ijd,id->ij", offset, offset, judged))
            before, chosen = chosen, place - centre  # a robot without a slot has no error
            chosen[assigned] = self._slots[slot]
            centre = ((place - chosen) * judged).sum(axis=0) / weight
            if np.array_equal(before, chosen):
                break
        return np.asarray((place - centre - chosen) * judged)


class FormationRecord:
    """The worst formation error at the `judged_times` so far."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self._worst = WorstValue()
        self._latest: list[tuple[float, float]] = []  # time and error; only the next time tells whether it is judged

    def add(self, times: Sequence[float], errors: Sequence[float]) -> None:
        """Take the errors, m, of further ticks."""
        rows = [*self._latest, *zip(times, errors, strict=True)]
        self._count(self._worst, rows, len(rows) - 1)
        self._latest = rows[-1:]

    def worst(self, time: float, error: float) -> WorstValue:
        """Return the worst error and its time, if the run ends at `time` with `error`."""
        rows, worst = [*self._latest, (time, error)], copy(self._worst)
        self._count(worst, rows, len(rows))
        return worst

    def _count(self, worst: WorstValue, rows: Sequence[tuple[float, float]], count: int) -> None:
        for row in np.flatnonzero(judged_times(self._scenario, np.array(rows)[:, 0])[:count]).tolist():
            worst.add(rows[row][1], rows[row][0])


def assigns_slots(scenario: Scenario) -> bool:
    """Return whether the robots choose their slots. Under a user's law, each has the slot at its place in the file."""
    return scenario.mission.behaviour == "formation" or bool(scenario.expect.any_slots)


def judged_times(scenario: Scenario, times: Array) -> NDArray[np.bool_]:
    """Return a mask of the times, (t,) s, at which the formation is evaluated.

    Each shape is evaluated from `expect.by_s` after it is due, and at its last tick.
    """
    begins = np.array([0.0, *[shape.at_s for shape in scenario.mission.shapes]])
    shape = np.searchsorted(begins, times + TIME_TOLERANCE, side="right") - 1
    by = np.inf if scenario.expect.by_s is None else scenario.expect.by_s
    return np.asarray((times >= begins[shape] + by - TIME_TOLERANCE) | np.append(np.diff(shape) > 0, True))


def _assignment(cost: Array) -> tuple[NDArray[np.intp], NDArray[np.intp]]:
    """Return the rows and columns of the minimum-cost assignment."""
    from scipy.optimize import linear_sum_assignment  # noqa: PLC0415 - it takes long to load, and few runs need it

    rows, columns = linear_sum_assignment(cost)
    return rows, columns
