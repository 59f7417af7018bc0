"""Judges tasks with stops: a holder's body must have been at each, for the stay and the action."""

from __future__ import annotations

import math
from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass, field

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.interface.judge import KindJudge
from swarm_consensus.systems.tasks.model.actions import ActionEffect
from swarm_consensus.systems.tasks.model.parts import TaskOutcome
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import LOAD, StoredTask, handling_of
from swarm_consensus.utilities.arrays import Array

WITHIN = 0.6  # m from a stop, besides the vehicle's own errors: the arrival tolerance, and a stop near a wall


@dataclass(slots=True)
class _DeliveryTruth:
    """What has really happened to a task."""

    task: StoredTask
    served: int = 0  # stops
    stayed: float = 0.0  # s at the next one
    token: int = 0  # the highest that a robot has held
    loaders: dict[int, int] = field(default_factory=dict)  # by stop: the robot that has loaded there


class DeliveryJudge(KindJudge):
    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._robots = robots
        self._period = 1.0 / scenario.control.rate_hz
        self._truths: dict[int, _DeliveryTruth] = {}  # of the open tasks, by number

    def watch(self, robot: int, task: StoredTask, report: TaskStatus, record: TickRecord) -> Mapping[int, str]:
        if report.number not in self._truths:
            self._truths[report.number] = _DeliveryTruth(task)
        truth, duplicates = self._truths[report.number], dict[int, str]()
        own = [each for each in record.observed(ActionEffect) if each.robot == robot]
        own = [each for each in own if each.request.number == report.number]
        truth.token = max(truth.token, report.token)
        if not any(each.request.abort for each in own) and report.activity != "acting":  # it may be redirected
            truth.task = task
        for request in [each.request for each in own]:
            first = truth.loaders.setdefault(request.stop, robot) if handling_of(request.action) == LOAD else robot
            if first != robot or (request.token < truth.token and not request.abort):
                what = f"{request.robot} has run {request.action!r} of {task.name}, which another robot has taken"
                duplicates.setdefault(request.stop, what)
        while truth.served < len(task.stops) and self._serves(robot, truth, record.truth.position[robot], own):
            truth.served += 1
            truth.stayed = 0.0
        return duplicates

    def watch_idle(self, robot: int, record: TickRecord) -> None:
        """After a restart, a robot may learn the result of its action before it has the log again."""
        for effect in record.observed(ActionEffect):
            request, truth = effect.request, self._truths.get(effect.request.number)
            if effect.robot != robot or truth is None or request.stop != truth.served:
                continue
            if handling_of(request.action) == LOAD:
                truth.loaders.setdefault(request.stop, robot)
            if self._serves(robot, truth, record.truth.position[robot], [effect]):
                truth.served += 1
                truth.stayed = 0.0

    def _serves(self, robot: int, truth: _DeliveryTruth, position: Array, effects: list[ActionEffect]) -> bool:
        """Count a tick at the next stop, and return whether the robot has now served it."""
        stop, placed = truth.task.stops[truth.served], self._robots[robot]
        model, place = placed.model, stop.place(float(placed.position[2]))
        dims = 2 if stop.z is None else model.dims
        if math.dist(position.tolist()[:dims], place.tolist()[:dims]) > WITHIN + model.offset + model.uncertainty:
            return False
        if truth.task.carries(truth.served) and robot not in truth.loaders.values():
            return False
        truth.stayed += self._period
        has_acted = not stop.action or any(each.request.stop == truth.served for each in effects)
        return has_acted and truth.stayed >= stop.stay_ms / 1000.0 - 1e-6

    def is_done(self, number: int, lost: Container[int]) -> bool:
        truth = self._truths[number]
        return truth.served == len(truth.task.stops)

    def end(self, outcome: TaskOutcome) -> None:
        del self._truths[outcome.number]
