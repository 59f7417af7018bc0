"""What scanners add to a world: their checks, and the people whom a robot allows for."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import ClassVar

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.config import PeopleModel
from swarm_consensus.scanners.checks import mounting, notes
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.extensions import CheckRow, WorldCheck, WorldExtension
from swarm_consensus.scenario.placement import PlacedRobot


class ScannerWorld(WorldExtension):
    checks: ClassVar[Mapping[CheckRow, WorldCheck]] = {
        CheckRow.SCANNER_MOUNTS: mounting.scanner_problems,
        CheckRow.OPEN_SPACE: mounting.open_space_warnings,
        CheckRow.SCANNER_NOTES: notes.sensing_notes,
    }

    def configured(
        self, scenario: Scenario, members: Sequence[PlacedRobot], configs: Sequence[AgentConfig]
    ) -> Sequence[AgentConfig]:
        if scenario.people is None:
            return configs
        people = PeopleModel(scenario.people.walking_speed_m_s, scenario.people.contact_speed_m_s)
        return [replace(config, people=people) for config in configs]


EXTENSION = ScannerWorld()
