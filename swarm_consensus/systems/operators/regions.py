"""Finds goals in closed-off regions. Only a ground station checks this, since it takes too long for a robot's tick."""

from __future__ import annotations

from functools import cached_property

import shapely

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import start_regions
from swarm_consensus.scenario.roster import names_of, robot_names
from swarm_consensus.systems.operators.feasibility import place_name
from swarm_consensus.systems.operators.order_syntax import waypoints, words_of
from swarm_consensus.systems.operators.roles import Order, concerns

NEAR = 0.1  # m, by which the polygon of a region may fall short of the free space at a corner


class Regions:
    """Checks that a path leads from each addressed robot's start to each goal.

    With ``control.starts: anywhere``, the starts in the world file are true only if the swarm `is_simulated`.
    """

    def __init__(self, scenario: Scenario, is_simulated: bool) -> None:
        self._scenario = scenario
        self._applies = bool(scenario.obstacles) and (is_simulated or scenario.control.starts == "file")

    def __call__(self, given: Order) -> str:
        """Return why a robot cannot reach a goal or waypoint, or ''."""
        for point in waypoints(words_of(given)) if self._applies else ():
            spot = shapely.Point(point[:2])
            for robot, name in enumerate(robot_names(self._scenario)):
                moves = concerns(given, robot) and name != self._scenario.mission.base
                if moves and not any(part.distance(spot) <= NEAR for part in self._parts[name]):
                    return f"{place_name(given, point)} is closed off from {name}: choose another place or robot"
        return ""

    @cached_property
    def _parts(self) -> dict[str, list[shapely.Polygon]]:
        """The parts of the free space in which each robot may have started."""
        entries = zip(self._scenario.robots, start_regions(self._scenario), strict=True)
        return {name: parts for entry, (_, parts) in entries for name in names_of(entry)}
