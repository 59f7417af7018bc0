"""Keeps a task for a rover that may leave radio contact at any time, with ``control.separation: scanner``.

The robot first has the log record a tick by which it is `due` to report. No timeout then takes a task with stops from
it, so it can serve them without a lease. Only the robot itself gives such a task back, or an operator cancels it.
"""

from __future__ import annotations

from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.parts import Part

_EXTENDED_S = 10.0  # between two extensions of `due`


class Reservation:
    """Call `update` in each tick. The robot is out of contact for at most `unheard` seconds.

    Attributes
    ----------
    due
        The tick to state in updates; 0 if the robot has no work, or gives it back.
    waits
        The log has not confirmed the reservation, so the execution must not begin.
    """

    obstacle = ""

    def __init__(self, unheard: float, rate: int) -> None:
        self._ahead = round((unheard + _EXTENDED_S) * rate)  # ticks
        self._step = round(_EXTENDED_S * rate)
        self._token = 0
        self._first = 0  # `due` at the start of this reservation; that of any earlier one is less
        self.due = 0
        self.waits = False

    def update(self, tick: int, execution: Execution | None, part: Part | None) -> None:
        """`execution` is None unless the robot is free to work."""
        if execution is None or part is None or (execution.blocked and not execution.is_loaded):
            self.due = 0
            self.waits = False
            return
        if not self.due or execution.token != self._token:
            self._token = execution.token
            self.due = self._first = tick + self._ahead
        elif tick + self._ahead >= self.due + self._step:
            self.due = tick + self._ahead
        self.waits = not self.covers(part)

    def covers(self, part: Part) -> bool:
        return self._first <= part.due <= self.due and self.due > 0

    def end(self) -> None:
        """A reservation lasts until the log has heard why the work ends."""
