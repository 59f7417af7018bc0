"""What territories add to a world: the time for which a robot may work out of radio range, and its check."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import ClassVar

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.extensions import CheckRow, WorldCheck, WorldExtension
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.territories.checks.apart import apart_problems


class TerritoryWorld(WorldExtension):
    checks: ClassVar[Mapping[CheckRow, WorldCheck]] = {
        CheckRow.TIME_APART: apart_problems,
    }

    def configured(
        self, scenario: Scenario, members: Sequence[PlacedRobot], configs: Sequence[AgentConfig]
    ) -> Sequence[AgentConfig]:
        return [replace(config, apart=scenario.control.apart_s) for config in configs]


EXTENSION = TerritoryWorld()
