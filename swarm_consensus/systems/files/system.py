"""The system for the distribution and activation of a signed file."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.files.schema import Bundle


class FilesSystem(System):
    world_keys = {"bundle": Bundle | None}

    def uses_log(self) -> bool:
        return True

    def check(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.files.checks import problems

        return problems(scenario)

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        """Return the settings if the world has a bundle, and a log to activate it."""
        from swarm_consensus.systems.files.component import FilesComponent
        from swarm_consensus.systems.files.configuration import bundle_of

        config = bundle_of(scenario, robot.name)
        return Equipment(FilesComponent, config) if config is not None and scenario.agreement is not None else None

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.files.judge import BundleJudge

        if scenario.bundle is not None:
            yield BundleJudge(scenario, robots, tell)

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.files.status import read

        return read(entries)


SYSTEM = FilesSystem()
