"""The JSON objects of the gateway, besides tasks and events, and the limits on requests."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from typing import Any, Literal, TypeAlias

import msgspec
from msgspec.structs import replace

from swarm_consensus.errors import UNREADABLE, InputError
from swarm_consensus.ground_station.client.alarms import Alarm
from swarm_consensus.ground_station.client.concerns import is_fit
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.robot.messages import MOVING, Status
from swarm_consensus.systems.tasks.public import TaskStatus, read_submission

BODY = 32_768  # most bytes of a request's body
NESTING = 16  # most levels of its objects and arrays
RATE, BURST = 100, 1000  # requests per second, and at once
LISTENERS = 64  # to /events at a time
Alarms: TypeAlias = Mapping[tuple[str, str, str], Alarm]


class RequestFailure(msgspec.Struct, frozen=True):
    """Why a request has failed."""

    error: Literal["invalid", "unauthorised", "forbidden", "not_found", "conflict", "too_large", "busy", "unconfirmed"]
    problems: tuple[str, ...]  # sentences with the field and the repair


class RobotState(msgspec.Struct, frozen=True):
    """A robot, by its last status. One that is not `heard` keeps its last position, charge, task and load."""

    name: str
    heard: bool
    in_service: bool = False  # it takes tasks
    status: str = ""
    activity: str = ""  # idle, travelling, staying, acting, surveying, waiting, charging or paused
    task: str = ""
    load: str = ""  # the task whose load is on board
    alarm: str = ""  # the texts of its alarms
    charge: float | None = None  # 0 to 1
    position_m: list[float] = []  # x and y
    reason: str = ""  # why it is not under way, as a code
    age_s: float | None = None  # of the status; null if it has never been heard
    tick: int = 0  # the robots' clock at the time of this answer


class AlarmEvent(msgspec.Struct, frozen=True):
    """An alarm has been raised or has ended. It has the keys of a task's event, so that one parser reads both."""

    number: int  # of the last event of a task in this stream
    time_s: float
    kind: Literal["alarm", "alarm_ended"]
    robot: str  # the first that it concerns
    detail: str  # its text
    alarm: Alarm
    task: str = ""
    stop: int | None = None
    data: dict[str, Any] = {}


class Committed(msgspec.Struct, frozen=True):
    """The log has the order. A robot obeys it as soon as it is in contact."""

    entry: int  # of the log


def robot_states(client: SwarmClient) -> list[RobotState]:
    alarms, states = list(client.watch.alarms.values()), []
    for name, recent in client.statuses().items():
        alarm = "; ".join(each.text for each in alarms if name in each.robots)
        state = RobotState(name, recent is not None, alarm=alarm, tick=client.tick)
        if (last := client.last_status(name)) is not None:
            state = _with_status(state, *last)
        states.append(state)
    return states


def _with_status(state: RobotState, status: Status, age: float) -> RobotState:
    work, place = status.report_of(TaskStatus), status.reference.round(2).tolist()
    place = [] if math.isnan(place[0]) else place  # a computer has none, nor has a robot before its first odometry
    state = replace(state, charge=status.charge, position_m=place[:2], age_s=round(age, 1))
    if work is not None:
        state = replace(state, task="" if work.task is None else work.task.name, load=work.load)
    if not state.heard:
        return state
    in_service = bool(place) and work is not None and not work.out_of_service and is_fit(status)
    activity = "" if work is None else work.activity
    text = status.errand if status.errand and status.text == MOVING else status.text  # as on a dock
    return replace(state, in_service=in_service, status=text, activity=activity, reason=status.reason.value)


def alarm_events(told: Alarms, raised: Alarms, number: int, time_s: float) -> Iterator[AlarmEvent]:
    """Yield the changes from the alarms that a listener was `told` to those that are `raised` at a time."""
    for alarm in (each for key, each in told.items() if key not in raised):
        yield AlarmEvent(number, time_s, "alarm_ended", next(iter(alarm.robots), ""), alarm.text, alarm)
    for alarm in (each for key, each in raised.items() if key not in told):
        yield AlarmEvent(number, alarm.since_s, "alarm", next(iter(alarm.robots), ""), alarm.text, alarm)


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
