"""The ROS topics of tasks on one robot. Each message is a JSON object (docs/specification/ros-interface.md)."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar

import msgspec
from msgspec import structs

from swarm_consensus.errors import UNREADABLE, InputError
from swarm_consensus.robot.failures import described
from swarm_consensus.robot.plugins.component import Subscriber
from swarm_consensus.scenario import Point, Strict
from swarm_consensus.scenario.checks.fields import point_problems
from swarm_consensus.scenario.limits import shortened
from swarm_consensus.scenario.syntax.form import problems
from swarm_consensus.systems.operators.roles import ROBOT_ORDERS
from swarm_consensus.systems.tasks.model.actions import ExecutorAnswer, TaskAction
from swarm_consensus.systems.tasks.model.task import NAME, StoredTask, content_of
from swarm_consensus.systems.tasks.model.task_data import read_data, read_submission
from swarm_consensus.vehicles.pictures import PICTURE, TRIGGER, PictureTaken

if TYPE_CHECKING:
    from swarm_consensus.systems.tasks.component import TasksComponent

PREFIX = "task/"
REPLY, ACTION = "task/reply", "task/action"
AGAIN_S = 0.5  # between two messages for one action
REMEMBERED = 256  # requests with an id, whose repetition gets the same reply
_Form = TypeVar("_Form")


class _Cancellation(Strict, frozen=True):
    name: str


class _ActionOutcome(ExecutorAnswer, frozen=True, kw_only=True):
    key: str


class _RobotOrder(Strict, frozen=True):
    name: str = ""  # repeated in the reply


class _Sighting(Strict, frozen=True):
    at_m: Point | None = None


def read_form(content: Any, form: type[_Form], path: str) -> _Form:
    if found := list(problems(content, msgspec.inspect.type_info(form), path)):
        raise InputError(found)
    return msgspec.convert(content, form)


def _text(content: Mapping[str, Any]) -> str:
    return msgspec.json.encode(content).decode()


class TaskTopics:
    """`rate` is in ticks per second. No message makes a handler raise."""

    def __init__(self, tasks: TasksComponent, rate: int) -> None:
        self._tasks = tasks
        self._every = max(round(AGAIN_S * rate), 1)
        self._replies: list[str] = []  # of this tick
        self._coming: list[str] = []  # for the next
        self._known: dict[tuple[str, str], str] = {}  # replies by request and id; '' while the log has not answered
        self._published: TaskAction | None = None  # so recently that it is not due again
        self._last_seen: TaskAction | None = None  # by `publications`; an action can become durable between two ticks

    def subscriptions(self) -> Mapping[str, Subscriber]:
        requests = ("submit", "cancel", "redirect", "prioritise", *ROBOT_ORDERS, "action_result", "find")
        return {PREFIX + request: partial(self._receive, request) for request in requests} | {PICTURE: self._on_picture}

    def _on_picture(self, text: str) -> None:
        try:
            self._tasks.confirm_picture(msgspec.json.decode(text, type=PictureTaken))
        except UNREADABLE as error:
            self._reply("picture", "", "", f"the message must be a JSON object with the trigger's number: {error}")

    def begin(self, tick: int) -> None:
        self._replies = self._coming
        self._coming = []
        self._published = self._last_seen if tick % self._every else None

    def publications(self) -> Mapping[str, Sequence[str]]:
        """Return this tick's messages."""
        actions, request = [], self._tasks.action
        self._last_seen = request
        if request is not None and request != self._published:
            fields = {
                name: getattr(request, name) for name in ("key", "action", "task", "stop", "robot", "token", "abort")
            }
            data = msgspec.Raw(read_data(request.data_json).text)
            actions.append(_text(fields | {"at_m": request.place, "place": request.place_name, "data": data}))
        triggers = [_text(structs.asdict(each)) for each in self._tasks.triggers]
        return {REPLY: self._replies, ACTION: actions, TRIGGER: triggers}

    def _receive(self, request: str, text: str) -> None:
        try:
            content = read_submission(text)
        except UNREADABLE as error:
            self._reply(request, "", "", f"the message must be one JSON object: {error}")
            return
        identity, name = str(content.pop("id", ""))[:NAME], content.get("name", content.get("key"))
        if (known := self._known.get((request, identity))) is not None:
            self._coming += [known] if known else []
            return
        self._remember(request, identity, "")
        reply = partial(self._reply, request, identity, name[: 2 * NAME] if isinstance(name, str) else "")
        try:
            self._carry_out(request, content, reply)
        except InputError as error:
            reply(shortened("; ".join(error.problems)))
        except Exception as error:
            reply(described(error))
            raise

    def _carry_out(self, request: str, content: dict[str, Any], reply: Callable[..., None]) -> None:
        tasks = self._tasks
        if request == "action_result":
            outcome = read_form(content, _ActionOutcome, request)
            tasks.finish_action(outcome.result(outcome.key))
        elif request == "find":
            place = read_form(content, _Sighting, request).at_m
            if place is not None and (found := list(point_problems("find.at_m", place, spatial=True))):
                raise InputError(found)
            tasks.report_find(place)
            reply("")
        elif tasks.needs_signature:  # a topic is not authenticated
            raise InputError(["this swarm has operators and takes only signed orders: use `swarm task --operator`"])
        elif request == "cancel":
            tasks.cancel(read_form(content, _Cancellation, request).name, reply)
        elif request == "redirect":
            tasks.redirect(tasks.validator.redirection(content), reply)
        elif request == "prioritise":
            tasks.prioritise(tasks.validator.prioritisation(content), reply)
        elif request in ROBOT_ORDERS:
            read_form(content, _RobotOrder, request)
            tasks.obey(request)
            reply("")
        else:
            self._submit(tasks.validator.parse_live(content), reply)

    def _submit(self, task: StoredTask, reply: Callable[..., None]) -> None:
        """The log refuses any name that is taken. If it is by the same task, the reply has that task's state."""

        def settle(why: str) -> None:
            found = self._tasks.history.look_up(task.name)
            if why and found.task is not None and found.content == content_of(task):
                reply("", state=found.task.state)
            else:
                reply(why)

        try:
            self._tasks.submit(task, settle)
        except InputError as error:
            settle(str(error))

    def _reply(self, request: str, identity: str, name: str, why: str, **more: str) -> None:
        text = _text({"request": request, "id": identity, "name": name, "accepted": not why, "reason": why, **more})
        self._coming.append(text)
        self._remember(request, identity, text)

    def _remember(self, request: str, identity: str, reply: str) -> None:
        if identity:
            self._known[request, identity] = reply
            if len(self._known) > REMEMBERED:
                del self._known[next(iter(self._known))]
