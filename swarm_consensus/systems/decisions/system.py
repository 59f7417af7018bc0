"""The system for decisions that tolerate Byzantine robots."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.decisions.schema import DecisionSpec


class DecisionsSystem(System):
    world_keys = {"decisions": list[DecisionSpec]}

    def check_sizes(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.decisions.checks import count_problems

        return count_problems(scenario)

    def check(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.decisions.checks import problems

        return problems(scenario)

    def notes(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.decisions.checks import notes

        return notes(scenario)

    def fixed_roster(self, scenario: Scenario) -> Iterator[str]:
        if scenario.decisions:
            yield "the quorum of decisions is a share of a fixed set of voters"

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.decisions.component import DecisionsComponent
        from swarm_consensus.systems.decisions.configuration import decisions_of

        config = decisions_of(scenario, robot.name)
        return Equipment(DecisionsComponent, config) if config is not None else None

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.decisions.judge import DecisionsJudge

        if scenario.decisions:
            yield DecisionsJudge(scenario, robots, tell)

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.decisions.status import read

        return read(entries)


SYSTEM = DecisionsSystem()
