"""Checks of users' systems: they can be loaded and constructed, and their own checks pass."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.plugins import PluginError, where
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.systems import system_of


def system_problems(scenario: Scenario) -> Iterator[str]:
    names: dict[str, int] = {}
    for index, entry in enumerate(scenario.systems):
        path = f"systems[{index}]"
        try:
            system = system_of(entry)
        except PluginError as fault:
            yield f"{path}.use is {entry.use!r}, {fault}"
            continue
        if system.name in names:
            yield (
                f"{path}.name is {system.name!r}, which systems[{names[system.name]}] already uses; rename one of them"
            )
        names.setdefault(system.name, index)
        try:
            yield from [str(problem) for problem in system.check(scenario)]
        except Exception as error:
            yield f"{path} raised an exception in its check(): {where(error)}"
