"""Lets a drone go on with a survey while those on the ground are switched off, as for a battery change.

Without them it would have no quorum, and would have to land where it is. So it requests a territory for its lanes and
its way home as soon as its quorum depends on them. It then needs no lease on its part either: at worst, another drone
photographs the same lanes again.
"""

from __future__ import annotations

from dataclasses import replace

import shapely

from swarm_consensus.motion.excursion import ExcursionPhase, ExcursionPlan
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.parts import Part
from swarm_consensus.systems.tasks.worker.absence import Absence
from swarm_consensus.systems.tasks.worker.allocation import Bidder
from swarm_consensus.systems.tasks.worker.resting import Resting


class WorkAlone(Absence):
    """For a world without ``control.apart_s``; with it, `Rounds` does this."""

    def __init__(self, own: WorkerContext, bidder: Bidder, resting: Resting) -> None:
        super().__init__(own.robot)
        self._territories = own.robot.territories
        self._bidder = bidder
        self._resting = resting
        self._margin = own.robot.config.vehicle.stopping(own.speed)  # m around the work, for the turns
        self._plan: ExcursionPlan | None = None
        self._token = 0  # of the last part that is known to be within the plan
        self._is_cut_short = False  # another territory has kept some of the work out of this one

    @property
    def works_alone(self) -> bool:
        return self._plan is not None and self._excursion.phase is ExcursionPhase.APART

    def holds_robot(self, tick: int) -> bool:
        return self._plan is not None and self._excursion.phase is ExcursionPhase.CLAIMING

    def update(self, context: TickContext, execution: Execution | None, part: Part | None) -> None:
        """An idle drone keeps only its way home."""
        excursion = self._excursion
        if excursion.plan is not self._plan:
            self._plan = None
        if self._plan is not None and self._resting.is_idle and not self._plan.area.is_empty:
            self._plan = replace(self._plan, area=shapely.Polygon())
            excursion.plan = self._plan
        if execution is None:
            return
        if self._plan is None:
            if excursion.needs_grounded:
                self._request(execution)
        elif execution.token != self._token:
            self._token = execution.token
            area = execution.solitary_area()
            if area is None or not self._plan.area.covers(area):
                excursion.finish()
        elif self._territories.is_ready and (area := execution.solitary_area()) is not None:
            is_taken = shapely.dwithin(excursion.closed, area, excursion.clearance)
            if self._is_cut_short and not is_taken:
                excursion.finish()  # in order to claim anew
            self._is_cut_short = bool(is_taken)

    def _request(self, execution: Execution) -> None:
        if (area := execution.solitary_area()) is None:
            return
        area = area.buffer(self._margin, quad_segs=1)
        self._excursion.request(area, partly=True, is_urgent=True, avoided=self._bidder.work_of_others())
        self._plan = self._excursion.plan
        self._token = execution.token
        self._is_cut_short = False
