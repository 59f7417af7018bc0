"""Enables right of way in worlds with walls, routes or scanners."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.right_of_way.component import RightOfWay


def equipment(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Iterator[Equipment]:
    if len(robots) > 1 or scenario.control.starts == "anywhere":
        yield Equipment(RightOfWay, None, keeps_files=False)
