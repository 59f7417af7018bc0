"""Evaluator for tasks: a task counts as done only if the log says so and the robots' bodies have done it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np

from swarm_consensus.evaluation.judge import Expectation, Judge, Tell, at_most
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.board.kinds import KINDS_OF_TASK, kind_of
from swarm_consensus.systems.tasks.interface.judge import KindJudge
from swarm_consensus.systems.tasks.model.parts import TaskOutcome
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import StoredTask

_LISTED = 5  # failed tasks in the notes


class TasksJudge(Judge):
    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._scenario = scenario
        self._robots = robots
        self._tell = tell
        self._period = 1.0 / scenario.control.rate_hz
        self._time = 0.0
        self._judges = {kind: kind.judge(scenario, robots) for kind in KINDS_OF_TASK}
        self._watched: dict[int, KindJudge] = {}  # of the open tasks that a robot has held, by number
        self._outcomes: dict[int, TaskOutcome] = {}
        self._filed = {spec.name: 0 for spec in scenario.tasks}  # how often each is done
        self._done = 0
        self._makespan = 0.0
        self._duplicates: dict[tuple[int, int], str] = {}  # by task number and stop
        self._untrue: list[str] = []  # tasks that the log has as done, although they are not
        self._latest: dict[int, TaskStatus] = {}  # by robot
        self._running: set[int] = set()
        self._lost: set[int] = set()  # drones that were switched off in the air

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
            elif record.observations:
                for judge in self._judges.values():
                    judge.watch_idle(robot, record)
            if robot not in self._latest or report.outcomes != self._latest[robot].outcomes:
                for outcome in report.outcomes:
                    self._conclude(outcome)
            self._latest[robot] = report

    def _watch(self, robot: int, task: StoredTask, report: TaskStatus, record: TickRecord) -> None:
        if report.number not in self._watched:
            self._watched[report.number] = self._judges[kind_of(task)]
        for progress, what in self._watched[report.number].watch(robot, task, report, record).items():
            self._duplicates.setdefault((report.number, progress), f"{what}, at {self._time:.2f} s")

    def _conclude(self, outcome: TaskOutcome) -> None:
        if outcome.number in self._outcomes:
            if self._outcomes[outcome.number] != outcome:
                self._duplicates.setdefault((outcome.number, -1), f"robots disagree on the outcome of {outcome.name}")
            return
        self._outcomes[outcome.number] = outcome
        judge = self._watched.pop(outcome.number, None)
        self._count(outcome, judge)
        if judge is not None:
            judge.end(outcome)

    def _count(self, outcome: TaskOutcome, judge: KindJudge | None) -> None:
        """Count a task as done if the ground truth agrees. `judge` is None if no robot has held it."""
        if outcome.ending != "done":
            why = f": {outcome.why}" if outcome.why else ""
            self._tell(self._time, f"task {outcome.name} is {outcome.ending}{why}")
            return
        if outcome.place is not None:
            x, y = outcome.place
            self._tell(self._time, f"{outcome.robot} has made the find of {outcome.name} at [{x / 100:g}, {y / 100:g}]")
        elif judge is None or not judge.is_done(outcome.number, self._lost):
            self._untrue.append(outcome.name)
            return
        if self._filed.get(outcome.name):
            self._duplicates[outcome.number, -1] = f"{outcome.name} of the world file is done a second time"
        elif outcome.name in self._filed:
            self._filed[outcome.name] = 1
        self._done = self._done + 1
        self._makespan = self._time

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
            is_over = done > 0 and not missing and not self._watched
            value, held = f"{self._makespan:.1f} s" if is_over else "never", self._makespan <= expect.makespan_s
            yield Expectation("makespan_s", f"at most {expect.makespan_s:g} s", value, is_over and held, detail)
        for judge in self._judges.values():
            yield from judge.findings()

    def _newest(self) -> TaskStatus:
        """Return the report of a running robot that has seen most tasks end."""
        running = [self._latest[robot] for robot in self._latest if robot in self._running]
        return max(running, key=lambda each: each.done + each.failed + each.cancelled, default=TaskStatus("idle"))

    def metrics(self) -> dict[str, Any]:
        board = self._newest()
        found: dict[str, Any] = {"tasks_done": self._done, "makespan_s": round(self._makespan, 3)}
        found |= {"tasks_open": board.open, "tasks_failed": board.failed, "task_duplicates": len(self._duplicates)}
        for judge in self._judges.values():
            found |= judge.metrics()
        return found

    def notes(self) -> Iterator[str]:
        failed = [each for each in self._outcomes.values() if each.ending == "failed"]
        yield from [f"task {each.name} has failed: {each.why}" for each in failed[:_LISTED]]
        yield from [f"task {each.name} is done, but {each.why}" for each in self._outcomes.values() if each.has_gaps]
        yield from self._newest().stranded

    def series(self) -> dict[str, Any]:
        finds = [each.place for each in self._outcomes.values() if each.ending == "done" and each.place is not None]
        found: dict[str, Any] = {"task_finds": np.array(finds, dtype=float).reshape(-1, 2) / 100.0}
        for judge in self._judges.values():
            found |= judge.series()
        return found
