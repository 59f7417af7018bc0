"""The JSON objects of the gateway, besides tasks and events, and the limits on requests."""

from __future__ import annotations

from typing import Any, Literal

import msgspec

from swarm_consensus.errors import UNREADABLE, InputError
from swarm_consensus.robot.messages import Status
from swarm_consensus.systems.tasks.public import TaskStatus, read_submission

BODY = 32_768  # most bytes of a request's body
NESTING = 16  # most levels of its objects and arrays
RATE, BURST = 100, 1000  # requests per second, and at once
LISTENERS = 64  # to /events at a time


class RequestFailure(msgspec.Struct, frozen=True):
    """Why a request has failed."""

    error: Literal["invalid", "unauthorised", "forbidden", "not_found", "conflict", "too_large", "busy", "unconfirmed"]
    problems: tuple[str, ...]  # sentences with the field and the repair


class RobotState(msgspec.Struct, frozen=True):
    """A robot, by its last status. Of one that is not `heard`, only the name is known."""

    name: str
    heard: bool
    in_service: bool = False  # it takes tasks
    status: str = ""
    activity: str = ""  # idle, travelling, staying, acting, surveying, waiting, charging or paused
    task: str = ""
    load: str = ""  # the task whose load is on board
    alarm: str = ""  # what a person must do
    charge: float | None = None  # 0 to 1
    position_m: list[float] = []  # x and y


class Committed(msgspec.Struct, frozen=True):
    """The log has the order. A robot obeys it as soon as it is in contact."""

    entry: int  # of the log


def robot_state(name: str, status: Status | None) -> RobotState:
    work = None if status is None else status.report_of(TaskStatus)
    if status is None or work is None:
        return RobotState(name, status is not None)
    task, place = "" if work.task is None else work.task.name, status.reference.round(2).tolist()
    doing = status.text, work.activity, task, work.load, work.alarm
    return RobotState(name, True, not work.out_of_service, *doing, status.charge, place[:2])


def read_task_body(name: str, body: bytes) -> dict[str, Any]:
    """Return the content of a submission, with the `name` from its path. Raises `InputError`."""
    try:
        content = read_submission(body.removeprefix(b"\xef\xbb\xbf"))
    except UNREADABLE as error:
        raise InputError([f"the body must be one JSON object with the keys of a task: {error}"]) from None
    level: list[Any] = [content]
    for _ in range(NESTING):
        values = [each.values() if isinstance(each, dict) else each for each in level]
        level = [each for inner in values for each in inner if isinstance(each, dict | list)]
    if level:
        raise InputError([f"the body is nested more than {NESTING} levels deep; flatten task.data"])
    if content.setdefault("name", name) != name:
        raise InputError(["task.name differs from the name in the path; remove it"])
    return content
