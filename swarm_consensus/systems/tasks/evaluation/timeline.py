"""Which task each robot holds at each time, for the report's timeline and the replay. It reads only statuses."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, get_args

import msgspec
import numpy as np

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.board.kinds import kind_of
from swarm_consensus.systems.tasks.board.listing import row_of
from swarm_consensus.systems.tasks.deliveries.time_account import use_of
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.status import Activity, TaskStatus
from swarm_consensus.systems.tasks.model.task import TaskStop

_ACTIVITIES = get_args(Activity)
_NO_TASK = (0, 0, ())
_OFF = TaskStatus("idle")


class TimelineJudge(Judge):
    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._names = [robot.name for robot in robots]
        self._period = 1.0 / scenario.control.rate_hz
        self._tasks: dict[str, int] = {}  # the index of each name in the spans
        self._spans: list[list[float]] = []  # robot, task, activity, from and until
        self._open_spans: dict[int, tuple[tuple[int, int, str], list[float]]] = {}  # by robot, with what it shows
        self._held: dict[int, tuple[int, int, tuple[TaskStop, ...]]] = {}  # by robot: number, stops served, and stops
        self._loaded: set[int] = set()  # robots
        self._changes = Column(dtype=np.uint8)

    def look(self, record: TickRecord) -> None:
        for robot, status in enumerate(record.status):
            report = None if status is None else status.report_of(TaskStatus)
            if status is None or report is None:
                self._open_spans.pop(robot, None)
                if not record.alive[robot] and robot not in self._loaded:  # its lease on the task ends
                    self._follow_task(robot, _OFF, record.time)
                continue
            if report.is_loaded != (robot in self._loaded):
                self._loaded ^= {robot}
            self._follow_task(robot, report, record.time)
            is_held_up = report.activity == "travelling" and use_of(status, report)[0] == "waiting"
            self._extend_span(robot, report, "waiting" if is_held_up else report.activity, record.time)

    def _follow_task(self, robot: int, report: TaskStatus, time: float) -> None:
        task = report.task
        held = _NO_TASK if task is None else (report.number, kind_of(task).stage(report.progress), task.stops)
        if held == self._held.get(robot, _NO_TASK):
            return
        self._held[robot], part = held, Part(report.progress, report.end, self._names[robot])
        row = None if task is None else row_of(OpenTask(report.number, task, [part], 0))
        self._changes.extend(msgspec.json.encode({"time": round(time, 2), "robot": robot, "task": row}) + b"\n")

    def _extend_span(self, robot: int, report: TaskStatus, activity: Activity, time: float) -> None:
        task = -1 if report.task is None else self._tasks.setdefault(report.task.name, len(self._tasks))
        key, (last, span) = (robot, task, activity), self._open_spans.get(robot) or (None, [])
        if key != last:
            span = [robot, task, _ACTIVITIES.index(activity), time, time]
            self._open_spans[robot] = key, span
            self._spans.append(span)
        span[4] = time + self._period

    def series(self) -> dict[str, Any]:
        found = {
            "task_names": np.array(list(self._tasks), dtype=str),
            "task_spans": np.array(self._spans, dtype=float).reshape(-1, 5),
        }
        return found | ({"task_changes": self._changes} if len(self._changes) else {})
