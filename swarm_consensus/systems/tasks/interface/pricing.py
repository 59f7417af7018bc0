"""One robot's bids for one kind of task."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import NamedTuple

import shapely

from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.commands import Bid
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part


class TaskOffer(NamedTuple):
    """A task that a robot could take."""

    entry: OpenTask
    begins: float  # s until the robot can begin


class TaskForecast(NamedTuple):
    queueing: float = 0.0  # s that this robot and others would lose in queues
    duration: float = 0.0  # s from the beginning to the end, without those


class Pricing(ABC):
    """The bidder ranks all open tasks by `distance` and `forecasts`, and asks for a `bid` only for the best few."""

    def distance(self, entry: OpenTask, context: TickContext, spare: float) -> float | None:
        """Estimate the way to a task quickly, m; None if it is not worth a bid. The robot may use `spare` energy, J."""
        return 0.0

    def forecasts(self, offers: Sequence[TaskOffer], context: TickContext) -> list[TaskForecast]:
        """Estimate quickly how each task would go."""
        return [TaskForecast()] * len(offers)

    @abstractmethod
    def bid(self, entry: OpenTask, context: TickContext) -> Bid | None:
        """Return the bid for a task that the robot can do, if it makes one. This may search for a path."""

    def after(self, held: Execution) -> Pricing | None:
        """Return the prices for a robot that first finishes its present work; None if it cannot book such a task."""
        return None

    def work_area(self, entry: OpenTask, part: Part) -> shapely.Geometry | None:
        """Return the ground that the holder of a part needs, m, and that territories therefore avoid; None if none."""
        return None
