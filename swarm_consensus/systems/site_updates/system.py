"""The system that lets the site of a running fleet change."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot

if TYPE_CHECKING:
    from swarm_consensus.systems.site_updates.library import FolderWorld


class SiteUpdatesSystem(System):
    def __init__(self) -> None:
        # of the last call, since all robots of a scenario share the world
        self._last: tuple[Scenario, Sequence[PlacedRobot], FolderWorld] | None = None

    def uses_log(self) -> bool:
        return True

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.scenario.fingerprint import takes_updates
        from swarm_consensus.systems.site_updates.component import SiteUpdatesComponent
        from swarm_consensus.systems.site_updates.library import FolderWorld

        if not takes_updates(scenario):
            return None
        last = self._last
        if last is None or last[0] is not scenario or last[1] is not robots:
            last = self._last = scenario, robots, FolderWorld(scenario, robots)
        return Equipment(SiteUpdatesComponent, last[2])

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.site_updates.status import read

        return read(entries)

    def describe_entry(self, machine: str, data: bytes) -> str:
        from swarm_consensus.systems.site_updates.machine import SITE, described

        return described(data) if machine == SITE else ""


SYSTEM = SiteUpdatesSystem()
