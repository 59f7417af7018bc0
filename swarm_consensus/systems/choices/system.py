"""The system for distributed optimisation of a speed, a map or shares of power."""

from collections.abc import Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.choices.schema import Choice, unused_defaults


class ChoicesSystem(System):
    world_keys = {"choices": list[Choice]}
    plots_every_tick = False

    def check_sizes(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.choices.checks import count_problems

        return count_problems(scenario)

    def check(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.choices.checks import problems

        return problems(scenario)

    def scaled(self, scenario: Scenario, size: float, pace: float) -> Scenario:
        """Restore the fields that a choice does not use: they must keep their defaults."""
        return replace(scenario, choices=[replace(each, **unused_defaults(each.kind)) for each in scenario.choices])

    def fixed_roster(self, scenario: Scenario) -> Iterator[str]:
        if scenario.choices:
            yield "choices detect convergence, and divide a power limit, by a fixed number of robots"

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.choices import choices
        from swarm_consensus.systems.choices.component import ChoicesComponent
        from swarm_consensus.systems.choices.configuration import choices_of

        found = choices_of(scenario, robot, len(robots))
        if found:
            readings = sum(isinstance(each, choices.Chart) for each in found)
            return Equipment(ChoicesComponent, found, readings, keeps_files=False)
        return None

    def devices(self, site: Any) -> Iterator[Any]:
        from swarm_consensus.scenario.identities import verifier_of
        from swarm_consensus.systems.choices.configuration import choices_of
        from swarm_consensus.systems.choices.device import Charger, ChoiceRecorder, FieldSensors

        scenario, robots = site.scenario, site.robots
        mapped = [choice for choice in scenario.choices if choice.kind == "map"]
        if mapped:
            yield FieldSensors(mapped, site.rngs["readings"])
        for place, choice in enumerate(scenario.choices):
            if choice.kind == "power" and scenario.battery is not None:
                yield Charger(choice, place, scenario.battery.charge_w, verifier_of(scenario))
        if scenario.choices:
            yield ChoiceRecorder(choices_of(scenario, robots[0], len(robots)))

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.choices.judge import ChoiceJudge

        if scenario.choices:
            yield ChoiceJudge(scenario, robots)

    def summary(self, scenario: Scenario) -> Iterator[str]:
        return (f"chooses {choice.name} ({choice.kind})" for choice in scenario.choices)

    def pictures(self, scenario: Scenario, series: Any) -> tuple[str, Sequence[Any]]:
        from swarm_consensus.systems.choices.judge import pictures

        return "Choices", [*pictures(scenario, series)]


SYSTEM = ChoicesSystem()
