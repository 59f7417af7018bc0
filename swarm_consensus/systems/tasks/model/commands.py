"""The commands of the task board, as robots propose them to the log. Robots are named, so a roster may change."""

from __future__ import annotations

from typing import Annotated, Literal, TypeAlias

import msgspec
from msgspec import Meta
from msgspec.structs import astuple

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import try_decode
from swarm_consensus.systems.tasks.model.events import Milestone
from swarm_consensus.systems.tasks.model.task import Centimetres, Name, StoredTask, TaskStop, pack_task

TASKS = "tasks"  # name of the state machine
REASON = 160  # most characters of a reason
MILESTONES = 8  # in one update
Place: TypeAlias = tuple[Centimetres, Centimetres]
# While a robot is approaching, a better bid takes its task. While it is loaded or stranded, no other robot can get it.
# A robot whose action has failed returns the task for the others.
Phase: TypeAlias = Literal["approaching", "working", "releasing", "blocked", "loaded", "stranded", "failed"]
Why: TypeAlias = Annotated[str, Meta(max_length=REASON)]


class Submit(msgspec.Struct, array_like=True, frozen=True, tag=0, omit_defaults=True):
    """Adds tasks. One of the world file is added only once, however often the fleet restarts."""

    tasks: tuple[StoredTask, ...]
    from_file: bool = False
    tick: Count | None = None  # of the proposer's clock; None up to version 0.4.0, here and below
    checked: Count | None = None  # the number of endings among which the proposer has looked for the names


class Cancel(msgspec.Struct, array_like=True, frozen=True, tag=1):
    name: Name
    tick: Count | None = None


class Bid(msgspec.Struct, array_like=True, frozen=True):
    """Asks for the part of a task from the progress `start` up to `end`."""

    task: Count  # its number
    start: Count
    end: Count
    cost: Count  # tenths of a second until the robot can begin


class SurveyGap(msgspec.Struct, array_like=True, frozen=True):
    """A stretch of a survey that a robot has left out: the progress from `start` up to `end`, and its two ends."""

    start: Count
    end: Count
    first: Place
    last: Place
    is_blocked: bool = False  # it has gone around an obstruction; otherwise its camera has missed the pictures


class Update(msgspec.Struct, array_like=True, frozen=True, tag=2, omit_defaults=True):
    """A robot's whole state, which renews its lease. If it then holds nothing, it gets the first bid that is possible.

    All that concerns a task is ignored unless `token` is still the fencing token of the robot's part.
    """

    robot: Name
    proposed: Count  # tick of the robot's clock
    place: Place
    token: Count = 0
    progress: Count = 0  # stops served, or the position along the lanes
    phase: Phase = "working"
    cost: Count = 0  # as in `Bid`, while it is approaching
    bids: Annotated[tuple[Bid, ...], Meta(max_length=8)] = ()
    why: Why = ""  # it is blocked
    due: Count = 0  # tick up to which it may be out of radio range with its part; 0: it stays
    load: Name | None = None  # the task whose load it has or is about to take, or ''; None up to version 0.4.0
    retries: Count = 0  # attempts at the action of its next stop that have failed or were aborted
    milestones: Annotated[tuple[Milestone, ...], Meta(max_length=MILESTONES)] | None = None  # None up to version 0.4.0
    gap: SurveyGap | None = None  # the only one before `progress` that the log lacks
    lost: Annotated[tuple[Name, ...], Meta(max_length=1)] = ()  # a drone that is lost in the air
    books: bool = False  # it keeps the part that it has booked as its next, or else books the first possible bid


class Expire(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """Ends a lease, unless it was renewed since the leader saw `renewed`."""

    token: Count
    renewed: Count
    tick: Count | None = None
    place: Place | None = None  # of the holder, if the leader knows a newer one than the log


class Fail(msgspec.Struct, array_like=True, frozen=True, tag=4, omit_defaults=True):
    """Ends a task that cannot be done. With a `token`, only its holder can."""

    task: Count
    why: Why
    token: Count = 0
    is_empty: bool = False  # the holder has none of its load


class Find(msgspec.Struct, array_like=True, frozen=True, tag=5):
    """Ends a search. The first one in the log names the finder and the place."""

    task: Count
    robot: Name
    place: Place


class Redirect(msgspec.Struct, array_like=True, frozen=True, tag=6):
    """Moves the last stop of a task. Its action and its stay remain."""

    name: Name
    stop: TaskStop
    tick: Count | None = None


class Prioritise(msgspec.Struct, array_like=True, frozen=True, tag=7):
    """Changes the priority of a task. A robot that holds it keeps it."""

    name: Name
    priority: Annotated[int, Meta(ge=-100, le=100)]
    tick: Count | None = None


Command: TypeAlias = Submit | Cancel | Update | Expire | Fail | Find | Redirect | Prioritise
_decoder: msgspec.msgpack.Decoder[Command] = msgspec.msgpack.Decoder(Command)


def shortened(why: str, beside: str = "") -> str:
    """Cut a reason to what fits into a command `beside` another text."""
    return why.encode(errors="replace")[: max(REASON - len(beside.encode()), 0)].decode(errors="ignore")


def pack(command: Command) -> bytes:
    if isinstance(command, Submit):
        tasks = [msgspec.Raw(pack_task(task)) for task in command.tasks]
        return msgspec.msgpack.encode([command.__struct_config__.tag, tasks, *astuple(command)[1:]])
    return msgspec.msgpack.encode(command)


def read(data: bytes) -> Command | None:
    """Decode a command; return None if it is malformed."""
    return try_decode(_decoder, data)
