"""The system for routes of waypoints."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import label_problems
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import robot_names


class RoutesSystem(System):
    def check(self, scenario: Scenario) -> Iterator[str]:
        """Check the routes, except for the positions of their waypoints."""
        mission, expect, names = scenario.mission, scenario.expect, robot_names(scenario)
        for label, route in mission.routes_m.items():
            yield from label_problems("mission.routes_m", [label], names)
            if not route:
                yield f"mission.routes_m.{label} is empty, must have at least one waypoint"
            if label in mission.goals_m:
                yield f"mission.goals_m.{label} is given, but {label} has a route; make the goal its last waypoint"
        if not mission.routes_m:
            for field, given in (("stay_s", mission.stay_s is not None), ("repeat", mission.repeat)):
                if given:
                    yield f"mission.{field} is given, but mission.routes_m is missing: there is no route"
            if expect.visited_at_least is not None:
                yield "expect.visited_at_least is given, but mission.routes_m is missing: there is no route"
        elif mission.repeat and expect.arrived_within_m is not None:
            yield "expect.arrived_within_m is given, but routes that repeat have no end; use expect.visited_at_least"

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.routes.component import RouteComponent, route_of

        route = route_of(scenario, robot)
        return Equipment(RouteComponent, route, keeps_files=False) if route is not None else None

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.routes.judge import RoutesJudge

        if scenario.mission.routes_m:
            yield RoutesJudge(scenario, robots, tell)

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.routes.status import read

        return read(entries)


SYSTEM = RoutesSystem()
