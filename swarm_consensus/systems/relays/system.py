"""The system for relays."""

from collections.abc import Iterator, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import goal_named, is_external, is_listed, robot_names


def relays_of(scenario: Scenario) -> tuple[int, ...]:
    """Return the indices of the relays. If none is named, the robots that ``go_to`` gives no goal stand in."""
    mission, names = scenario.mission, robot_names(scenario)
    if mission.relays or mission.behaviour != "go_to":
        return tuple([index for index, name in enumerate(names) if is_listed(name, mission.relays)])
    idle = [name for name in names if goal_named(mission, name) is None and not is_external(scenario, name)]
    return tuple([names.index(name) for name in idle if name != mission.base])


class RelaysSystem(System):
    def check(self, scenario: Scenario) -> Iterator[str]:
        if scenario.mission.relays:
            from swarm_consensus.systems.relays.checks import problems

            yield from problems(scenario)

    def notes(self, scenario: Scenario) -> Iterator[str]:
        if scenario.mission.relays:
            from swarm_consensus.systems.relays.checks import notes

            yield from notes(scenario)

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        relays = relays_of(scenario)
        if robot_names(scenario).index(robot.name) not in relays:
            return None
        from swarm_consensus.systems.relays.component import RelayComponent

        return Equipment(RelayComponent, relays, keeps_files=False)

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.relays.judge import RelaysJudge

        if scenario.mission.relays:
            yield RelaysJudge(relays_of(scenario))


SYSTEM = RelaysSystem()
