"""Checks a task against the world. The world file, every way of submitting, and the robots use the same rules."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from copy import deepcopy
from functools import cached_property
from itertools import islice
from typing import Any, TypeVar

import msgspec

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.scenario.syntax.degrees import InMetres
from swarm_consensus.scenario.syntax.form import problems as form_problems
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.syntax.references import locate
from swarm_consensus.systems.shared_log.schema import Agreement
from swarm_consensus.systems.tasks.board.kinds import KINDS_OF_TASK, kind_asked_by, kind_of
from swarm_consensus.systems.tasks.board.signed import OVERHEAD
from swarm_consensus.systems.tasks.interface.checks import Refuse, TaskChecks, text_problems
from swarm_consensus.systems.tasks.interface.kind import TaskKind
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.schema import TaskSpec
from swarm_consensus.systems.tasks.model.task import (
    DATA,
    StoredTask,
    pack_task,
    read_task,
)
from swarm_consensus.systems.tasks.model.task_data import pack_data

_ENTRY = 48  # bytes that a log entry adds to a task that is not signed
_Checks = TypeVar("_Checks", bound=TaskChecks)
_SPEC = msgspec.inspect.type_info(TaskSpec)


class TaskValidator:
    """The rules for the tasks of a scenario. A problem is a sentence that begins with `path`, the task's field."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        around = OVERHEAD if scenario.operators else _ENTRY
        self.largest = (scenario.agreement or Agreement()).message_bytes - around  # bytes of an encoded task
        self.site = TaskSite(scenario, self.largest)
        self._checks = {kind: kind.checks(self.site) for kind in KINDS_OF_TASK}

    def checks_of(self, kind: TaskKind[_Checks]) -> _Checks:
        checks: _Checks = self._checks[kind]
        return checks

    def checks_for(self, task: StoredTask) -> TaskChecks:
        checks: TaskChecks = self._checks[kind_of(task)]
        return checks

    def problems(self, task: StoredTask, path: str = "task") -> list[str]:
        """Return why no robot of this world can do a task, which may have come from the radio."""
        return self.checks_for(task).problems(task, path)

    def spec(self, content: Any, path: str = "task") -> TaskSpec:
        """Check the keys and types of a submission, and convert positions in degrees. Raises `InputError`."""
        metres = InMetres({"origin": msgspec.to_builtins(self._scenario.origin), "tasks": [content]})
        _refuse(problem.replace("tasks[0]", path, 1) for problem in metres.problems)
        _refuse(form_problems(metres.content["tasks"][0], _SPEC, path))
        places = [{"name": each.name, "at_m": list(each.at_m)} for each in self._scenario.places]
        # The user's data may be nested deeper than deepcopy can follow, and has no places to locate.
        located = {key: each if key == "data" else deepcopy(each) for key, each in metres.content["tasks"][0].items()}
        _refuse(each.replace("tasks[0]", path, 1) for each in locate({"places": places, "tasks": [located]}).values())
        return msgspec.convert(located, TaskSpec)

    def redirection(self, content: Mapping[str, Any]) -> StoredTask:
        """Return a task whose only stop is where `content` sends the task of its ``name``, or raise `InputError`."""
        if unknown := sorted(content.keys() - {"name", "place", "at_m"}):
            raise InputError([f"redirect has the key {spell(unknown[0])}, must have name, and place or at_m"])
        stop = {key: value for key, value in content.items() if key != "name"}
        try:
            return self.parse({"name": content.get("name", ""), "stops": [stop]}, "redirect")
        except InputError as error:
            raise InputError([each.replace(".stops[0]", "") for each in error.problems]) from None

    def prioritisation(self, content: Mapping[str, Any]) -> StoredTask:
        """Return a task that has only the ``name`` and the ``priority`` of `content`, or raise `InputError`."""
        if content.keys() != {"name", "priority"}:
            keys = ", ".join(map(spell, sorted(content))) or "none"
            raise InputError([f"prioritise has the keys {keys}, must have name and priority"])
        spec = self.spec(dict(content), "prioritise")
        _refuse(text_problems("prioritise.name", spec.name, 1))
        return StoredTask(spec.name, priority=spec.priority)

    def parse_live(self, content: Any, path: str = "task") -> StoredTask:
        """As `parse`, for a running swarm, which has no use for the keys of a simulation."""
        spec = self.spec(content, path)
        if key := "at_s" if spec.at_s else kind_asked_by(spec).simulation_key(spec):
            raise InputError([f"{path}.{key} is only for a world file or a Simulation; remove it"])
        return self.parse(spec, path)

    def parse(self, content: Mapping[str, Any] | TaskSpec, path: str = "task") -> StoredTask:
        """Return the task for a submission with the keys of the world file, or raise `InputError`.

        The scenario's own tasks were judged when it was loaded, where a stored world keeps those that a later release
        refuses. They only have to fit into the log.
        """
        spec = content if isinstance(content, TaskSpec) else self.spec(content, path)
        if id(spec) in self._filed:
            with suppress(Exception):  # the rules then say what is wrong with it
                task = self._task(spec, path, lambda _: None)
                if len(data := pack_task(task)) <= self.largest and read_task(data) is not None:
                    return task
        return self.checked(spec, path)

    def checked(self, spec: TaskSpec, path: str = "task") -> StoredTask:
        """Return a task that meets all rules for new input, or raise `InputError`."""
        return self._task(spec, path, _refuse)

    @cached_property
    def _filed(self) -> set[int]:
        return set(map(id, self._scenario.tasks))

    def _task(self, spec: TaskSpec, path: str, refuse: Refuse) -> StoredTask:
        refuse(self.form_problems(spec, path))
        data, due_s = pack_data(spec.data), round(spec.due_s or 0.0)
        common = StoredTask(spec.name, priority=spec.priority, robots=tuple(spec.robots), data=data, due_s=due_s)
        checks: TaskChecks = self._checks[kind_asked_by(spec)]
        return checks.stored(spec, common, path, refuse)

    @staticmethod
    def form_problems(spec: TaskSpec, path: str) -> Iterator[str]:
        """Report what makes no sense in any world."""
        given = [key for kind in KINDS_OF_TASK for key in kind.keys_in(spec)]
        if len(given) != 1:
            *others, last = [key for kind in KINDS_OF_TASK for key in kind.keys]
            found = " and ".join(given) or "nothing to do"
            yield f"{path} has {found}, must have one of {', '.join(others)} and {last}"
        yield from text_problems(f"{path}.name", spec.name, 1)
        yield from _data_problems(spec.data, f"{path}.data")
        for kind in KINDS_OF_TASK:
            if kind.keys_in(spec):
                yield from kind.form_problems(spec, path)


def _refuse(problems: Iterable[str]) -> None:
    if found := list(islice(problems, PROBLEMS)):
        raise InputError(found)


def _data_problems(data: Mapping[str, Any], path: str) -> Iterator[str]:
    try:
        size = len(pack_data(data).encode())
    except (TypeError, ValueError, OverflowError, RecursionError):
        yield f"{path} cannot be written as JSON; use only text, numbers, lists and mappings"
        return
    if size > DATA:
        yield f"{path} takes {size} bytes as JSON, must take at most {DATA}; pass a key to a record of your own"
