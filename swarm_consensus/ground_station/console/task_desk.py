"""The console's side of tasks: the queue for the page, the alarms, and the orders that concern a task."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future
from typing import Any

import msgspec

from swarm_consensus.errors import UNREADABLE, InputError
from swarm_consensus.ground_station.client.concerns import Concern
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.console.history import ShiftHistory
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.operators.public import Order
from swarm_consensus.systems.tasks.public import (
    OpenTask,
    Part,
    TaskBoard,
    TaskOutcome,
    TaskStatus,
    at,
    cancellation,
    prioritisation,
    read_submission,
    redirection,
    rows,
    submission,
)

PAUSE_S = 1.0  # the least between two readings of the board
_PARTIAL = "No robot has sent the whole queue; these tasks are from their statuses."


class TaskDesk:
    """The tasks of a swarm. `board` is the copy that a robot has sent last; None if no robot answers.

    Callers pass the time, s, which is `now` at the start.
    """

    def __init__(self, scenario: Scenario, client: SwarmClient, now: float) -> None:
        self.board: TaskBoard | None = None
        self.history = ShiftHistory(scenario, client, now)
        self._client = client
        self._rate = scenario.control.rate_hz
        self._is_signed = bool(scenario.operators)
        self._is_watched = False  # a page has shown the queue since the last reading began
        self._reading: Future[TaskBoard] | None = None
        self._due = now  # s, when that began, or else when the next may
        self._reported = TaskBoard()  # the part of the board that the statuses show
        self._announced: set[TaskOutcome] = set()
        self._shown: tuple[TaskBoard | None, dict[str, Any]] = None, {}

    def order(self, action: str, text: str, robots: Sequence[str]) -> tuple[str, Order]:
        """Return a task's name and the order that concerns it; raise `InputError` if it is invalid.

        `text` is the task or its change in JSON, or the name to cancel.
        Without operators, the order's data is JSON too.
        """
        try:
            content = {"name": text} if action == "cancel" else read_submission(text)
        except UNREADABLE:
            raise InputError(["a task must be a JSON object with the keys of a task in a world file"]) from None
        if action == "cancel":
            order = cancellation(text)
        elif action == "redirect":
            order = redirection(self._client.validator.redirection(content))
        elif action == "prioritise":
            order = prioritisation(self._client.validator.prioritisation(content))
        else:
            content |= {"robots": list(robots)} if robots else {}
            order = submission(task := self._client.validator.parse_live(content))
            if why := (self.board or self._reported).objection(task):
                raise InputError([why])
        return content["name"], order if self._is_signed else Order(action, msgspec.json.encode(content))

    def read(self, now: float) -> None:
        """Read the board again and again while a page is open, for at most half of the time."""
        if self._reading is not None and self._reading.done():
            self.board = None if self._reading.exception() else self._reading.result()
            self._reading, self._due = None, now + max(now - self._due, PAUSE_S)
        if self._reading is None and self._is_watched and now >= self._due:
            self._reading, self._due, self._is_watched = self._client.board(), now, False

    def review(self, statuses: Mapping[str, Status], now: float) -> Iterator[Concern]:
        """Take the recent statuses. Yield once each find and each failure."""
        self.history.observe(statuses, now)
        reports = {name: each for name, status in statuses.items() for each in status.reports_of(TaskStatus)}
        self._reported = board = TaskBoard()
        for robot, each in reports.items():
            if each.task is not None:
                entry = board.open.setdefault(each.number, OpenTask(each.number, each.task, [], 0))
                entry.parts.append(Part(each.progress, each.end, robot))
        if newest := max(reports.values(), key=lambda each: each.done + each.failed + each.cancelled, default=None):
            board.outcomes = list(newest.outcomes)
        for ended in (*(self.board or board).outcomes, *board.outcomes):
            if (ended.place or ended.ending == "failed" or ended.has_gaps) and ended not in self._announced:
                self._announced.add(ended)
                yield _event(ended)

    def for_page(self) -> dict[str, Any]:
        """Return the queue. It is the same object until it changes."""
        board, self._is_watched = self.board or self._reported, True
        if board is not self._shown[0]:
            counts = {"open": len(board.open), **board.counts} if self.board else {}
            queue = {
                "rows": rows(board, self._rate, self._client.time_s),
                "counts": counts,
                "problem": "" if self.board else _PARTIAL,
            }
            self._shown = board, self._shown[1] if queue == self._shown[1] else queue
        return self._shown[1]


def _event(ended: TaskOutcome) -> Concern:
    """Return the alarm for a find, a load that is left on board, gaps or a failure, which replaces the last."""
    if ended.has_gaps:
        return Concern(
            "", f"gaps {ended.name}", "warning", f"task {ended.name} is done, but {ended.why}", is_event=True
        )
    if ended.place is None:
        return Concern("", "task failed", "warning", f"task {ended.name} has failed: {ended.why}", is_event=True)
    what = f"{ended.robot} reports a find" if ended.ending == "done" else f"{ended.ending}; {ended.why}"
    return Concern("", f"place {ended.name}", "error", f"task {ended.name}: {what} {at(ended.place)}", is_event=True)
