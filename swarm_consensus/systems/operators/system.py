"""The system for operators' signed orders and roles, and simulated attackers."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.operators.schema import Attacker, CommandSpec, Operator


class OperatorsSystem(System):
    world_keys = {"operators": list[Operator], "commands": list[CommandSpec], "attackers": list[Attacker]}

    def uses_log(self) -> bool:
        return True

    def check(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.operators.checks import problems

        return problems(scenario)

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        """Return the settings if an operator has a role, and the world has authentication."""
        if scenario.security is None or all(operator.role is None for operator in scenario.operators):
            return None
        if scenario.agreement is None:
            from swarm_consensus.systems.operators.direct_component import DirectOrdersComponent

            return Equipment(DirectOrdersComponent, None)
        from swarm_consensus.systems.operators.component import OperatorsComponent
        from swarm_consensus.systems.operators.configuration import orders_of

        return Equipment(OperatorsComponent, orders_of(scenario))

    def devices(self, site: Any) -> Iterator[Any]:
        from swarm_consensus.systems.operators.device import Attackers, GroundStations

        if site.scenario.operators:
            yield GroundStations(site.scenario)
        if site.scenario.attackers:
            yield Attackers(site.scenario, site.robots, site.rngs["strangers"])

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.operators.judge import OrdersJudge

        if scenario.operators:
            yield OrdersJudge(scenario, robots, tell)

    def sheets(self, metrics: Mapping[str, Any]) -> Iterator[Any]:
        from swarm_consensus.systems.operators.judge import sheets

        return sheets(metrics)

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.operators.status import read

        return read(entries)


SYSTEM = OperatorsSystem()
