"""The operators of a scenario: what each robot is told of what they may order."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.operators.component import OperatorConfig, OperatorsComponent
from swarm_consensus.systems.operators.places import goals_and_sites


def orders_of(scenario: Scenario) -> OperatorConfig:
    """Return what all robots are told."""
    return OperatorConfig(scenario.armed, *goals_and_sites(scenario))


def equipment(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Iterator[Equipment]:
    """Return what a robot is told of operators; None if nobody may order anything, or no log rules on it."""
    may = any(operator.role is not None for operator in scenario.operators)
    obeys = may and scenario.security is not None and scenario.agreement is not None
    if obeys:
        yield Equipment(OperatorsComponent, orders_of(scenario))
