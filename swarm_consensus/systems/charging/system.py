"""The system for batteries, docks and their leases."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.partly import each_sure
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.charging.schema import Claims, Dock


class ChargingSystem(System):
    world_keys = {"docks": list[Dock], "claims": Claims | None}
    plots_every_tick = False

    def uses_log(self) -> bool:
        return True

    def check_sizes(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.charging.checks import count_problems

        return count_problems(scenario)

    def check(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.charging.checks import battery_problems, dock_problems, problems

        return each_sure((battery_problems, problems, dock_problems), scenario)

    def check_places(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.charging.checks import place_problems

        return place_problems(scenario)

    def check_paths(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.charging.checks import path_problems, patrol_problems

        return each_sure((patrol_problems, path_problems), scenario)

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.charging.component import ChargingComponent
        from swarm_consensus.systems.charging.configuration import claims_of, permits_of

        claims, permits = claims_of(scenario), permits_of(scenario)
        if (claims or permits) is not None and scenario.battery is not None:
            return Equipment(
                ChargingComponent if claims else ChargingComponent.with_log, claims or permits, keeps_files=False
            )
        return None

    def devices(self, site: Any) -> Iterator[Any]:
        from swarm_consensus.scenario.identities import verifier_of
        from swarm_consensus.systems.charging.device import DockArbiters, Docks

        scenario = site.scenario
        if scenario.docks:
            arbiters = DockArbiters(scenario)
            yield arbiters
            yield Docks(scenario.docks, len(site.robots), verifier_of(scenario), arbiters.stations)

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.charging.judge import BatteryJudge, DockJudge

        if scenario.battery is not None:
            yield BatteryJudge(scenario, robots, tell)
        if scenario.docks or scenario.mission.points_m:
            yield DockJudge(scenario, robots, tell)

    def pictures(self, scenario: Scenario, series: Any) -> tuple[str, Sequence[Any]]:
        from swarm_consensus.systems.charging.judge import pictures

        return "Energy", [*pictures(scenario, series)]

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.charging.status import read

        return read(entries)


SYSTEM = ChargingSystem()
