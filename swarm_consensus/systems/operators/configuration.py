"""From the world file to the robots' settings for operators."""

from __future__ import annotations

from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.operators.component import OperatorConfig
from swarm_consensus.systems.operators.feasibility import goals_and_sites


def orders_of(scenario: Scenario) -> OperatorConfig:
    return OperatorConfig(*goals_and_sites(scenario), behaviour=scenario.mission.behaviour)
