"""What became of the tasks of a real sortie, by the robots' statuses."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from swarm_consensus.evaluation.judge import Judge, Tell
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.shared_log.public import LogStatus
from swarm_consensus.systems.tasks.public import TaskOutcome, TaskStatus, at

_LISTED = 20  # failures, and failed actions, in the notes; the events have all
_REPLAY_S = 2.0  # after a robot has found the leader, in which it may still apply the entries of earlier sorties


class EndingJudge(Judge):
    """Reports each ending of a task, each failed action with the executor's reason, and each call for an operator."""

    def __init__(self, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._names = [robot.name for robot in robots]
        self._tell = tell
        self._latest: dict[int, TaskStatus] = {}  # by robot
        self._led: dict[int, float] = {}  # by robot: when it first knew a leader, s
        self._held: set[int] = set()  # numbers of tasks
        self._seen: set[int] = set()  # likewise, of all outcomes
        self._endings = Counter[str]()
        self._failures: list[str] = []
        self._errors: list[str] = []
        self._stranded: dict[str, str] = {}  # by robot

    def look(self, record: TickRecord) -> None:
        for robot, status in enumerate(record.status):
            report = None if status is None else status.report_of(TaskStatus)
            if status is None or report is None:
                continue
            if any(each.leader for each in status.reports_of(LogStatus)):
                self._led.setdefault(robot, record.time)
            if report is not self._latest.get(robot):
                self._follow_robot(robot, report, record.time)
                self._follow_board(report, record.time - self._led.get(robot, record.time) > _REPLAY_S, record.time)

    def _follow_robot(self, robot: int, report: TaskStatus, time: float) -> None:
        name, before = self._names[robot], self._latest.get(robot, TaskStatus("idle"))
        self._latest[robot] = report
        if report.task is not None:
            self._held.add(report.number)
        if report.action_error not in ("", before.action_error):
            self._tell(time, text := f"{name}: {report.action_error}")
            if len(self._errors) < _LISTED and text not in self._errors:
                self._errors.append(text)
        if report.alarm not in ("", before.alarm):
            self._tell(time, f"{name}: {report.alarm}")
        for carrier, text in zip(report.stranded_on, report.stranded, strict=False):
            if self._stranded.get(carrier) != text and carrier not in before.stranded_on:
                self._stranded[carrier] = text
                self._tell(time, text)

    def _follow_board(self, report: TaskStatus, is_current: bool, time: float) -> None:
        for outcome in report.outcomes:
            if outcome.number not in self._seen and (is_current or outcome.number in self._held):
                self._endings[outcome.ending] += 1
                self._tell(time, text := _told(outcome))
                is_failure = outcome.ending == "failed" or outcome.has_gaps
                if is_failure and len(self._failures) < _LISTED:
                    self._failures.append(text)
            self._seen.add(outcome.number)

    def metrics(self) -> dict[str, Any]:
        return {f"tasks_{ending}": self._endings[ending] for ending in ("done", "failed", "cancelled")}

    def notes(self) -> Iterator[str]:
        yield from self._failures
        yield from self._errors


def _told(outcome: TaskOutcome) -> str:
    ending = "has failed" if outcome.ending == "failed" else f"is {outcome.ending}"
    by = f" by {outcome.robot}" if outcome.ending == "done" and outcome.robot else ""
    why = f": {outcome.why}" if outcome.why else ""
    place = "" if outcome.place is None else f" {at(outcome.place)}"
    return f"task {outcome.name} {ending}{by}{why}{place}"
