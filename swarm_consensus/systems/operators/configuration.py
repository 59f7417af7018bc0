"""From the world file to the robots' settings for operators."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.operators.component import OperatorConfig, OperatorsComponent
from swarm_consensus.systems.operators.feasibility import goals_and_sites


def orders_of(scenario: Scenario) -> OperatorConfig:
    return OperatorConfig(scenario.armed, *goals_and_sites(scenario), behaviour=scenario.mission.behaviour)


def equipment(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Iterator[Equipment]:
    """Yield the settings if an operator has a role, and the world has authentication and a log."""
    may = any(operator.role is not None for operator in scenario.operators)
    obeys = may and scenario.security is not None and scenario.agreement is not None
    if obeys:
        yield Equipment(OperatorsComponent, orders_of(scenario))
