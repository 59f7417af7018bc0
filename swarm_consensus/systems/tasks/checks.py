"""Checks of a world file that has tasks."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from itertools import islice
from math import inf

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import blocked
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.partly import Unread, path_of, sure
from swarm_consensus.systems.tasks.board import FILED
from swarm_consensus.systems.tasks.schema import TaskSpec
from swarm_consensus.systems.tasks.validation import TaskValidator

_MESSAGE = 320  # bytes, the least in which a robot's update with its bids fits


def problems(scenario: Scenario) -> Iterator[str]:
    """Report what does not depend on the map."""
    yield from sure(_setting_problems, scenario)
    if len(scenario.tasks) > FILED:
        yield f"tasks has {len(scenario.tasks)} entries, must have at most {FILED}; submit others with `swarm task add`"
        return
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
    """Report the tasks that no robot can do."""
    validator = cache(lambda: TaskValidator(scenario))
    for index, spec in enumerate(scenario.tasks):
        found: list[str] = []
        try:
            if isinstance(spec, TaskSpec):  # else an earlier check has refused a part of it
                validator().parse(spec, f"tasks[{index}]")
                continue
        except InputError as error:
            found += error.problems
        except Unread:
            pass
        told = [path_of(problem) for problem in found]
        yield from found
        yield from (each for each in sure(_blocked_stops, scenario, index) if path_of(each) not in told)


def _blocked_stops(scenario: Scenario, index: int) -> Iterator[str]:
    """Report the stops that no vehicle could reach. Unlike the validator, this reads only the site."""
    flies = next(sure(lambda: [any(model.dims == 3 for model in models_of(scenario))]), True)
    for number, stop in enumerate(scenario.tasks[index].stops):
        if len(stop.at_m) >= 2:
            where = f"tasks[{index}].stops[{number}].at_m is [{stop.at_m[0]:g}, {stop.at_m[1]:g}]"
            yield from (f"{where}, {why}" for why in islice(blocked(scenario, stop.at_m, inf if flies else 0.0), 1))
