"""Ground-truth check that robots stay inside ordered geofences and do not move while disarmed."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.evaluation.judge import Expectation
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

STILL = 0.1  # m; a robot farther than this from its final position counts as moving
GRAIN = 0.01  # m, to which the positions of a disarmed robot are rounded
DELAY_S = 2.0  # s by which the evaluation lags: over DDS, an order is observed up to 0.5 s after robots obey it


@dataclass(frozen=True, slots=True)
class Restraint:
    """An allowed `fence`, `arm` or `disarm`. It applies from its commit until the next of its kind is issued."""

    index: int
    action: str
    robots: Sequence[int]
    issued: float  # s
    committed: float  # s
    corners: Sequence[Sequence[float]] = ()  # m
    altitude: tuple[float, float] | None = None  # m


class _Trail:
    """Finds when a robot was last away from its final position, in bounded memory."""

    def __init__(self) -> None:
        self._times: dict[tuple[int, ...], float] = {}  # s, of the last visit to each cell near the robot
        self._cell: tuple[int, ...] = ()
        self._left = -math.inf  # s, of the last visit to a cell that was dropped

    def add(self, time: float, position: Array) -> None:
        self._cell = tuple([round(number / GRAIN) for number in position.tolist()])
        if self._cell not in self._times:
            # no final position is within STILL of both this cell and a dropped one
            for cell in self._beyond(2.0 * STILL):
                self._left = max(self._left, self._times.pop(cell))
        self._times[self._cell] = time

    def _beyond(self, distance: float) -> list[tuple[int, ...]]:
        return [cell for cell in self._times if GRAIN * math.dist(cell, self._cell) > distance]

    @property
    def moved(self) -> float:
        return max([self._left, *[self._times[cell] for cell in self._beyond(STILL)]])


class _Violations:
    """The longest time from the commit of a `fence` or a `disarm` to a violation of it."""

    def __init__(self, robots: Sequence[PlacedRobot]) -> None:
        self._names = [robot.name for robot in robots]
        self._radius = np.array([robot.model.radius for robot in robots])
        self._flies = np.array([robot.model.dims == 3 for robot in robots])
        self.pending: list[Restraint] = []  # not issued yet at the time that was evaluated last
        self.worst: dict[str, tuple[float, str]] = {}  # by action: that time, s, and where it occurred
        self._fence: Restraint | None = None
        self._arming: dict[int, tuple[Restraint, _Trail]] = {}  # by robot

    def look(self, time: float, position: Array, alive: NDArray[np.bool_]) -> None:
        for order in [each for each in self.pending if each.issued <= time]:
            self.pending.remove(order)
            self._begin(order)
        if self._fence is not None and time >= self._fence.committed:
            for robot in np.flatnonzero(self._outside(self._fence, position) & alive).tolist():
                self._note(self._fence, robot, time)
        for robot, (order, trail) in self._arming.items():
            if order.action == "disarm" and time >= order.committed and alive[robot]:  # a later fall is ignored
                trail.add(time, position[robot])

    def _begin(self, order: Restraint) -> None:
        self.worst.setdefault(order.action, (0.0, ""))
        if order.action == "fence":
            self._fence = order if self._fence is None or order.index > self._fence.index else self._fence
            return
        for robot in order.robots:
            if robot not in self._arming or order.index > self._arming[robot][0].index:
                self.finish([robot])
                self._arming[robot] = order, _Trail()

    def finish(self, robots: Sequence[int]) -> None:
        """Take the present positions of disarmed robots as final."""
        for robot in robots:
            if robot in self._arming:
                order, trail = self._arming[robot]
                self._note(order, robot, trail.moved)

    def _note(self, order: Restraint, robot: int, time: float) -> None:
        if time - order.committed > self.worst[order.action][0]:
            where = f"{self._names[robot]} after the {order.action} committed at {order.committed:.2f} s"
            self.worst[order.action] = time - order.committed, where

    def _outside(self, fence: Restraint, position: Array) -> NDArray[np.bool_]:
        """Return a mask, (n,), of the robots whose bodies are outside a geofence or its altitude band."""
        polygon, points = shapely.polygons(fence.corners), shapely.points(position[:, :2])
        out = ~shapely.contains(polygon, points) | (shapely.distance(polygon.exterior, points) < self._radius)
        if fence.altitude is not None:
            out |= self._flies & ((position[:, 2] < fence.altitude[0]) | (position[:, 2] > fence.altitude[1]))
        return np.asarray(out)


class RestraintJudge:
    """Evaluates `fenced_within_s` and `disarmed_within_s`. It does nothing if the scenario expects neither."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        expect, self._count = scenario.expect, len(robots)
        bounds = [
            ("fenced_within_s", "fence", expect.fenced_within_s),
            ("disarmed_within_s", "disarm", expect.disarmed_within_s),
        ]
        self._bounds = [(name, action, most) for name, action, most in bounds if most is not None]
        self._violations = _Violations(robots)
        self._recent: deque[tuple[float, Array, NDArray[np.bool_]]] = deque()  # the ticks of the last DELAY_S

    def order(self, order: Restraint) -> None:
        """Take note of an allowed order, which may be known already. Orders of other kinds are ignored."""
        if self._bounds and order.action in ("fence", "arm", "disarm"):
            self._violations.pending.append(order)

    def look(self, record: TickRecord) -> None:
        """Process one tick."""
        if self._bounds:
            self._recent.append((record.time, record.truth.position.copy(), record.alive))
            while self._recent[0][0] < record.time - DELAY_S:
                self._violations.look(*self._recent.popleft())

    def findings(self, denied: Mapping[str, str]) -> Iterator[Expectation]:
        """Evaluate the scenario's expectations. `denied` maps an order's name to the reason for its denial."""
        violations = deepcopy(self._violations)  # the run may go on
        for tick in self._recent:
            violations.look(*tick)
        violations.finish(range(self._count))
        for name, action, most in self._bounds:
            bound = f"at most {most:g} s after each {action}, and from then on"
            if action in violations.worst:
                late, where = violations.worst[action]
                yield Expectation(name, bound, f"{late:.2f} s", late <= most, where)
            else:
                yield Expectation(name, bound, f"no {action} was allowed", False, denied.get(action, ""))
