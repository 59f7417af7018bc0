"""The checks of ``swarm preflight``, repeated for the console. The caller passes the time, in s."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from swarm_consensus.ground_station.preflight.checks import Problem
from swarm_consensus.ground_station.preflight.readiness import Readiness
from swarm_consensus.ground_station.preflight.report import check_list, clock_offsets, swarm_problems
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.life.life_cycle import ON_GROUND
from swarm_consensus.robot.messages import LifeState, Status

AT_ONCE = 8  # robots that measure at the same time
AGAIN_S = 5.0  # from a robot's report until it is asked again
WAIT_S = 10.0  # for a report, which takes about 4 s
_ON_GROUND = ON_GROUND | {LifeState.LANDED}


@dataclass(frozen=True, slots=True)
class LocalWorld:
    """The desk's world file: the robots' configurations, its `digest` and its `settings_digest`."""

    configs: Sequence[AgentConfig]
    text: str
    settings: str


class LivePreflight:
    """Decides which robots measure, and evaluates their reports.

    A robot that measures decodes every frame twice, and with 100 robots sends 6 kB/s. A drone in the air is therefore
    never asked. Any other robot is asked when it appears, and again only while it is stopped or a check fails.
    """

    def __init__(self, world: LocalWorld) -> None:
        self.world = world  # may be replaced by one with a longer roster
        self._asked: dict[str, float] = {}  # robots that are measuring, and since when
        self._answered: dict[str, float] = {}  # when each has last reported, or its report was given up
        self._reports: dict[str, Readiness] = {}
        self._problems: dict[str, list[Problem]] = {}
        self._outdated: list[str] = []  # robots to evaluate, the most urgent first
        self._running: Mapping[str, Status] = {}

    def ask(self, running: Mapping[str, Status], now: float) -> set[str]:
        """Return the robots that should be measuring, given the statuses of those that are running."""
        self._running = running
        configs = self._configs()
        grounded = [name for name in running if configs[name].vehicle.dims == 2 or running[name].state in _ON_GROUND]
        for name in [name for name in self._answered if name not in grounded]:
            del self._answered[name]
            if self._reports.pop(name, None) is not None:
                self._outdated.insert(0, name)
        for name, since in list(self._asked.items()):
            if name not in grounded or now - since >= WAIT_S:
                self._answered[name] = now
                del self._asked[name]
        due = [name for name in grounded if name not in self._asked and self._is_due(name, now)]
        due.sort(key=lambda name: self._answered.get(name, -math.inf))
        self._asked |= dict.fromkeys(due[: AT_ONCE - len(self._asked)], now)
        return set(self._asked)

    def _is_due(self, name: str, now: float) -> bool:
        if name not in self._answered:
            return True
        passed = name in self._reports and not any(each.red for each in self._problems.get(name, ()))
        return now - self._answered[name] >= AGAIN_S and (self._running[name].is_stopped or not passed)

    def take(self, report: Readiness, now: float) -> None:
        """Note a robot's measurements. The others' clock offsets depend on them too."""
        name = report.robot
        if self._asked.pop(name, None) is not None:
            self._reports[name], self._answered[name] = report, now
            self._outdated = list(dict.fromkeys((name, *self._outdated, *self._reports)))

    def evaluate(self) -> tuple[str, list[tuple[bool, str]]] | None:
        """Return one robot whose results may have changed, and its `check_list`; None if there is none.

        The list is empty once the robot has taken off or fallen silent. One call takes a few ms with 100 robots.
        """
        if not self._outdated:
            return None
        name, world = self._outdated.pop(0), self.world
        if name not in self._reports:
            return name, []
        config, status = self._configs()[name], self._running[name]
        if status.state not in _ON_GROUND:  # it may have moved out of range of its first neighbours
            maintained = frozenset(robot for robot in config.start_links if config.names[robot] in status.held)
            config = replace(config, start_links=maintained)
        found = self._problems[name] = swarm_problems(self._reports, [config], world.text, "", world.settings)[name]
        return name, check_list(self._reports[name], clock_offsets(self._reports).get(name), found)

    def _configs(self) -> dict[str, AgentConfig]:
        return {config.roster[config.index].name: config for config in self.world.configs}
