"""The system for a replicated log with named locks, and the mesh that carries it."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.shared_log.schema import Agreement


class SharedLogSystem(System):
    world_keys = {"agreement": Agreement | None}

    def uses_log(self) -> bool:
        return True

    def check_sizes(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.shared_log.checks import count_problems

        return count_problems(scenario)

    def check(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.shared_log.checks import problems

        return problems(scenario)

    def notes(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.shared_log.checks import notes

        return notes(scenario)

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.shared_log.configuration import log_config_of
        from swarm_consensus.systems.shared_log.layout import layout_of

        log = log_config_of(scenario)
        if log is not None and layout_of(scenario).is_one:  # otherwise another system hosts the log
            from swarm_consensus.systems.shared_log.component import LogComponent

            founders = log.config(len(robots) + len(log.computers))
            return Equipment(LogComponent, log, keeps_files=False, founders=founders)
        return None

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.shared_log.judge import LogJudge
        from swarm_consensus.systems.shared_log.layout import layout_of

        if scenario.agreement is not None and layout_of(scenario).is_one:  # squads have their own evaluator
            yield LogJudge(scenario, robots)

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.shared_log.status import read

        return read(entries)


SYSTEM = SharedLogSystem()
