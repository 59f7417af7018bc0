"""The part of a world file that also describes a real site."""

from __future__ import annotations

from msgspec import structs

from swarm_consensus.scenario import Scenario


def without_script(scenario: Scenario) -> Scenario:
    """Return a scenario without what happens only in a simulation, so that no report of a real sortie shows it.

    Users' systems are left out too, since their evaluators need the simulation.
    """
    scripted = ("pedestrians", "faults", "notices", "gusts", "lies", "commands", "attackers", "systems")
    return structs.replace(
        scenario,
        obstacles=[each for each in scenario.obstacles if each.known],
        radio=structs.replace(scenario.radio, partitions=[]),
        sortie=None,
        **{key: [] for key in scripted},
    )
