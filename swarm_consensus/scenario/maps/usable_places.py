"""Validates a world with a map's places, which were drawn for other vehicles and are not in the user's file."""

from __future__ import annotations

import re
from collections.abc import Sequence

from msgspec.structs import replace

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import staged
from swarm_consensus.scenario.syntax.form import spell

_PLACE = re.compile(r"places\[(\d+)\]\.?\s*(.*)", re.DOTALL)


def with_usable_places(scenario: Scenario, first: int, notes: list[str]) -> tuple[Scenario, list[str]]:
    """Return a world without its unusable and unused places from index `first` on, and the used ones' problems."""
    used = {stop.place for task in scenario.tasks for stop in task.stops}
    used |= {dock.place for dock in scenario.docks} | {command.place for command in scenario.commands}
    while True:
        found = []
        names, dropped = [place.name for place in scenario.places], set()
        for index, why in of_places(staged(scenario)[0], first):
            place = f"the place {spell(names[index])}"
            if names[index] in used:
                found.append(f"map: {place}: {why}; an entry of places with that name replaces it")
            else:
                notes.append(f"not imported: {place}: {why}")
                dropped.add(index)
        if not dropped:
            return scenario, found
        scenario = replace(scenario, places=[each for at, each in enumerate(scenario.places) if at not in dropped])


def of_places(problems: Sequence[str], first: int) -> list[tuple[int, str]]:
    """Return the problems of the map's places, each as the index of its place and the rest of the sentence."""
    matches = map(_PLACE.match, problems)
    return [(int(match[1]), match[2]) for match in matches if match and int(match[1]) >= first]
