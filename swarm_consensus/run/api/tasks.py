"""The tasks that a Python program gives to a `Simulation`."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, TypeVar, cast

import msgspec

from swarm_consensus.errors import UNREADABLE, InputError, nearest
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.rovers.site_extension import site_switch_of
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.systems.operators.public import CommandSpec, GroundStations, Order, SimulatedStation, order
from swarm_consensus.systems.shared_log.public import LogComponent
from swarm_consensus.systems.tasks.public import (
    KEPT,
    ExecutorAnswer,
    StoredTask,
    TaskAction,
    TaskBoard,
    TaskExecutor,
    TaskRow,
    TasksComponent,
    TaskSpec,
    TaskValidator,
    cancellation,
    kind_of,
    read_form,
    redirection,
    require_tasks,
    rows,
    submission,
)

_HANDED = 4  # requests that one robot or station has at a time, and delays if it is cut off
_Part = TypeVar("_Part", bound=SystemComponent)


@dataclass(slots=True, eq=False)
class _TaskRequest:
    name: str
    spec: TaskSpec | None = None  # None: a cancellation or a redirection
    task: StoredTask | None = None
    moved: StoredTask | None = None  # of a redirection
    holder: Agent | SimulatedStation | None = None  # that proposes it


def answer_of(result: object) -> ExecutorAnswer | bool | None:
    """Interpret what a user's executor has returned. Raises `InputError` for a mapping that is no answer."""
    if isinstance(result, Mapping) and result.keys() & set(ExecutorAnswer.__struct_fields__):
        return read_form(dict(result), ExecutorAnswer, "the executor's answer")
    return None if result is None else bool(result)


def _part(agent: Agent, kind: type[_Part]) -> _Part:
    found = agent.part(kind)
    assert found is not None
    return found


