"""The operators that ``swarm fleet make`` gives a world without any, so that every fleet can be armed and halted."""

from __future__ import annotations

from collections.abc import Collection
from itertools import chain, count

from msgspec import structs

from swarm_consensus.ground_station.fleet.world_text import with_keys
from swarm_consensus.scenario import Scenario, Security
from swarm_consensus.scenario.roster import is_external, robot_names, roster_names
from swarm_consensus.systems.operators.public import Operator

ADMINISTRATOR = "admin"
DISPATCHER = "gateway"  # signs tasks for the gateway, whose computer thus needs no administrator's key


def with_administrator(scenario: Scenario) -> Scenario:
    """Return a world as its fleet runs it: with the default operators, unless it has its own."""
    if scenario.operators:
        return scenario
    taken = roster_names(scenario)
    operators = [Operator(_unused(ADMINISTRATOR, taken), "administrator")]
    if scenario.agreement is not None:
        operators.append(Operator(_unused(DISPATCHER, taken), "operator"))
    external = scenario.external
    if external.takeover or any(is_external(scenario, name) for name in robot_names(scenario)):
        external = structs.replace(external, unsigned_goals=True)  # the programs on board keep their goals
    return structs.replace(scenario, operators=operators, security=scenario.security or Security(), external=external)


def text_with_administrator(text: str, scenario: Scenario) -> str:
    """Return the text of a world with the keys that `with_administrator` adds."""
    if scenario.operators:
        return text
    deployed = with_administrator(scenario)
    added: dict[str, object] = {"operators": [{"name": each.name, "role": each.role} for each in deployed.operators]}
    if scenario.security is None:
        added["security"] = {"seal": "identity"}
    if deployed.external.unsigned_goals:
        added["external"] = {"unsigned_goals": True}
    return with_keys(text, added)


def _unused(name: str, taken: Collection[str]) -> str:
    return next(each for each in chain([name], (f"{name}_{number}" for number in count(2))) if each not in taken)
