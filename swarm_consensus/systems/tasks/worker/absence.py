"""How a robot keeps its part while it cannot reach the log. Each world uses one of three ways."""

from __future__ import annotations

from abc import ABC, abstractmethod

from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.parts import Part


class Absence(ABC):
    """The interface of `Rounds`, `Reservation` and `WorkAlone`. Call `update` in each tick.

    Attributes
    ----------
    due
        The tick up to which the log must keep the part for this robot; 0 if it asks for none.
    waits
        The execution must not move the robot yet.
    awaits_log
        The robot should be in radio contact, because its work cannot go on without the log.
    obstacle
        Why the next work cannot be done apart; '' if that is not known.
    """

    def __init__(self, robot: RobotContext) -> None:
        self._excursion = robot.planner.excursion
        self.due = 0
        self.waits = False
        self.awaits_log = False
        self.obstacle = ""

    @abstractmethod
    def update(self, context: TickContext, execution: Execution | None, part: Part | None) -> None:
        """`execution` is None unless the robot is free to work; `part` is as the log has it."""

    def covers(self, part: Part) -> bool:
        """Return whether the log keeps a part for this robot while it is absent."""
        return False

    @property
    def works_alone(self) -> bool:
        """Whether the robot may work and bid in a territory, without a lease."""
        return False

    def holds_robot(self, tick: int) -> bool:
        """Return whether an excursion for the work stops or steers the robot."""
        is_overdue = 0 < self.due < tick
        return self.waits and self._excursion.phase is not ExcursionPhase.TOGETHER and not is_overdue

    def end(self) -> None:  # noqa: B027
        """Return early, because the work is over."""