class TaskRequests:
    """Keeps each request until the log has ruled on it. Call `hand_over` before each tick.

    A request goes to the leader, and to the next leader if that robot loses power. Where there are operators, a ground
    station in range of all robots signs it as the first administrator whose key never expires.
    """

    def __init__(self, loop: TickLoop, executor: Callable[[TaskAction], ExecutorAnswer | bool | None] | None) -> None:
        require_tasks(loop.engine.scenario)
        self._loop, devices = loop, loop.engine.devices
        self._executor = next(each for each in devices if isinstance(each, TaskExecutor))
        self._executor.callback = executor or self._executor.callback
        self._stations = next((each for each in devices if isinstance(each, GroundStations)), None)
        self._pending: list[_TaskRequest] = []
        self._dropped: deque[TaskRow] = deque(maxlen=KEPT)  # tasks that have never been in the log

    @property
    def _board(self) -> TaskBoard:
        """The most recent replica."""
        agents = (*self._loop.agents, *self._loop.engine.computers.running)
        agent = max(agents, key=lambda each: _part(each, LogComponent).log_node.state.log.applied)
        return _part(agent, TasksComponent).board

    @property
    def _validator(self) -> TaskValidator:
        """That of the robot with the latest site."""
        newest = max(self._loop.agents, key=_site_version)
        return _part(newest, TasksComponent).validator

    def submit(self, content: Mapping[str, Any]) -> Mapping[str, Any]:
        """Queue a task, and return it as plain values."""
        try:  # tuples and arrays become lists
            plain: Mapping[str, Any] = msgspec.json.decode(msgspec.json.encode(content, enc_hook=lambda x: x.tolist()))
        except (*UNREADABLE, TypeError, AttributeError) as error:
            raise InputError([f"a task must be a dictionary of text, numbers and lists: {error}"]) from None
        validator, board = self._validator, self._board
        spec = validator.spec(plain)
        task = validator.parse(spec)
        if any(each.name == task.name for each in self._loop.engine.scenario.tasks):
            raise InputError([f"the name {task.name!r} is that of a task in the world file; choose another"])
        if why := board.objection(task, [each.task for each in self._pending if each.task is not None]):
            raise InputError([why])
        self._pending.append(_TaskRequest(task.name, spec, task))
        return plain

    def cancel(self, name: str) -> None:
        unsent = [each for each in self._pending if each.name == name and each.task is not None]
        if unsent and unsent[0].holder is None and name not in self._board.named:
            self._settle(unsent[0], "")
            self._dropped.appendleft(TaskRow(name, "cancelled"))
        elif unsent or (isinstance(name, str) and name in self._board.named):
            self._pending.append(_TaskRequest(name))
        else:
            raise InputError([f"no open task is named {name!r}{nearest(str(name), self._board.named)}"])

    def redirect(self, name: str, to: str | Sequence[float]) -> None:
        if not isinstance(name, str) or name not in (*self._board.named, *[each.name for each in self._pending]):
            raise InputError([f"no open task is named {name!r}{nearest(str(name), self._board.named)}"])
        validator = self._validator
        moved = validator.redirection({"name": name, "place" if isinstance(to, str) else "at_m": to})
        self._pending.append(_TaskRequest(name, moved=moved))

    def order(self, action: str, robot: int) -> None:
        """Give a robot one of the `ROBOT_ORDERS`."""
        agent = self._loop.agents[robot]
        if self._stations is not None:
            self._sign(self._stations, order(action, robots=[robot]))
        elif self._loop.engine.alive[robot]:
            _part(agent, TasksComponent).obey(action)
        else:
            raise InputError([f"{agent.names[robot]} has no power, so it cannot take the order {action}"])

    def report_find(self, robot: int, place: Sequence[float] | None) -> None:
        agent = self._loop.agents[robot]
        if not self._loop.engine.alive[robot]:
            raise InputError([f"{agent.names[robot]} has no power, so it cannot report a find"])
        _part(agent, TasksComponent).report_find(place)

    def rows(self) -> list[TaskRow]:
        found = rows(self._board, self._loop.engine.scenario.control.rate_hz, self._loop.engine.time)
        coming = [
            TaskRow(e.name, "submitting", kind_of(e.task).label(e.task), e.task.priority)
            for e in self._pending
            if e.task
        ]
        listed = {row.name for row in found}
        return found + [row for row in (*coming, *self._dropped) if row.name not in listed]

    def hand_over(self) -> None:
        if not self._pending:
            return
        engine = self._loop.engine
        running = [agent for agent, is_alive in zip(self._loop.agents, engine.alive, strict=True) if is_alive]
        running += engine.computers.running
        logs = {agent: _part(agent, LogComponent).log_node for agent in running}
        leader = max([each for each in running if logs[each].leads], key=lambda e: logs[e].state.term, default=None)
        names, room = set(), _HANDED
        for each in list(self._pending):
            if isinstance(each.holder, SimulatedStation) and each.holder.ruling is not None:
                self._settle(each, each.holder.ruling.why)
                continue
            is_held = isinstance(each.holder, SimulatedStation) or each.holder in running
            is_due = each.name not in names and (each.spec is None or each.spec.at_s <= engine.time)
            if not is_held and is_due and room > 0 and leader is not None:
                self._hand(each, leader)
            names.add(each.name)
            room -= each.holder is not None and (each.holder is leader or self._stations is not None)

    def _hand(self, request: _TaskRequest, leader: Agent) -> None:
        task, moved, tasks = request.task, request.moved, _part(leader, TasksComponent)
        if request.spec is not None:
            self._executor.detector.hide(request.spec)
        if self._stations is not None:
            body = submission(task) if task else redirection(moved) if moved else cancellation(request.name)
            request.holder = self._sign(self._stations, body)
            return
        request.holder, settle = leader, partial(self._settle, request)
        try:
            if moved is not None:
                tasks.redirect(moved, settle)
            else:
                tasks.submit(task, settle) if task else tasks.cancel(request.name, settle)
        except InputError as error:
            settle(str(error))

    def _sign(self, stations: GroundStations, body: Order) -> SimulatedStation:
        engine, action = self._loop.engine, cast("Any", body.action)
        name = next(e.name for e in engine.scenario.operators if e.role == "administrator" and not e.expires_s)
        return stations.send(CommandSpec(engine.time, name, action, [each.name for each in engine.robots]), body)

    def _settle(self, request: _TaskRequest, why: str) -> None:
        """End a request. A robot that has crashed may have got it into the log, which then refuses the repetition."""
        self._pending.remove(request)
        if why and request.task is not None and all(row.name != request.name for row in rows(self._board)):
            self._dropped.appendleft(TaskRow(request.name, "refused", reason=why))


def _site_version(agent: Agent) -> int:
    switch = site_switch_of(agent.parts)
    return 1 if switch is None else switch.version
