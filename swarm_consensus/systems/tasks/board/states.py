"""The state of a task: as a robot answers a question for it, and as a client presents it."""

from __future__ import annotations

from typing import Any, Literal, TypeAlias

import msgspec

from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.kinds import share_done
from swarm_consensus.systems.tasks.model.parts import OpenTask, TaskDetails, TaskOutcome
from swarm_consensus.systems.tasks.model.schema import StopSpec
from swarm_consensus.systems.tasks.model.task import TaskStop
from swarm_consensus.systems.tasks.model.task_data import read_data

_OWNERS = 4  # robots that a task's state names
Stage: TypeAlias = Literal["waiting", "active", "stranded", "done", "failed", "cancelled"]


class TaskState(msgspec.Struct, frozen=True):
    """A task. Of one that has ended before the last 100, only the name and the state are known.

    Times are by the robots' clock, as in events, and null until they are known.
    """

    name: str
    state: Stage
    robots: tuple[str, ...] = ()  # that work on it, have finished it, or still have its load
    share_done: float = 0.0
    reason: str = ""  # why it is stranded or has failed
    data: dict[str, Any] = {}
    priority: int = 0
    stops: list[StopSpec] = []
    stops_served: int = 0
    submitted_s: float | None = None
    assigned_s: float | None = None  # to its first robot
    ended_s: float | None = None
    due_s: int | None = None  # after its submission
    late: bool = False  # it is open after its deadline, or has ended after it


class TaskSummary(msgspec.Struct, array_like=True, frozen=True):
    """A `TaskState` as it travels."""

    name: str
    state: Stage
    robots: tuple[str, ...] = ()
    share_done: float = 0.0
    reason: str = ""
    details: TaskDetails = TaskDetails()


def summary_of(board: TaskBoard, task: OpenTask | TaskOutcome) -> TaskSummary:
    if isinstance(task, TaskOutcome):
        robots, details = tuple(filter(None, [task.robot])), board.details.get(task.number, TaskDetails())
        return TaskSummary(task.name, task.ending, robots, float(task.ending == "done"), task.why, details)
    robots = tuple([part.robot for part in task.parts if part.robot][:_OWNERS])
    share, why = round(share_done(task), 3), task.parts[0].stranded
    return TaskSummary(task.task.name, task.state, robots, share, why, task.details())


def state_of(task: TaskSummary, rate: int, now: float) -> TaskState:
    """`rate` is that of the robots' ticks, Hz, and `now` the time of their clock, s."""
    details = task.details
    submitted, assigned, ended = [
        round(e / rate, 3) if e else None for e in (details.submitted, details.assigned, details.ended)
    ]
    return TaskState(
        task.name,
        task.state,
        task.robots,
        task.share_done,
        task.reason,
        read_data(details.data),
        details.priority,
        list(map(spec_of, details.stops)),
        details.served,
        submitted,
        assigned,
        ended,
        details.due_s or None,
        (details.time_left(rate, now) or 0.0) < 0.0,
    )


def spec_of(stop: TaskStop) -> StopSpec:
    return StopSpec(stop.place().tolist()[: 2 if stop.z is None else 3], stop.stay_ms / 1000.0, stop.action, stop.name)
