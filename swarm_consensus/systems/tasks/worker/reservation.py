"""Keeps a task for a rover that may leave radio contact at any time, with ``control.separation: scanner``.

The robot first has the log record a tick by which it is `due` to report. No timeout then takes a task with stops from
it, so it can serve them without a lease. Only the robot itself gives such a task back, or an operator cancels it.
"""

from __future__ import annotations

from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.parts import Part
from swarm_consensus.systems.tasks.worker.absence import Absence

_EXTENDED_S = 10.0  # between two extensions of `due`


class Reservation(Absence):
    """The robot is out of contact for at most `unheard` seconds. It `waits` until the log has the reservation."""

    def __init__(self, robot: RobotContext, unheard: float) -> None:
        super().__init__(robot)
        self._ahead = round((unheard + _EXTENDED_S) * robot.config.rate)  # ticks
        self._step = round(_EXTENDED_S * robot.config.rate)
        self._token = 0
        self._first = 0  # `due` at the start of this reservation; that of any earlier one is less

    def update(self, context: TickContext, execution: Execution | None, part: Part | None) -> None:
        self._reserve(context.tick, execution, part)
        is_over = execution is None or execution.is_done or execution.has_failed or execution.failure is not None
        self.awaits_log = is_over or self.waits or not self.due

    def _reserve(self, tick: int, execution: Execution | None, part: Part | None) -> None:
        if execution is None or part is None or (execution.blocked and not execution.is_loaded):
            self.due = 0
            self.waits = False
            return
        is_new = execution.token != self._token and not part.is_booked  # a booked part shares the reservation
        self._token = execution.token
        if not self.due or is_new:
            self.due = tick + self._ahead
            self._first = self.due
        elif tick + self._ahead >= self.due + self._step:
            self.due = tick + self._ahead
        self.waits = not self.covers(part)

    def covers(self, part: Part) -> bool:
        return self._first <= part.due <= self.due and self.due > 0
