"""Does the work that lies beyond radio range in *rounds*: excursions of at most ``control.apart_s`` each.

A robot that is apart cannot renew its lease. So it first has the log record the tick by which it is `due` back, and
only then requests a territory for as much of its part as fits into the time.
"""

from __future__ import annotations

import math

import numpy as np
import shapely

from swarm_consensus.motion.excursion import PACE, SPARE_S, ExcursionPhase, ExcursionPlan
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.territory import ClaimStage
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.parts import Part
from swarm_consensus.systems.tasks.worker.allocation import Bidder
from swarm_consensus.utilities.arrays import Array

GATHER_S = 3.0  # between the plan and the request, so that all who leave can still reach the log
CLAIM_S = 10.0  # allowed for the log's record, and again for the claim
PAUSE_S = 10.0  # after a round without progress
_NEAR = 0.8  # share of the radio range within which work is done connected
_MARGIN = 0.6  # m around the work; half of it must remain, since a robot never quite reaches a border


class Rounds:
    """Call `update` in each tick of a world with ``control.apart_s``.

    Attributes
    ----------
    due
        The tick up to which the log must keep the part for this robot; 0 unless a round is planned or under way.
    waits
        The execution must not move the robot: it prepares a round, returns, or waits for others to return.
    obstacle
        Why the next work cannot be done apart; '' if that is not known.
    """

    def __init__(self, robot: RobotContext, board: TaskBoard, bidder: Bidder) -> None:
        self._robot, self._board, self._bidder, self._excursion = robot, board, bidder, robot.planner.excursion
        self._rate: int = robot.config.rate
        self.due, self.waits, self.obstacle = 0, False, ""
        self._plan: ExcursionPlan | None = None
        self._count = 0  # most places of the round
        self._begun = (0, 0)  # token and progress at the start of the round
        self._planned, self._next = -math.inf, 0  # ticks: of the plan, and from which another may be made

    def covers(self, part: Part) -> bool:
        """Return whether the log keeps a part for this round."""
        return 0 < self.due == part.due

    def end(self) -> None:
        """Return from this round."""
        if self._excursion.plan is self._plan:
            self._excursion.finish()

    def update(self, context: TickContext, execution: Execution | None, part: Part | None, home: Array | None) -> None:
        """`execution` is None unless the robot is free to work. `home`, (3,) m, stands in for a missing base."""
        excursion, tick = self._excursion, context.tick
        is_blocked = execution is not None and bool(execution.blocked)
        if execution is None or part is None or execution.is_done or is_blocked:
            execution = None
        if execution is None or execution.token != self._begun[0]:
            self.end()
            self._planned = -math.inf
        is_requested = self._plan is not None and excursion.plan is self._plan
        if is_requested or excursion.phase is not ExcursionPhase.TOGETHER:
            self.waits = not (is_requested and excursion.phase is ExcursionPhase.APART)
            if execution is not None and not self.waits and not excursion.area.covers(_next_place(execution)):
                self.end()
            return
        if self._plan is not None and execution is not None and (execution.token, execution.progress) == self._begun:
            self._next = tick + round(PAUSE_S * self._rate)
        if self._plan is not None or tick > self._planned + CLAIM_S * self._rate:
            self._plan, self.due = None, 0
        entries = self._robot.territories.table.entries.values()
        if execution is None or part is None or home is None:
            self.waits = is_blocked and part is not None and part.due > 0  # until the log has heard of it
        elif self.due:
            is_urged = any(each.stage is ClaimStage.CLAIMED for each in entries)
            if part.due == self.due and (is_urged or tick >= self._planned + GATHER_S * self._rate):
                self._request(context.reference, execution)
        elif tick % self._rate == 0 or execution.token != self._begun[0]:
            self._begun, self.obstacle = (execution.token, execution.progress), ""
            self._consider(context, execution, home)

    def _consider(self, context: TickContext, execution: Execution, home: Array) -> None:
        """Plan a round if the work is out of range. Otherwise, or if it is too far, the robot goes on connected."""
        robot, tick, ahead = self._robot, context.tick, execution.ahead()
        base, reach = robot.active_orders.task.base, _NEAR * robot.config.radio_range
        anchor = context.neighbours.positions([base])[0, :2] if base in context.neighbours.placed else home[:2]
        self._count = len(ahead)
        if is_survey := execution.task.area is not None:  # if some of its robots leave, the others have no quorum
            ends = self._bidder.lanes(self._board.open[execution.number]).ends
            is_beyond = bool(np.linalg.norm(ends - anchor, axis=2).max() > reach)
        else:  # it leaves near the end of the range, and returns before a near stop, so that a depot stays open
            far = [math.dist(place[:2], anchor) > reach for place, _ in ahead]
            gained = math.dist(ahead[0][0][:2], anchor) - math.dist(ahead[0][0][:2], context.reference[:2])
            is_beyond = far[0] and gained > 0.75 * reach
            self._count = max([*far, False].index(False), 1)
        self.waits = False
        if not (is_beyond or self._excursion.is_held_back or (is_survey and self._excursion.needs_grounded)):
            return
        away = [each for each in robot.territories.table.entries.values() if each.leaves]
        awaited = [each for each in away if each.due > tick]
        is_minority = 2 * (len(away) + 1) >= len(robot.config.roster)
        if away and self._bidder.is_enclosed(ahead[0][0]):
            holder = min(away, key=lambda each: each.shape.distance(shapely.Point(ahead[0][0][:2])))
            self.waits, self.obstacle = holder in awaited, f"in the territory of {robot.config.names[holder.robot]}"
        elif tick < self._next:
            self.waits, self.obstacle = bool(awaited), self._excursion.refusal
        elif base is None and is_minority and any(tick > each.tick + CLAIM_S * self._rate for each in awaited):
            self.waits = True  # they would come back to nobody
        elif self._ways(context.reference, ahead[:1], is_survey):
            self.due = tick + round((2.0 * CLAIM_S + self._excursion.longest) * self._rate)
            self._planned, self.waits = tick, True

    def _request(self, here: Array, execution: Execution) -> None:
        """Ask for the hull of the work that fits, with a corridor that leaves room for the others' lanes."""
        if ways := self._ways(here, execution.ahead()[: self._count], execution.task.area is not None):
            area = shapely.MultiPoint(np.concatenate(ways)).convex_hull.buffer(_MARGIN, quad_segs=1)
            avoided = self._bidder.lanes_of_others()
            self._excursion.request(area, partly=True, avoided=avoided, needed=_next_place(execution))
            self._plan = self._excursion.plan

    def _ways(self, here: Array, ahead: list[tuple[Array, float]], is_survey: bool) -> list[Array]:
        """Return the paths between the places that fit into one round, each (k, 2) m."""
        planner, speed, longest = self._robot.planner, self._bidder.speed, self._excursion.longest
        ways, last, spent = list[Array](), here[:2], CLAIM_S + SPARE_S
        for place, stay in ahead:
            way = planner.way(last, place[:2])
            spent, last = spent + shapely.LineString(way).length / speed + stay, place[:2]
            needed = spent + shapely.LineString(planner.way(last, here[:2])).length / (PACE * speed)
            if needed <= longest or (ways and is_survey):  # a lane may be left unfinished
                ways.append(way if ways else last[None])
            elif not ways:
                self.obstacle = f"it needs {needed:.0f} s out of range, but control.apart_s is {longest:g}"
            if needed > longest:
                break
        return ways


def _next_place(execution: Execution) -> shapely.Geometry:
    """Return the place of the next work, with the margin that a territory must leave around it, m."""
    return shapely.Point(execution.ahead()[0][0][:2]).buffer(0.5 * _MARGIN, quad_segs=1)
