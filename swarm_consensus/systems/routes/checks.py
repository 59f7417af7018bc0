"""World-file validation of routes and their expectations."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.robots import label_problems
from swarm_consensus.scenario.roster import robot_names


def problems(scenario: Scenario) -> Iterator[str]:
    """Check the routes, except for the positions of their waypoints."""
    mission, expect, names = scenario.mission, scenario.expect, robot_names(scenario)
    for label, route in mission.routes_m.items():
        yield from label_problems("mission.routes_m", label, names)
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


PROBLEMS = (problems,)
