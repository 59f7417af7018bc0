"""The system for consensus on measured quantities."""

from collections.abc import Iterator, Sequence
from typing import Any

import msgspec

from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Expect, Scenario
from swarm_consensus.scenario.basics import multiplied
from swarm_consensus.scenario.partly import each_sure
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.estimates.schema import Lie, Quantity

_MOST_LIES = 3  # in the summary


class EstimatesSystem(System):
    world_keys = {"quantities": list[Quantity], "lies": list[Lie]}
    plots_every_tick = False

    def check_sizes(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.estimates.checks import count_problems

        return count_problems(scenario)

    def check(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.estimates.checks import expect_problems, lie_problems, problems

        return each_sure((problems, lie_problems, expect_problems), scenario)

    def check_links(self, scenario: Scenario, links: Any) -> Iterator[str]:
        from swarm_consensus.systems.estimates.checks import link_problems

        return link_problems(scenario, links)

    def scaled(self, scenario: Scenario, size: float, pace: float) -> Scenario:
        """Scale the quantities that are lengths."""
        lengths = {each.name for each in scenario.quantities if each.source in ("position", "altitude")}
        return msgspec.structs.replace(
            scenario,
            quantities=[_quantity(each, size) if each.name in lengths else each for each in scenario.quantities],
            lies=[_lie(each, size, pace) if each.quantity in lengths else each for each in scenario.lies],
            expect=_expect(scenario.expect, size, lengths),
        )

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.estimates.component import EstimatesComponent
        from swarm_consensus.systems.estimates.configuration import quantities_of

        quantities = quantities_of(scenario, robot, ROBOTS if scenario.control.starts == "anywhere" else len(robots))
        if quantities:
            readings = sum(each.reading is not None for each in quantities)
            return Equipment(EstimatesComponent, quantities, readings, keeps_files=False)
        return None

    def devices(self, site: Any) -> Iterator[Any]:
        from swarm_consensus.systems.estimates.configuration import SENSED
        from swarm_consensus.systems.estimates.device import Liars, QuantitySensors, ValueRecorder

        scenario = site.scenario
        sensed = [quantity for quantity in scenario.quantities if quantity.source in SENSED]
        if sensed:
            yield QuantitySensors(sensed, site.robots, site.rngs["readings"])
        if scenario.lies:
            yield Liars(scenario, site.robots, site.rngs["lies"])
        if scenario.quantities:
            yield ValueRecorder(scenario)

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.estimates.judge import EstimatesJudge

        if scenario.quantities:
            yield EstimatesJudge(scenario, robots)

    def summary(self, scenario: Scenario) -> Iterator[str]:
        yield from (f"agrees on {quantity.name} ({quantity.law})" for quantity in scenario.quantities)
        yield from (f"{lie.robot} lies about {lie.quantity} ({lie.kind})" for lie in scenario.lies[:_MOST_LIES])

    def pictures(self, scenario: Scenario, series: Any) -> tuple[str, Sequence[Any]]:
        from swarm_consensus.systems.estimates.judge import pictures

        return "Quantities", [*pictures(scenario, series)]


def _quantity(quantity: Quantity, size: float) -> Quantity:
    return msgspec.structs.replace(quantity, biases=multiplied(quantity.biases, size))


def _lie(lie: Lie, size: float, pace: float) -> Lie:
    lengths = {name: multiplied(getattr(lie, name), size) for name in ("value", "amplitude", "other")}
    return msgspec.structs.replace(lie, **lengths, rate_per_s=multiplied(lie.rate_per_s, size / pace))


def _expect(expect: Expect, size: float, lengths: set[str]) -> Expect:
    bounds = {
        field: {name: multiplied(bound, size) if name in lengths else bound for name, bound in given.items()}
        for field in ("agreed_within", "apart_by", "mean_within")
        if (given := getattr(expect, field))
    }
    return msgspec.structs.replace(expect, **bounds)


SYSTEM = EstimatesSystem()
