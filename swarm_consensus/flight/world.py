"""What flight adds to a world: terrain, stacked flight, and the checks of these and of sorties."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import ClassVar

from swarm_consensus.flight.checks import sortie, stacking, terrain
from swarm_consensus.flight.site.terrain import terrain_in, with_bases
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.extensions import CheckRow, WorldCheck, WorldExtension
from swarm_consensus.scenario.placement import PlacedRobot


class FlightWorld(WorldExtension):
    checks: ClassVar[Mapping[CheckRow, WorldCheck]] = {
        CheckRow.TERRAIN_GRID: terrain.grid_problems,
        CheckRow.SORTIE: sortie.sortie_problems,
        CheckRow.TERRAIN_SITE: terrain.site_problems,
        CheckRow.STACKED_FLIGHT: stacking.stacking_problems,
        CheckRow.START_HEIGHT: terrain.low_start_problems,
        CheckRow.GOAL_HEIGHT: terrain.goal_height_problems,
        CheckRow.STACKED_SLOTS: stacking.slot_problems,
        CheckRow.STACKING_NOTES: stacking.stacking_notes,
        CheckRow.IMPLIED_STACKING: stacking.implied_stacking,
    }

    def completed(self, scenario: Scenario) -> Scenario:
        ground = None if any(terrain.grid_problems(scenario)) else terrain_in(scenario)
        return scenario if ground is None else with_bases(scenario, ground)

    def ground(self, scenario: Scenario) -> Terrain | None:
        return terrain_in(scenario)

    def configured(
        self, scenario: Scenario, members: Sequence[PlacedRobot], configs: Sequence[AgentConfig]
    ) -> Sequence[AgentConfig]:
        ground = terrain_in(scenario)
        return [replace(config, terrain=ground, stacked=stacking.is_stacked(scenario)) for config in configs]


EXTENSION = FlightWorld()
