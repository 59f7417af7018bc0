"""Whether the robots of a valid world can carry out its mission, for ``swarm check`` and ``swarm run``.

Parsing does not ask this: a real radio may reach farther than the file says, and a stored run must still open.
"""

from __future__ import annotations

from itertools import chain, islice

import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Mission, Scenario
from swarm_consensus.scenario.checks.arrivals import link_warnings
from swarm_consensus.scenario.checks.paths import start_of
from swarm_consensus.scenario.checks.quorum import Standstill, standstills
from swarm_consensus.scenario.checks.targets import target_warnings
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.scenario.roster import goal_named, names_of


def progress_warnings(scenario: Scenario, source: str, simulated: bool = False) -> list[str]:
    """Return warnings of robots that cannot start and of points that they cannot reach, each with the file's name.

    A world that waits for an ``arm`` order is right on hardware, so it gets a warning only if it is `simulated`.

    Raises
    ------
    InputError
        If no robot can ever move, unless that may be what the file is for.
    """
    stopped = [*standstills(scenario)]
    if stopped and stopped[0].certain and not _may_be_intended(scenario, stopped[0]):
        raise InputError([f"{source}: {stopped[0].sentence}"])
    if simulated and not scenario.armed and not any(command.order == "arm" for command in scenario.commands):
        stopped.append(Standstill("armed is false and commands has no arm order: no robot moves until you arm it"))
    found = chain([each.sentence for each in stopped], link_warnings(scenario), target_warnings(scenario))
    warnings = [*islice(found, PROBLEMS + 1)]
    if len(warnings) > PROBLEMS:
        warnings[-1] = f"there are more warnings than the limit of {PROBLEMS} listed"
    return [f"{source}: {warning}" for warning in warnings]


def _may_be_intended(scenario: Scenario, standstill: Standstill) -> bool:
    """Return whether the world may test an injected fault, or a network of stationary robots."""
    if _expects_travel(scenario):
        return False
    computes = any((scenario.quantities, scenario.choices, scenario.decisions, scenario.systems, scenario.agreement))
    return standstill.injected or (computes and scenario.mission == Mission())


def _expects_travel(scenario: Scenario) -> bool:
    within = scenario.expect.arrived_within_m
    goals = [(entry, goal_named(scenario.mission, name)) for entry in scenario.robots for name in names_of(entry)]
    return bool(scenario.expect.visited_at_least) or (
        within is not None
        and any(goal and start_of(entry).distance(shapely.Point(goal[:2])) > within for entry, goal in goals)
    )
