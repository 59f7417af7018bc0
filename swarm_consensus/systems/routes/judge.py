"""Evaluator for routes: counts the waypoints that each robot visited, by ground truth."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

import numpy as np
import shapely

from swarm_consensus.evaluation.judge import Expectation, Judge, Tell
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import free_regions
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.routes.component import Route, route_of
from swarm_consensus.systems.routes.status import SkippedWaypoints
from swarm_consensus.utilities.arrays import length

WITHIN = 0.5  # m, arrival tolerance, which allows for tracking error


class RoutesJudge(Judge):
    """Counts a waypoint as visited once the robot has stayed there for the required time."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._expected, self._tell = scenario.expect.visited_at_least, tell
        found = [(index, robot, route_of(scenario, robot)) for index, robot in enumerate(robots)]
        self._routes = [(index, robot, _reachable(scenario, robot, route)) for index, robot, route in found if route]
        self._visited = dict.fromkeys([index for index, _, _ in self._routes], 0)
        self._stayed = dict(self._visited)  # ticks at the current waypoint
        self._next, self._skipped = dict(self._visited), dict(self._visited)
        self._reports: dict[int, SkippedWaypoints | None] = {}  # the last of each robot

    def look(self, record: TickRecord) -> None:
        for index, robot, route in self._routes:
            status, count = record.status[index], len(route.places)
            if status is not None and (report := status.report_of(SkippedWaypoints)) != self._reports.get(index):
                self._reports[index] = report
                if report is not None:
                    self._tell(record.time, f"{robot.name} {report.warnings()[0]}")
                    self._skipped[index] += 1
                    self._next[index] += self._next[index] % count == report.last
            if not record.alive[index] or (self._next[index] >= count and not route.repeats):
                continue
            apart = record.truth.position[index] - route.places[self._next[index] % count]
            if length(apart[: robot.model.dims]) < WITHIN:
                self._stayed[index] += 1
                if self._stayed[index] > route.stay:
                    self._visited[index], self._stayed[index] = self._visited[index] + 1, 0
                    self._next[index] += 1

    def findings(self) -> Iterator[Expectation]:
        """Evaluate the robot with the fewest visits."""
        if self._expected is not None:
            last = min(self._routes, key=lambda each: self._visited[each[0]])
            least = self._visited[last[0]]
            held = least >= self._expected
            yield Expectation("visited_at_least", f"at least {self._expected}", str(least), held, last[1].name)

    def metrics(self) -> dict[str, Any]:
        """Return the number of waypoints that each robot visited, and that it skipped."""
        counts = {"visited": self._visited, "skipped": self._skipped}
        return {key: {robot.name: each[index] for index, robot, _ in self._routes} for key, each in counts.items()}


def _reachable(scenario: Scenario, robot: PlacedRobot, route: Route) -> Route:
    """Move each waypoint that is too near a wall to the nearest point that the robot can reach."""
    free, places = shapely.union_all(free_regions(scenario, robot.model)), []
    for place in route.places:
        nearest = shapely.get_coordinates(shapely.shortest_line(free, shapely.Point(place[:2])))
        places.append(np.concatenate((nearest[0], place[2:])) if len(nearest) else place)
    return replace(route, places=tuple(places))
