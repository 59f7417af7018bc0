"""The task board and its commands as people read them: ``swarm task list``, ``swarm log``, the console and Python."""

from __future__ import annotations

import math
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Literal

import msgspec
from rich.table import Table
from rich.text import Text

from swarm_consensus.errors import InputError
from swarm_consensus.network import key_files
from swarm_consensus.robot.identity import Person
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import founders, swarm_of
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.operators.commands import Commands, read_brought, read_request
from swarm_consensus.systems.operators.orders import COMMANDS
from swarm_consensus.systems.operators.roles import DELEGATED, Order, body_of
from swarm_consensus.systems.shared_log.reading import read_latest
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.kinds import kind_of, share_done
from swarm_consensus.systems.tasks.board.signed import SignedTasks, name_in
from swarm_consensus.systems.tasks.board.states import spec_of
from swarm_consensus.systems.tasks.model.commands import (
    TASKS,
    Cancel,
    Expire,
    Fail,
    Find,
    Place,
    Prioritise,
    Redirect,
    Submit,
    Update,
    read,
)
from swarm_consensus.systems.tasks.model.parts import OpenTask, TaskDetails
from swarm_consensus.systems.tasks.model.schema import StopSpec
from swarm_consensus.systems.tasks.model.task_data import read_data
from swarm_consensus.systems.tasks.model.texts import at, printable


class TaskRow(msgspec.Struct, frozen=True):
    """One task. One that has ended has no kind, priority, stops, area or data here; its state at a gateway has more."""

    name: str
    # submitting, refused: only in `Simulation.tasks`, for a task that is not in the log
    state: Literal["submitting", "refused", "waiting", "active", "stranded", "done", "failed", "cancelled"]
    kind: str = ""  # stops, survey or search
    priority: int = 0
    owners: tuple[str, ...] = ()
    share_done: float = 0.0
    stops: list[StopSpec] = []
    polygon_m: list[list[float]] = []
    holes_m: list[list[list[float]]] = []
    robot: str = ""  # that finished it, made the find, or has its load
    place_m: tuple[float, float] | None = None  # of the find or the load
    reason: str = ""
    data: dict[str, Any] = {}  # of an open task
    due_s: int | None = None  # after its submission
    left_s: int | None = None  # until then, from now or from its ending; negative if it is late


def rows(board: TaskBoard, rate: int = 0, now: float | None = None) -> list[TaskRow]:
    """Return the open tasks in the order of submission, then those that have ended, newest first.

    `left_s` needs the `rate` of the robots' ticks, Hz. `now` is their time, s; by default that of the last command.
    """
    found = [(row_of(entry), entry.details()) for entry in board.open.values()]
    for each in reversed(board.outcomes):
        details = board.details.get(each.number, TaskDetails())
        row = TaskRow(each.name, each.ending, share_done=float(each.ending == "done"), due_s=details.due_s or None)
        found.append((_explained(row, each.robot, each.place, each.why), details))
    return [
        _timed(row, details, rate, board.now / rate if now is None else now) if rate else row for row, details in found
    ]


def row_of(entry: OpenTask) -> TaskRow:
    task, part = entry.task, entry.parts[0]
    owners = tuple([each.robot for each in entry.parts if each.robot])
    kind = kind_of(task)
    label, (outline, *holes) = kind.label(task), kind.outline(task)
    stops = list(map(spec_of, task.stops))
    row = TaskRow(task.name, entry.state, label, task.priority, owners, share_done(entry), stops, outline, holes)
    row = msgspec.structs.replace(row, data=read_data(task.data), due_s=task.due_s or None)
    return _explained(row, part.robot, part.place, part.stranded) if part.stranded else row


def _timed(row: TaskRow, details: TaskDetails, rate: int, now: float) -> TaskRow:
    left = details.time_left(rate, now)
    return row if left is None else msgspec.structs.replace(row, left_s=math.floor(left))


def _explained(row: TaskRow, robot: str, place: Place | None, why: str) -> TaskRow:
    metres = None if place is None else (place[0] / 100.0, place[1] / 100.0)
    return msgspec.structs.replace(row, robot=robot, place_m=metres, reason=why)


