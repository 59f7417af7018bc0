"""Adapts a world for an interactive session: no end, and an operator for the user."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import chain, count

from msgspec import structs

from swarm_consensus.scenario import LARGEST, Agreement, Expect, Operator, Scenario, Security
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.roster import robot_names

PLAYER = "player"


@dataclass(frozen=True, slots=True)
class Playable:
    """An adapted world."""

    scenario: Scenario
    operator: str  # the user's name in the log; '' if the robots cannot take orders
    problem: str = ""  # why they cannot


def playable(scenario: Scenario) -> Playable:
    """Add an administrator and, if the world lacks them, a log and keys.

    The user is a new operator, so that scripted commands and revocations do not interfere. Frames stay unauthenticated
    if they were; orders are always signed. Only expectations that no order can break are kept.
    """
    endless = structs.replace(scenario, duration_s=LARGEST, expect=Expect(contacts=0, inside_fence=True))
    taken = {*robot_names(scenario), *(each.name for each in scenario.operators)}
    name = next(each for each in chain([PLAYER], (f"{PLAYER}_{number}" for number in count(2))) if each not in taken)
    commanded = structs.replace(
        endless,
        agreement=scenario.agreement or Agreement(),
        security=scenario.security or Security("none"),
        operators=[*scenario.operators, Operator(name, "administrator")],
    )
    problems = check(commanded)
    return Playable(endless, "", problems[0]) if problems else Playable(commanded, name)
