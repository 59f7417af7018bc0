"""The shapes of a recording's markers. The live topics have the same ones, so one viewer layout shows both."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.evaluation.ground_map import MovingScenery, ground_of
from swarm_consensus.evaluation.maintained_links import MaintainedLinks
from swarm_consensus.robot.shapes import DrawnShape, body, links
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord


class MarkerRecord:
    """The map, each robot's body in its own frame, and the maintained links at each tick."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self.ground = ground_of(scenario)
        self.moving = MovingScenery(scenario)
        self.bodies = {
            f"{robot.name}/base_link": body(robot.name, robot.model.radius, flies=robot.model.dims == 3)
            for robot in robots
        }
        self._links = MaintainedLinks(len(robots))

    def look(self, record: TickRecord) -> None:
        """Follow the maintained links. Call it for every tick."""
        self._links.look(record)
        self._links.changes.clear()

    def links(self, record: TickRecord) -> DrawnShape:
        """Return the maintained links at the latest tick."""
        points = record.truth.position.tolist()
        return links("swarm", [(points[a], points[b]) for a, b in self._links.ends.T.tolist()])
