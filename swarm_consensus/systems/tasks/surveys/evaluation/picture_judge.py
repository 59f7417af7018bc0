"""Collects the pictures that robots report in their statuses, in a simulation, in flight records or on the console."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import numpy as np

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.judge import Judge, Sheet
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.model.status import Picture, TaskStatus
from swarm_consensus.systems.tasks.model.texts import printable
from swarm_consensus.systems.tasks.surveys.evaluation.overlap import OverlapGrid

LATEST = 8  # surveys whose overlap is shown
_IN_THE_AIR = (LifeState.IN_SWARM, LifeState.RETURNING, LifeState.PILOT, LifeState.FAILSAFE)


@dataclass(slots=True)
class _Survey:
    grid: OverlapGrid
    taken: list[tuple[int, Picture]] = field(default_factory=list)  # each with its robot
    without: frozenset[int] = frozenset()  # the robots whose pictures `grid` lacks


class PictureJudge(Judge):
    """The overlap leaves out the pictures of each drone whose statuses end in the air. `flies` is by robot index."""

    def __init__(self, scenario: Scenario, flies: Sequence[bool]) -> None:
        self._scenario = scenario
        self._flies = flies
        self._surveys: dict[str, _Survey] = {}
        self._tasks: dict[str, int] = {}  # the index of each name in the rows
        self._rows = Column(8)  # task, robot, and the numbers of a `Picture`
        self._latest: dict[int, tuple[Picture, ...]] = {}  # by robot, those of its last status
        self._in_the_air: set[int] = set()  # by their last status
        self._lost: frozenset[int] = frozenset()

    def look(self, record: TickRecord) -> None:
        self.sample(record.status)

    def sample(self, statuses: Sequence[Status | None]) -> None:
        """Take the latest status of each robot; None for one that is silent."""
        for robot, status in enumerate(statuses):
            report = None if status is None else status.report_of(TaskStatus)
            if status is None or report is None:
                continue
            self._note_survey(report)
            if self._surveys:
                is_up = robot < len(self._flies) and self._flies[robot] and status.state in _IN_THE_AIR
                (self._in_the_air.add if is_up else self._in_the_air.discard)(robot)
            if report.pictures != (before := self._latest.get(robot, ())):
                self._latest[robot] = report.pictures
                for picture in [each for each in report.pictures if each not in before]:
                    self._add(robot, picture)
        self._lost = frozenset([robot for robot in self._in_the_air if statuses[robot] is None])

    def complete(self, pictures: Iterable[tuple[int, Picture]]) -> None:
        """Add the pictures of its surveys that it lacks, each with its robot. Without a survey, it reads none."""
        known = {(robot, each.time_s) for survey in self._surveys.values() for robot, each in survey.taken}
        for robot, picture in pictures if self._surveys else ():
            if picture.task in self._surveys and (robot, picture.time_s) not in known:
                self._add(robot, picture)

    def _note_survey(self, report: TaskStatus) -> None:
        task = report.task
        if task is not None and task.area is not None and task.area.trigger_cm and task.name not in self._tasks:
            self._tasks[task.name] = len(self._tasks)
            self._surveys[task.name] = _Survey(OverlapGrid(task.area, self._scenario))
            if len(self._surveys) > LATEST:
                del self._surveys[next(iter(self._surveys))]

    def _add(self, robot: int, picture: Picture) -> None:
        task = self._tasks.setdefault(picture.task, len(self._tasks))
        self._rows.append(
            (task, robot, picture.number, picture.time_s, picture.x, picture.y, picture.z, picture.heading)
        )
        if (survey := self._surveys.get(picture.task)) is not None:
            survey.taken.append((robot, picture))
            if robot not in survey.without:
                survey.grid.add(picture.x, picture.y, picture.heading)

    def _current(self) -> Iterator[tuple[str, _Survey]]:
        for name, survey in self._surveys.items():
            if survey.without != self._lost:
                survey.without = self._lost
                survey.grid.replace(
                    [(each.x, each.y, each.heading) for robot, each in survey.taken if robot not in self._lost]
                )
            yield name, survey

    def metrics(self) -> dict[str, Any]:
        surveys = [
            {
                "name": name,
                "pictures": sum([robot not in survey.without for robot, *_ in survey.taken]),
                "lost": sum([robot in survey.without for robot, *_ in survey.taken]),
                "overlap_share": round(survey.grid.share, 4),
                "median_pictures": survey.grid.median,
            }
            for name, survey in self._current()
        ]
        return {"pictures": len(self._rows), "surveys": surveys} if surveys else {}

    def series(self) -> dict[str, Any]:
        if not self._tasks:
            return {}
        found = {"picture_rows": self._rows, "picture_tasks": np.array(list(self._tasks), dtype=str)}
        for index, (name, survey) in enumerate(self._current()):
            key = f"overlap_{index}"
            found |= {
                key: survey.grid.image(),
                f"{key}_bounds": np.array(survey.grid.bounds),
                f"{key}_name": np.array(name),
            }
        return found


def picture_sheets(metrics: Mapping[str, Any]) -> Iterator[Sheet]:
    rows = [
        (
            printable(each["name"]),
            str(each["pictures"]),
            str(each["lost"]),
            f"{each['overlap_share']:.1%}",
            str(each["median_pictures"]),
        )
        for each in metrics.get("surveys", ())
    ]
    if rows:
        columns = ("survey", "pictures", "on lost drones", "area with the requested overlap", "pictures of a point")
        yield Sheet("Pictures", columns, tuple(rows))
