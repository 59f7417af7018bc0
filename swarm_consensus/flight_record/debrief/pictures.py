"""Finds the pictures of a sortie's surveys in all flight records, since a survey may take several sorties or days."""

from __future__ import annotations

import heapq
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from operator import itemgetter

from swarm_consensus.flight_record.debrief.sorties import RecordedSortie, RecordSpan
from swarm_consensus.systems.tasks.public import Picture, StoredTask, TaskStatus

_Report = tuple[int, str, TaskStatus]  # with its tick and its robot


@dataclass(slots=True)
class _SurveyPictures:
    """One submission of a survey. A later one may have the same name, and in a new log also the same number."""

    task: StoredTask
    number: int
    is_shown: bool = False  # a robot has worked on it in the sortie
    has_ended: bool = False
    pictures: dict[tuple[str, Picture], None] = field(default_factory=dict)  # with their robots, in order


def pictures_of_surveys(sortie: RecordedSortie) -> Iterator[tuple[str, Picture]]:
    """Yield each picture, with its robot, of the surveys on which a robot has worked in a sortie."""
    surveys: list[_SurveyPictures] = []
    latest: dict[str, _SurveyPictures] = {}  # by the name of the task
    before: dict[str, TaskStatus] = {}  # by robot
    for tick, robot, report in _reports(sortie.history):
        task, earlier = report.task, before.get(robot)
        if task is not None and task.area is not None:
            survey, is_taken = latest.get(task.name), earlier is None or earlier.task != task
            if survey is None or (survey.task, survey.number) != (task, report.number) or _is_new(survey, is_taken):
                survey = latest[task.name] = _SurveyPictures(task, report.number)
                surveys.append(survey)
            survey.is_shown = survey.is_shown or sortie.first <= tick <= sortie.last
        for picture in report.pictures:
            if picture.task in latest and (earlier is None or picture not in earlier.pictures):
                latest[picture.task].pictures[robot, picture] = None
        for outcome in report.outcomes:
            if outcome.name in latest and latest[outcome.name].number == outcome.number:
                latest[outcome.name].has_ended = True
        before[robot] = report
    for survey in surveys:
        if survey.is_shown:
            yield from survey.pictures


def _is_new(survey: _SurveyPictures, is_taken: bool) -> bool:
    """A robot that is out of contact goes on with a survey that has ended, but none takes it again."""
    return survey.has_ended and is_taken


def _reports(records: Sequence[RecordSpan]) -> Iterator[_Report]:
    """Yield the reports of all robots in the order of their ticks, with one open record for each robot."""
    robots = dict.fromkeys(each.session.header.robot for each in records)
    return heapq.merge(*[_reports_of(robot, records) for robot in robots], key=itemgetter(0))


def _reports_of(robot: str, records: Sequence[RecordSpan]) -> Iterator[_Report]:
    sessions = {id(each.session): each.session for each in records if each.session.header.robot == robot}
    for session in sessions.values():
        for event in session.ticks():
            if event.status is not None and (report := event.status.report_of(TaskStatus)) is not None:
                yield event.input.tick, robot, report
