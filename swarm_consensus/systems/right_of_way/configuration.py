"""Enables right of way for robots with goals of their own among walls."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import widest
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.right_of_way.component import RightOfWay


def equipment(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Iterator[Equipment]:
    if scenario.obstacles and len(robots) > 1:
        yield Equipment(RightOfWay, widest(scenario), keeps_files=False)
