"""Does the work that lies beyond radio range in *rounds*: excursions of at most ``control.apart_s`` each.

A robot that is apart cannot renew its lease. So it first has the log record the tick by which it is `due` back, and
only then requests a territory for as much of its part as fits into the time.
"""

from __future__ import annotations

import math

import numpy as np
import shapely

from swarm_consensus.motion.excursion import PACE, SPARE_S, ExcursionPhase, ExcursionPlan
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.territory import ClaimStage
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.parts import Part
from swarm_consensus.systems.tasks.worker.absence import Absence
from swarm_consensus.systems.tasks.worker.allocation import Bidder
from swarm_consensus.systems.tasks.worker.parking import Parking
from swarm_consensus.utilities.arrays import Array

GATHER_S = 3.0  # between the plan and the request, so that all who leave can still reach the log
CLAIM_S = 10.0  # allowed for the log's record, and again for the claim
PAUSE_S = 10.0  # after a round without progress
_NEAR = 0.8  # share of the radio range within which work is done connected
_MARGIN = 0.6  # m around the work; half of it must remain, since a robot never quite reaches a border


class Rounds(Absence):
    """For a world with ``control.apart_s``.

    A round is *announced* while `due` is set and no territory is requested, and *under way* from the request until the
    robot is back. The execution `waits` while the robot prepares a round, returns, or waits for others to return.
    """

    def __init__(self, own: WorkerContext, bidder: Bidder, parking: Parking) -> None:
        super().__init__(own.robot)
        self._own = own
        self._robot = own.robot
        self._bidder = bidder
        self._parking = parking  # its home stands in for a missing base
        self._rate: int = own.robot.config.rate
        self._plan: ExcursionPlan | None = None
        self._count = 0  # most places of the round
        self._begun = (0, 0)  # token and progress at the start of the round
        self._planned = -math.inf  # tick of the announcement
        self._next = 0  # tick from which another may be made

    def covers(self, part: Part) -> bool:
        """Return whether the log keeps a part for this round."""
        return 0 < self.due == part.due

    def end(self) -> None:
        """Return from this round."""
        if self._excursion.plan is self._plan:
            self._excursion.finish()

    def update(self, context: TickContext, execution: Execution | None, part: Part | None) -> None:
        is_blocked = execution is not None and bool(execution.blocked)
        if execution is None or part is None or execution.is_done or is_blocked:
            execution = None
        if execution is None or execution.token != self._begun[0]:
            self.end()
            self._planned = -math.inf
        if self._is_requested or self._excursion.phase is not ExcursionPhase.TOGETHER:
            self._continue(execution)
            return
        self._close(context.tick, execution)
        home = self._parking.home
        if execution is None or part is None or home is None:
            self.waits = is_blocked and part is not None and part.due > 0  # until the log has heard of it
        elif self.due:
            if self.covers(part) and self._has_gathered(context.tick):
                self._request(context.reference, execution)
        elif context.tick % self._rate == 0 or execution.token != self._begun[0]:
            self._begun = execution.token, execution.progress
            self.obstacle = ""
            self._consider(context, execution, home)

    @property
    def _is_requested(self) -> bool:
        return self._plan is not None and self._excursion.plan is self._plan

    def _continue(self, execution: Execution | None) -> None:
        """Work while the robot is in its territory, and return once the next place is outside it."""
        self.waits = not (self._is_requested and self._excursion.phase is ExcursionPhase.APART)
        if execution is not None and not self.waits and not self._excursion.area.covers(_next_place(execution)):
            self.end()

    def _close(self, tick: int, execution: Execution | None) -> None:
        """Forget a round from which the robot is back, or whose announcement has expired."""
        is_back = self._plan is not None
        if is_back and execution is not None and (execution.token, execution.progress) == self._begun:
            self._next = tick + round(PAUSE_S * self._rate)
        if is_back or tick > self._planned + CLAIM_S * self._rate:
            self._plan = None
            self.due = 0

    def _has_gathered(self, tick: int) -> bool:
        """Return whether the others have had time to announce their rounds, or one of them is leaving already."""
        is_urged = any(each.stage is ClaimStage.CLAIMED for each in self._robot.territories.table.entries.values())
        return is_urged or tick >= self._planned + GATHER_S * self._rate

    def _consider(self, context: TickContext, execution: Execution, home: Array) -> None:
        """Announce a round if the work is out of range. Otherwise, or if it is too far, the robot goes on connected."""
        robot, tick, ahead = self._robot, context.tick, execution.ahead()
        base, reach = robot.active_orders.task.base, _NEAR * robot.config.radio_range
        anchor = context.neighbours.positions([base])[0, :2] if base in context.neighbours.placed else home[:2]
        should_leave, self._count = execution.next_round(context.reference, anchor, reach)
        self.waits = False
        if not (should_leave or self._excursion.is_held_back):
            return
        away = [each for each in robot.territories.table.entries.values() if each.leaves]
        awaited = [each for each in away if each.due > tick]
        is_minority = 2 * (len(away) + 1) >= len(robot.config.roster)
        if away and self._own.is_enclosed(ahead[0][0]):
            holder = min(away, key=lambda each: each.shape.distance(shapely.Point(ahead[0][0][:2])))
            self.waits = holder in awaited
            self.obstacle = f"in the territory of {robot.config.names[holder.robot]}"
        elif tick < self._next:
            self.waits = bool(awaited)
            self.obstacle = self._excursion.refusal
        elif base is None and is_minority and any(tick > each.tick + CLAIM_S * self._rate for each in awaited):
            self.waits = True  # they would come back to nobody
        elif self._ways(context.reference, ahead[:1], execution.may_stop_midway):
            self.due = tick + round((2.0 * CLAIM_S + self._excursion.longest) * self._rate)
            self._planned = tick
            self.waits = True

    def _request(self, here: Array, execution: Execution) -> None:
        """Ask for the hull of the work that fits, with a corridor that leaves room for the others' work."""
        if ways := self._ways(here, execution.ahead()[: self._count], execution.may_stop_midway):
            area = shapely.MultiPoint(np.concatenate(ways)).convex_hull.buffer(_MARGIN, quad_segs=1)
            avoided = self._bidder.work_of_others()
            self._excursion.request(area, partly=True, avoided=avoided, needed=_next_place(execution))
            self._plan = self._excursion.plan

    def _ways(self, here: Array, ahead: list[tuple[Array, float]], may_stop_midway: bool) -> list[Array]:
        """Return the paths between the places that fit into one round, each (k, 2) m."""
        planner, speed, longest = self._robot.planner, self._own.speed, self._excursion.longest
        ways, last, spent = list[Array](), here[:2], CLAIM_S + SPARE_S
        for place, stay in ahead:
            way = planner.way(last, place[:2])
            spent, last = spent + shapely.LineString(way).length / speed + stay, place[:2]
            needed = spent + shapely.LineString(planner.way(last, here[:2])).length / (PACE * speed)
            if needed <= longest or (ways and may_stop_midway):
                ways.append(way if ways else last[None])
            elif not ways:
                self.obstacle = f"it needs {needed:.0f} s out of range, but control.apart_s is {longest:g}"
            if needed > longest:
                break
        return ways


def _next_place(execution: Execution) -> shapely.Geometry:
    """Return the place of the next work, with the margin that a territory must leave around it, m."""
    return shapely.Point(execution.ahead()[0][0][:2]).buffer(0.5 * _MARGIN, quad_segs=1)
