"""The system for zones and doors."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.zones.schema import DoorSpec


class ZonesSystem(System):
    world_keys = {"doors": list[DoorSpec]}

    def uses_log(self) -> bool:
        return True

    def check_paths(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.zones.checks import lane_problems

        return lane_problems(scenario)

    def notes(self, scenario: Scenario) -> Iterator[str]:
        has_lanes = any(zone.direction_rad is not None for zone in scenario.zones)
        if has_lanes and any(model.dims == 3 for model in models_of(scenario)):
            yield "zones has one-way lanes, which apply only to rovers; multirotors fly in any direction"

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.zones.component import ZonesComponent

        return Equipment(ZonesComponent, None, keeps_files=False)

    def devices(self, site: Any) -> Iterator[Any]:
        from swarm_consensus.systems.zones.device import DoorExecutor

        if any(zone.door for zone in site.scenario.zones):
            yield DoorExecutor(site)

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.zones.judge import ZonesJudge

        yield ZonesJudge(scenario, robots, tell)

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.zones.status import read

        return read(entries)


SYSTEM = ZonesSystem()