def tasks_table(board: TaskBoard, rate: int = 0, now: float | None = None) -> Table:
    """The arguments are as for `rows`."""
    counts = ", ".join([f"{len(board.open)} open", *(f"{count} {ending}" for ending, count in board.counts.items())])
    left = [f"{robot} has the load of {task}" for robot, task in board.loads.items() if task not in board.named]
    caption = Text(printable("; ".join([counts, *left])))
    table = Table("task", "kind", "state", "priority", "robots", "done", "places", "why", caption=caption)
    for row in rows(board, rate, now):
        places = [f"{stop.place or _point(stop.at_m)} {stop.action}".strip() for stop in row.stops]
        places += [_point(each) for each in row.polygon_m]
        if len(places) > 4:
            places = [*places[:4], "..."]
        where = _point(row.place_m) if row.place_m else ", ".join(places)
        share = f"{row.share_done:.0%}" if row.kind else ""
        robots, priority = ", ".join(row.owners) or row.robot, str(row.priority or "")
        why = "; ".join(filter(None, [_deadline(row), printable(row.reason)]))
        table.add_row(*map(Text, (row.name, row.kind, row.state, priority, robots, share, where, why)))
    return table


def _deadline(row: TaskRow) -> str:
    if row.left_s is not None and row.left_s < 0:
        return f"late by {-row.left_s} s"
    return f"due in {row.left_s} s" if row.left_s is not None and row.kind else ""


def _point(point: Iterable[float]) -> str:
    return f"[{', '.join(f'{each:g}' for each in point)}]"


def require_tasks(scenario: Scenario) -> None:
    """Raise `InputError` unless the robots of a world take tasks."""
    if scenario.mission.behaviour != TASKS:
        raise InputError([f"the swarm '{scenario.name}' takes no tasks: its world needs mission.behaviour: tasks"])


def board_from(state: bytes) -> TaskBoard:
    """Return the board that a robot has sent in reply to the query ``tasks``."""
    board = TaskBoard()
    board.restore(state)
    return board


def read_board(folder: str | Path, keys: Path | None = None, swarm: str = "") -> TaskBoard:
    """Replay the committed log of a run folder, or raise `InputError`.

    The signed orders of real robots need the folder of public `keys`, and the `swarm` name if it is not the world's.
    """
    log, scenario, board = read_latest(folder), load(Path(folder) / "world.yaml"), TaskBoard()
    require_tasks(scenario)
    if not scenario.operators:
        log.replay({TASKS: board})
        return board
    people = founders(scenario)
    if keys is not None:
        known = [(key_files.identity(keys, each.name), each) for each in people.values()]
        people = {found.key.raw: Person(each.name, each.role, found.expires, 0) for found, each in known}
    commands = Commands(people, swarm.encode() or swarm_of(scenario), count=len(log.names), rate=log.rate)
    SignedTasks(commands, board, lambda _: "")
    log.replay({TASKS: board, COMMANDS: commands})
    if commands.strangers and not commands.roles.numbers and keys is None:
        raise InputError([f"{folder}: its orders are not signed with a simulation's keys; name the keys with --keys"])
    return board


def describe(machine: str, data: bytes) -> str:  # noqa: PLR0911 - one case for each command
    """Describe a command that concerns tasks; return '' for any other."""
    brought = read_brought(data) if machine == COMMANDS else None
    request = None if brought is None else read_request(brought.request)
    match read(data) if machine == TASKS else request and body_of(request):
        case Order() as order if order.action in DELEGATED:
            return f"signed order: {order.action} {name_in(order)}"
        case Submit(tasks, from_file):
            source = " from the world file" if from_file else ""
            return f"submit {', '.join(task.name for task in tasks)}{source}"
        case Cancel(name):
            return f"cancel {name}"
        case Redirect(name, stop):
            return f"redirect {name} to {stop.name or _point(stop.place()[:2])}"
        case Prioritise(name, priority):
            return f"give {name} the priority {priority}"
        case Update() as said:
            held = f", {said.phase} with token {said.token}, progress {said.progress}" if said.token else ""
            held += f", apart until tick {said.due}" if said.due else ""
            held += ", books its next task" if said.books else ""
            held += f", with the load of {said.load}" if said.load else ""
            bids = ", ".join(f"no. {bid.task} ({bid.cost / 10.0:g} s)" for bid in said.bids)
            return (
                f"{said.robot} {at(said.place)}{held}{said.why and f': {said.why}'}{bids and f', bids for task {bids}'}"
            )
        case Expire(token):
            return f"the lease with token {token} on a task is over"
        case Fail(task, why):
            return f"task no. {task} fails: {why}"
        case Find(task, robot, place):
            return f"{robot} reports a find {at(place)} for task no. {task}"
    return ""
