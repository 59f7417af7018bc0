"""The system for the shared map, which all robots keep if any has a scanner."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot


class SharedMapSystem(System):
    plots_every_tick = False

    def check(self, scenario: Scenario) -> Iterator[str]:
        used = {robot.vehicle for robot in scenario.robots}
        scans = any(vehicle.scanner for name, vehicle in scenario.vehicles.items() if name in used)
        for field in () if scans else ("map_known_share", "map_wrong_share"):
            if getattr(scenario.expect, field) is not None:
                yield f"expect.{field} is given, but no robot has a scanner: add vehicles.NAME.scanner, or remove it"

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.shared_map.component import SharedMapComponent

        if any(each.model.scanners for each in robots):
            return Equipment(SharedMapComponent, scenario.shared_map.budget_bytes_s, keeps_files=False)
        return None

    def devices(self, site: Any) -> Iterator[Any]:
        from swarm_consensus.scenario.identities import verifier_of
        from swarm_consensus.systems.shared_map.device import MapListener

        if any(robot.model.scanners for robot in site.robots):
            yield MapListener(verifier_of(site.scenario))

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.shared_map.judge import SharedMapJudge

        if any(robot.model.scanners for robot in robots):
            yield SharedMapJudge(scenario, robots, tell)

    def pictures(self, scenario: Scenario, series: Any) -> tuple[str, Sequence[Any]]:
        from swarm_consensus.systems.shared_map.judge import pictures

        return "Discovered map", [*pictures(scenario, series)]

    def sheets(self, metrics: Mapping[str, Any]) -> Iterable[Any]:
        from swarm_consensus.evaluation.explorer_account import explorer_sheets

        return explorer_sheets(metrics)

    def forecasts(self, scenario: Scenario) -> Iterable[str]:
        from swarm_consensus.systems.shared_map.forecast import door_advice, exploration_gain

        return [*door_advice(scenario), *exploration_gain(scenario)]

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.shared_map.status import read

        return read(entries)


SYSTEM = SharedMapSystem()
