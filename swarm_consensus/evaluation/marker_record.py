"""The shapes of a recording's markers. The live topics have the same ones, so one viewer layout shows both."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from functools import cached_property
from typing import TypeAlias

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.ground_map import MovingScenery, ground_of
from swarm_consensus.robot.shapes import DrawnShape, body, links
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot

LinkChange: TypeAlias = tuple[int, int, int]  # tick, and the two robots whose maintained link begins or ends then


class MarkerRecord:
    """The map, each robot's body in its own frame, and the maintained links at each tick."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._scenario = scenario
        self.moving = MovingScenery(scenario)
        self.bodies = {
            f"{robot.name}/base_link": body(robot.name, robot.model.radius, flies=robot.model.dims == 3)
            for robot in robots
        }
        self._maintained: set[tuple[int, int]] = set()
        self._changes: deque[LinkChange] = deque()

    @cached_property
    def ground(self) -> list[DrawnShape]:
        """The map's shapes, built when the recording is written so that a large map does not delay the start."""
        return ground_of(self._scenario)

    def follow(self, changes: Sequence[LinkChange]) -> None:
        """Set the link changes of the whole run, in time order, before its first tick is written."""
        self._maintained, self._changes = set(), deque(changes)

    def links(self, tick: int, position: Array) -> DrawnShape:
        """Return the maintained links at a tick, for positions (n, 3), m. Ticks must not decrease between calls."""
        while self._changes and self._changes[0][0] <= tick:
            self._maintained ^= {self._changes.popleft()[1:]}
        points = position.tolist()
        return links("swarm", [(points[a], points[b]) for a, b in sorted(self._maintained)])
