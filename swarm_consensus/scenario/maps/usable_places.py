"""Validates a world with a map's places, which were drawn for other vehicles and are not in the user's file."""

from __future__ import annotations

from msgspec.structs import replace

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import staged
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.syntax.references import of_places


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
