"""Enables the shared map on all robots if any has a scanner."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.shared_map.component import SharedMapComponent


def equipment(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Iterator[Equipment]:
    if any(each.model.scanners for each in robots):
        yield Equipment(SharedMapComponent, scenario.shared_map.budget_bytes_s, keeps_files=False)
