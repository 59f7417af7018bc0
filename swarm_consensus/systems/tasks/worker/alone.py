"""Lets a drone go on with a survey while those on the ground are switched off, as for a battery change.

Without them it would have no quorum, and would have to land where it is. So it requests a territory for its lanes and
its way home as soon as its quorum depends on them. It then needs no lease on its part either: at worst, another drone
photographs the same lanes again.
"""

from __future__ import annotations

from dataclasses import replace

import shapely

from swarm_consensus.motion.excursion import ExcursionPhase, ExcursionPlan
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.worker.allocation import Bidder


class WorkAlone:
    """Call `update` in each tick of a world without ``control.apart_s``; with it, `Rounds` does this."""

    def __init__(self, robot: RobotContext, board: TaskBoard, bidder: Bidder) -> None:
        self._excursion = robot.planner.excursion
        self._territories = robot.territories
        self._board = board
        self._bidder = bidder
        self._margin = robot.config.vehicle.stopping(bidder.speed)  # m around the lanes, for the turns
        self._plan: ExcursionPlan | None = None
        self._token = 0  # of the last part that is known to be within the plan
        self._is_cut_short = False  # another territory has kept some of the lanes out of this one

    @property
    def is_claiming(self) -> bool:
        return self._plan is not None and self._excursion.phase is ExcursionPhase.CLAIMING

    @property
    def is_granted(self) -> bool:
        return self._plan is not None and self._excursion.phase is ExcursionPhase.APART

    def update(self, execution: Execution | None, is_idle: bool) -> None:
        """`execution` is None unless the robot is free to work. An idle drone keeps only its way home."""
        excursion = self._excursion
        if excursion.plan is not self._plan:
            self._plan = None
        if is_idle and self._plan is not None and not self._plan.area.is_empty:
            self._plan = excursion.plan = replace(self._plan, area=shapely.Polygon())
        if execution is None:
            return
        if self._plan is not None and execution.token != self._token:
            self._token = execution.token
            if execution.task.area is None or not self._plan.area.covers(self._lanes(execution)):
                excursion.finish()
        elif self._plan is not None and execution.task.area is not None and self._territories.is_ready:
            is_taken = shapely.dwithin(excursion.closed, self._lanes(execution), excursion.clearance)
            if self._is_cut_short and not is_taken:
                excursion.finish()  # in order to claim anew
            self._is_cut_short = bool(is_taken)
        elif self._plan is None and execution.task.area is not None and excursion.needs_grounded:
            area = self._lanes(execution).buffer(self._margin, quad_segs=1)
            excursion.request(area, partly=True, is_urgent=True, avoided=self._bidder.lanes_of_others())
            self._plan, self._token = excursion.plan, execution.token
            self._is_cut_short = False

    def _lanes(self, execution: Execution) -> shapely.Geometry:
        """Return the convex hull of the robot's lanes, m. It claims no others, since they stay closed if it is lost."""
        lanes = self._bidder.lanes(self._board.open[execution.number])
        return lanes.hull(min(execution.progress, execution.end - 1), execution.end)
