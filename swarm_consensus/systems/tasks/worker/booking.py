"""Decides when a rover books its next task, so that it need not return into radio contact between two."""

from __future__ import annotations

from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.scenario.access_points import are_covered
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.task import TaskStop


class Booking:
    """A robot books once all stops that remain lie in dead spots, unless it would take the task from an idle robot."""

    def __init__(self, own: WorkerContext, board: TaskBoard, site: TaskSite) -> None:
        self._own = own
        self._board = board
        self.site = site
        self._stops: tuple[TaskStop, ...] = ()
        self._ends_unheard = False  # with those stops

    def is_wanted(self, context: TickContext, execution: Execution) -> bool:
        radios = self.site.radios
        if radios is None or execution.blocked or execution.has_failed or execution.failure is not None:
            return False
        if execution.is_done:
            return self._own.name in self._board.booked
        if (stops := execution.task.stops[execution.progress :]) != self._stops:
            self._stops = stops
            places = [stop.place()[:2].tolist() for stop in stops]
            self._ends_unheard = bool(places) and not are_covered(radios, places).any()
        return self._ends_unheard and self._is_work_left(context)

    def _is_work_left(self, context: TickContext) -> bool:
        """Return whether the free tasks are enough for the idle robots that are heard, and for this one's next."""
        board, names = self._board, self._own.robot.config.names
        heard = [names[robot] for robot in context.neighbours.census.running]
        idle = sum([name in self.site.workers and name not in board.held for name in heard])
        return len(board.open) - len(board.held) - len(board.booked) + (self._own.name in board.booked) > idle
