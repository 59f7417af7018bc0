"""Evaluator for tasks: a task counts as done only if the log says so and the robots' bodies have done it."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

import numpy as np

from swarm_consensus.evaluation.judge import Expectation, Judge, Tell, at_most
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.evaluation.device import ActionEffect
from swarm_consensus.systems.tasks.model.parts import TaskOutcome
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import LOAD, StoredTask, handling_of
from swarm_consensus.systems.tasks.surveys.evaluation.coverage import SurveyCoverage
from swarm_consensus.systems.tasks.surveys.evaluation.overlap import OverlapGrid
from swarm_consensus.systems.tasks.surveys.evaluation.simulated_cameras import TruePicture

WITHIN = 0.6  # m from a stop, besides the vehicle's own errors: the arrival tolerance, and a stop near a wall
COVERED = 0.85  # least covered share of a survey that counts as done; ``expect.covered_share`` asks for more
PICTURES = 8  # surveys whose coverage is in the series
_LISTED = 5  # failed tasks in the notes


@dataclass(slots=True)
class _Truth:
    """What has really happened to a task."""

    task: StoredTask
    coverage: SurveyCoverage | None
    served: int = 0  # stops
    stayed: float = 0.0  # s at the next one
    token: int = 0  # the highest that a robot has held
    pictures: list[tuple[int, float, float, float]] = field(default_factory=list)  # robot, x, y and heading
    loaders: dict[int, int] = field(default_factory=dict)  # by stop: the robot that has loaded there


class TasksJudge(Judge):
    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._scenario, self._robots, self._tell = scenario, robots, tell
        self._period, self._time = 1.0 / scenario.control.rate_hz, 0.0
        self._truths: dict[int, _Truth] = {}  # of the open tasks that a robot has held, by number
        self._outcomes: dict[int, TaskOutcome] = {}
        self._filed = {spec.name: 0 for spec in scenario.tasks}  # how often each is done
        self._done, self._makespan = 0, 0.0
        self._duplicates: dict[tuple[int, int], str] = {}  # by task number and stop
        self._untrue: list[str] = []  # tasks that the log has as done, although they are not
        self._surveys: list[tuple[StoredTask, SurveyCoverage]] = []
        self._latest: dict[int, TaskStatus] = {}  # by robot
        self._running: set[int] = set()
        self._lost: set[int] = set()  # drones that were switched off in the air
        self._photographed: list[float] = []  # share of each done survey that has the requested overlap

    def look(self, record: TickRecord) -> None:
        self._time = record.time
        for robot, status in enumerate(record.status):
            report = None if status is None else status.report_of(TaskStatus)
            if report is None:
                if robot in self._running and self._robots[robot].model.dims == 3 and robot not in record.may_land:
                    self._lost.add(robot)
                self._running.discard(robot)
                continue
            self._running.add(robot)
            self._lost.discard(robot)
            if report.task is not None and report.number not in self._outcomes:
                self._watch(robot, report.task, report, record)
            if robot not in self._latest or report.outcomes != self._latest[robot].outcomes:
                for outcome in report.outcomes:
                    self._conclude(outcome)
            self._latest[robot] = report

    def _watch(self, robot: int, task: StoredTask, report: TaskStatus, record: TickRecord) -> None:
        truth, position = self._truths.get(report.number), record.truth.position[robot]
        if truth is None:
            coverage = None if task.area is None else SurveyCoverage(task.area, self._scenario)
            truth = self._truths[report.number] = _Truth(task, coverage)
            self._surveys += [] if truth.coverage is None else [(task, truth.coverage)]
        if truth.coverage is not None:
            truth.coverage.add(robot, position, report.activity == "surveying")
            if any(each.robot == robot for each in record.observed(TruePicture)):
                truth.pictures.append((robot, *position[:2].tolist(), heading_of(record.truth.orientation[robot])))
            return
        own = [each for each in record.observed(ActionEffect) if each.robot == robot]
        own = [each for each in own if each.request.number == report.number]
        truth.token = max(truth.token, report.token)
        if not any(each.request.abort for each in own) and report.activity != "acting":  # it may be redirected
            truth.task = task
        for request in [each.request for each in own]:
            first = truth.loaders.setdefault(request.stop, robot) if handling_of(request.action) == LOAD else robot
            if first != robot or (request.token < truth.token and not request.abort):
                what = f"{request.robot} has run {request.action!r} of {task.name}, which another robot has taken"
                self._duplicates.setdefault((report.number, request.stop), f"{what}, at {self._time:.2f} s")
        while truth.served < len(task.stops) and self._serves(robot, truth, position, own):
            truth.served, truth.stayed = truth.served + 1, 0.0

    def _serves(self, robot: int, truth: _Truth, position: Any, effects: list[ActionEffect]) -> bool:
        """Count a tick at the next stop, and return whether the robot has now served it."""
        stop, placed = truth.task.stops[truth.served], self._robots[robot]
        model, place = placed.model, stop.place(float(placed.position[2]))
        dims = 2 if stop.z is None else model.dims
        if math.dist(position[:dims], place[:dims]) > WITHIN + model.offset + model.uncertainty:
            return False
        if truth.task.carries(truth.served) and robot not in truth.loaders.values():
            return False
        truth.stayed += self._period
        has_acted = not stop.action or any(each.request.stop == truth.served for each in effects)
        return has_acted and truth.stayed >= stop.stay_ms / 1000.0 - 1e-6

    def _conclude(self, outcome: TaskOutcome) -> None:
        if outcome.number in self._outcomes:
            if self._outcomes[outcome.number] != outcome:
                self._duplicates.setdefault((outcome.number, -1), f"robots disagree on the outcome of {outcome.name}")
            return
        self._outcomes[outcome.number], truth = outcome, self._truths.pop(outcome.number, None)
        if outcome.ending != "done":
            self._tell(self._time, f"task {outcome.name} is {outcome.ending}{': ' * bool(outcome.why)}{outcome.why}")
            return
        if outcome.place is not None:
            x, y = outcome.place
            self._tell(self._time, f"{outcome.robot} has made the find of {outcome.name} at [{x / 100:g}, {y / 100:g}]")
        elif truth is None or not self._is_done(truth):
            self._untrue.append(outcome.name)
            return
        if self._filed.get(outcome.name):
            self._duplicates[outcome.number, -1] = f"{outcome.name} of the world file is done a second time"
        elif outcome.name in self._filed:
            self._filed[outcome.name] = 1
        self._done, self._makespan = self._done + 1, self._time

    def _is_done(self, truth: _Truth) -> bool:
        """A survey with triggers needs its pictures, and those on a drone that is switched off in the air are lost."""
        area = truth.task.area
        if area is None or truth.coverage is None:
            return truth.served == len(truth.task.stops)
        if not area.trigger_cm:
            return truth.coverage.covered_share >= COVERED
        grid = OverlapGrid(area, self._scenario)
        grid.replace([(x, y, heading) for robot, x, y, heading in truth.pictures if robot not in self._lost])
        self._photographed.append(grid.share)
        return grid.share >= COVERED

    def _coverages(self) -> list[tuple[StoredTask, SurveyCoverage]]:
        """Return those of the surveys and of the searches without a find, which alone must be complete."""
        found = {each.name for each in self._outcomes.values() if each.ending == "cancelled" or each.place is not None}
        return [(task, coverage) for task, coverage in self._surveys if task.name not in found]

    def findings(self) -> Iterator[Expectation]:
        expect, done = self._scenario.expect, self._done
        yield from at_most("task_duplicates", 0, len(self._duplicates), next(iter(self._duplicates.values()), ""))
        yield from at_most("tasks_falsely_done", 0, len(self._untrue), ", ".join(self._untrue[:_LISTED]))
        missing = [name for name, count in self._filed.items() if not count]
        detail = f"not done: {', '.join(missing[:_LISTED])}" if missing else ""
        if expect.tasks_done is not None:
            yield Expectation(
                "tasks_done", f"at least {expect.tasks_done}", str(done), done >= expect.tasks_done, detail
            )
        if expect.makespan_s is not None:
            is_over = done > 0 and not missing and not self._truths
            value, held = f"{self._makespan:.1f} s" if is_over else "never", self._makespan <= expect.makespan_s
            yield Expectation("makespan_s", f"at most {expect.makespan_s:g} s", value, is_over and held, detail)
        if expect.covered_share is not None:
            share, name = min([(each.covered_share, task.name) for task, each in self._coverages()], default=(0.0, ""))
            bound = f"at least {expect.covered_share:.1%}"
            yield Expectation("covered_share", bound, f"{share:.1%}", share >= expect.covered_share, name)

    def _newest(self) -> TaskStatus:
        """Return the report of a running robot that has seen most tasks end."""
        running = [self._latest[robot] for robot in self._latest if robot in self._running]
        return max(running, key=lambda each: each.done + each.failed + each.cancelled, default=TaskStatus("idle"))

    def metrics(self) -> dict[str, Any]:
        board, coverages = self._newest(), [each for _, each in self._coverages()]
        found: dict[str, Any] = {"tasks_done": self._done, "makespan_s": round(self._makespan, 3)}
        found |= {"tasks_open": board.open, "tasks_failed": board.failed, "task_duplicates": len(self._duplicates)}
        if coverages:
            found["covered_share"] = min(each.covered_share for each in coverages)
            found["repeated_share"] = max(each.repeated_share for each in coverages)
            found["survey_altitude_error_m"] = max(each.altitude_error for each in coverages)
        if self._photographed:
            found["photographed_share"] = min(self._photographed)
        return found

    def notes(self) -> Iterator[str]:
        failed = [each for each in self._outcomes.values() if each.ending == "failed"]
        yield from [f"task {each.name} has failed: {each.why}" for each in failed[:_LISTED]]
        yield from [f"task {each.name} is done, but {each.why}" for each in self._outcomes.values() if each.has_gaps]
        yield from self._newest().stranded

    def series(self) -> dict[str, Any]:
        finds = [each.place for each in self._outcomes.values() if each.ending == "done" and each.place is not None]
        found: dict[str, Any] = {"task_finds": np.array(finds, dtype=float).reshape(-1, 2) / 100.0}
        for index, (task, coverage) in enumerate(self._surveys[:PICTURES]):
            counts, bounds = coverage.picture()
            key = f"coverage_{index}"
            found |= {key: counts, f"{key}_bounds": np.array(bounds), f"{key}_name": np.array(task.name)}
        return found
