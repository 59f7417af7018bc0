"""Checks of a world file that has tasks."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from math import inf

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import size_problems
from swarm_consensus.scenario.checks.paths import blocked
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.partly import Unread, path_of, sure
from swarm_consensus.systems.tasks.board.board import FILED
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.model.schema import StopSpec, TaskSpec
from swarm_consensus.systems.tasks.model.task import STOPS
from swarm_consensus.systems.tasks.surveys.effort import reach_problems
from swarm_consensus.systems.tasks.surveys.kind import SURVEYS

_ALONE = ".stops[0].at_m"  # how problems name the stop of a task with one stop
_MESSAGE = 320  # bytes, the least in which a robot's update with its bids fits


def count_problems(scenario: Scenario) -> Iterator[str]:
    """Report more tasks than the log remembers."""
    return size_problems("tasks", len(scenario.tasks), FILED, "entries", "; submit others with `swarm task add`")


def problems(scenario: Scenario) -> Iterator[str]:
    """Report what does not depend on the map."""
    yield from sure(_setting_problems, scenario)
    owners: dict[str, int] = {}
    for index in range(len(scenario.tasks)):
        yield from sure(_task_problems, scenario, index, owners)


def _setting_problems(scenario: Scenario) -> Iterator[str]:
    behaviour, expect = scenario.mission.behaviour, scenario.expect
    if behaviour != "tasks":
        given = [
            f"expect.{key}" for key in ("tasks_done", "makespan_s", "covered_share") if getattr(expect, key) is not None
        ]
        field = "tasks" if scenario.tasks else given[0]
        yield f"{field} is given, but mission.behaviour is {behaviour!r}; set it to tasks"
    elif scenario.agreement is None:
        yield "agreement is missing: tasks live in the replicated log; add `agreement: {}`"
    elif scenario.squads is not None:
        yield "squads is given, but tasks need one log for all robots; remove it"
    elif (size := scenario.agreement.message_bytes) < _MESSAGE:
        yield f"agreement.message_bytes is {size}, must be at least {_MESSAGE} for tasks"


def _task_problems(scenario: Scenario, index: int, owners: dict[str, int]) -> Iterator[str]:
    spec = scenario.tasks[index]
    if owners.setdefault(spec.name, index) != index:
        yield f"tasks[{index}].name is {spec.name!r}, which tasks[{owners[spec.name]}] already uses; rename one of them"
    yield from TaskValidator.form_problems(spec, f"tasks[{index}]")


def path_problems(scenario: Scenario) -> Iterator[str]:
    """Report the tasks that no robot can do, and each of their stops that is at fault."""
    validator = cache(lambda: TaskValidator(scenario))

    def refusals(spec: TaskSpec, path: str) -> list[str] | None:  # None: invalid fields prevent a judgement
        try:
            task = validator().checked(spec, path)
            return [*reach_problems(validator().checks_of(SURVEYS), task, path)] if task.area is not None else []
        except InputError as error:
            return list(error.problems)
        except Unread:
            return None

    def stop_problems(spec: TaskSpec, path: str) -> Iterator[str]:
        flies = next(sure(lambda: [any(model.dims == 3 for model in models_of(scenario))]), True)
        for number, at in [
            (number, stop.at_m) for number, stop in enumerate(spec.stops[:STOPS]) if stop.at_m[1:] and not stop.place
        ]:
            alone, field = refusals(TaskSpec("stop", [StopSpec(at)]), ""), f"{path}.stops[{number}].at_m"
            if alone is None:  # a drone may be above an obstacle
                alone = [f"{_ALONE} is {at}, {why}" for why in blocked(scenario, at, inf if flies else 0.0)]
            yield from [each.replace(_ALONE, field, 1) for each in alone[:1] if each.startswith(f"{_ALONE} is")]

    for index, spec in enumerate(scenario.tasks):
        found = refusals(spec, f"tasks[{index}]") if isinstance(spec, TaskSpec) else None
        if found != []:
            told = [path_of(problem) for problem in found or ()]
            yield from found or ()
            yield from (each for each in sure(stop_problems, spec, f"tasks[{index}]") if path_of(each) not in told)
