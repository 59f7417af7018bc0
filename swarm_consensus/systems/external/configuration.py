"""From the world file to each robot's external inputs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import is_external, is_listed
from swarm_consensus.systems.external.component import ExternalConfig, ExternalControl


def equipment(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Iterator[Equipment]:
    external, rate = scenario.external, scenario.control.rate_hz
    if robot.name != scenario.mission.base and (
        is_external(scenario, robot.name) or is_listed(robot.name, external.takeover)
    ):
        settings = ExternalConfig(
            timeout=max(round(external.timeout_s * rate), 1),
            release=round(external.release_s * rate),
            patience=round(external.blocked_s * rate),
            takes_goals=external.unsigned_goals or not scenario.operators,
        )
        yield Equipment(ExternalControl, settings, keeps_files=False)
