"""What happens to tasks. The board derives each event from a log entry that exists anyway, so all robots agree."""

from __future__ import annotations

from typing import Annotated, Any, Literal, TypeAlias, get_args

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import try_decode
from swarm_consensus.systems.tasks.model.task_data import read_data

# Their positions are stored, so new kinds go to the end.
EventKind: TypeAlias = Literal[
    "submitted",
    "assigned",
    "arrived",
    "action_begun",
    "action_ended",
    "blocked",
    "unblocked",
    "handed_over",
    "stranded",
    "redirected",
    "done",
    "failed",
    "cancelled",
    "prioritised",
]
KINDS: tuple[EventKind, ...] = get_args(EventKind)
NOTED = 80  # most characters of a milestone's detail


class Milestone(msgspec.Struct, array_like=True, frozen=True):
    """An event that only the holder of a task sees. It travels in the holder's next update."""

    kind: Annotated[int, Meta(ge=KINDS.index("arrived"), le=KINDS.index("unblocked"))]
    stop: Count
    age: Count  # ticks before the update
    detail: Annotated[str, Meta(max_length=NOTED)] = ""


class StoredEvent(msgspec.Struct, array_like=True, frozen=True):
    tick: int
    kind: Annotated[int, Meta(ge=0, lt=len(KINDS))]
    task: str
    robot: str = ""
    stop: int | None = None
    detail: str = ""
    data: str = ""


class TaskEvent(msgspec.Struct, frozen=True):
    """Something that has happened to a task, or a `gap` of events that are no longer known."""

    number: int  # counts from 1, in the order of the log; of a gap, the last that is missing
    time_s: float | None  # by a robot's clock: Unix time, or since the start of a simulation
    kind: EventKind | Literal["gap"]
    task: str = ""
    robot: str = ""
    stop: int | None = None  # counts from 0
    detail: str = ""  # the place, the action and its error, what blocks the robot, or why the task has ended
    data: dict[str, Any] = {}  # the task's, at its submission and its ending


_decoder = msgspec.msgpack.Decoder(StoredEvent)


def read_event(number: int, record: bytes, rate: int) -> TaskEvent | None:
    """Decode a stored event, whose time is in ticks at `rate`, Hz; return None if it is malformed."""
    found = try_decode(_decoder, record)
    if found is None:
        return None
    time, kind = round(found.tick / rate, 3), KINDS[found.kind]
    return TaskEvent(number, time, kind, found.task, found.robot, found.stop, found.detail, read_data(found.data))
