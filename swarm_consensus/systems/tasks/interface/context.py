"""What the pricing and the execution of any kind of task know of their robot."""

from __future__ import annotations

from typing import Protocol

import shapely

from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.vehicle import pace
from swarm_consensus.systems.tasks.interface.checks import TaskChecks
from swarm_consensus.systems.tasks.model.deck import Deck
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.task import StoredTask
from swarm_consensus.utilities.arrays import Array

EMPTY_S = 20.0  # that a bid costs more with an empty battery than with a full one
BESIDE = 1.2  # m beyond its clearance, that a robot needs between its work and a territory


class BoardView(Protocol):
    """The attributes of `TaskBoard` that a kind of task may read. A snapshot replaces them, so do not keep them."""

    open: dict[int, OpenTask]
    held: dict[str, tuple[OpenTask, Part]]


class WorkerContext:
    """One robot's view of its work.

    Attributes
    ----------
    speed
        At which the robot expects to travel, m/s.
    seen
        The number of the newest task at its last round of bids.
    """

    def __init__(self, robot: RobotContext, board: BoardView, deck: Deck) -> None:
        config = robot.config
        self.robot = robot
        self.board = board
        self.deck = deck
        self.name = config.names[config.index]
        self.speed = pace(config.vehicle, config.roster[config.index].speed, config.rate)
        self.begin_anew()

    def begin_anew(self) -> None:
        """Forget the task numbers of a log that was set aside."""
        self.seen = 0
        self._avoided: dict[tuple[int, int], int] = {}  # by number and end of a part: tick until which it is left

    def cost(self, distance: float, charge: float | None) -> int:
        """Return the bid for a task that begins at a distance, m."""
        return 1 + round(10.0 * (distance / self.speed + (0.0 if charge is None else EMPTY_S * (1.0 - charge))))

    def avoid(self, number: int, end: int, tick: int, seconds: float) -> None:
        """Leave the part of a task that has this `end` to other robots for a while."""
        self._avoided = {key: until for key, until in self._avoided.items() if until > tick}
        self._avoided[number, end] = tick + round(seconds * self.robot.config.rate)

    def avoids(self, entry: OpenTask, part: Part, tick: int) -> bool:
        return self._avoided.get((entry.number, part.end), 0) > tick

    def is_enclosed(self, place: Array) -> bool:
        """Return whether a point, m, is in another robot's territory, or too near it for one of its own."""
        closed, within = self.robot.planner.excursion.closed, self.robot.clearance + BESIDE
        return bool(shapely.dwithin(closed, shapely.Point(place[:2]), within))

    def idle_robots(self, checks: TaskChecks, task: StoredTask, context: TickContext) -> list[str]:
        """Return the robots that will probably bid for a task too, with this one, in the order of the roster."""
        held, lost = self.board.held, context.neighbours.lost
        return [
            name
            for index, name in enumerate(self.robot.config.names)
            if name == self.name or (name not in held and index not in lost and checks.may_do(name, task))
        ]
