"""Carries out the part of a task that a robot holds: its stops, or its share of the lanes."""

from __future__ import annotations

import math

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.guidance.trip import THERE, Destination, Outcome, Trip
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.actions import TaskAction
from swarm_consensus.systems.tasks.board import OpenTask, Part, TaskBoard
from swarm_consensus.systems.tasks.lanes import Lanes
from swarm_consensus.systems.tasks.status import Activity
from swarm_consensus.systems.tasks.surveying import LaneFollower
from swarm_consensus.systems.tasks.task import LOAD, STOPS
from swarm_consensus.systems.tasks.validation import SLACK

ACTION_S = 300.0  # without a result, after which an action counts as blocked
LEAST_S = 5.0  # of a survey, that are worth a round


class Execution:
    """The work on one part, under one fencing token. It runs ahead of the log, to which the worker reports it.

    Attributes
    ----------
    progress, end
        As in `Part`.
    is_loaded
        Whether the robot has a load on board, or is about to take one.
    remaining
        The distance until it begins, m; 0 once it has.
    blocked
        Why it makes no progress; '' if it does.
    """

    def __init__(self, entry: OpenTask, part: Part) -> None:
        self.number, self.task, self.token = entry.number, entry.task, part.token
        self.progress, self.end, self.is_loaded = part.start, part.end, part.is_loaded
        self.remaining, self.blocked = math.inf, ""
        self.is_reserved = False  # the log keeps the part for this robot while it is apart
        self.activity: Activity = "travelling"
        self.action: TaskAction | None = None  # waits for its result

    @property
    def is_done(self) -> bool:
        return self.progress >= self.end

    def update(self, context: TickContext, part: Part, has_lease: bool, is_trying: bool) -> None:
        """Advance by one tick; `part` is as the log has it. Without a valid lease, only the current leg is finished.

        A robot that `is_trying` is not stopped, so that a lack of progress is due to its way.
        """

    def ahead(self) -> list[tuple[Array, float]]:
        """Return the next places of unfinished work, m, each with the least time to spend there, s."""
        raise NotImplementedError

    def override(self, situation: Situation) -> Override | None:
        """Return how to move; None if the behaviour does that."""
        return None

    def route(self) -> Array | None:
        """Return the target of that override, for right of way."""
        return None


class StopsExecution(Execution):
    def __init__(self, entry: OpenTask, part: Part, robot: RobotContext, board: TaskBoard) -> None:
        super().__init__(entry, part)
        self._robot, self._board, self._first = robot, board, part.start
        self._begin_leg()

    def _begin_leg(self) -> None:
        self._stop = self.task.stops[self.progress]
        position = self._stop.place(self._robot.config.task.altitude)
        self.trip = Trip(self._robot, Destination(position, slack=SLACK + 0.05), 0.0)
        self._stayed = self._acted = 0  # ticks

    def update(self, context: TickContext, part: Part, has_lease: bool, is_trying: bool) -> None:
        self.action = None
        if self.is_done:
            self.activity = "waiting"
            return
        trip, stop, rate = self.trip, self._stop, self._robot.config.rate
        trip.update(context, is_trying and not self._queues(part))
        self.remaining = trip.remaining if self.progress == self._first and not (trip.is_there or self._stayed) else 0.0
        self.activity, self.blocked = "travelling", trip.obstacle
        if not trip.is_there:
            return
        self._stayed += 1
        if self._stayed * 1000 <= stop.stay_ms * rate:
            self.activity = "staying"
            return
        # The log must know of a load before it is taken, or a failure just after that would send another robot for it.
        self.is_loaded = self.is_loaded or stop.action == LOAD
        if not self._may_serve(part, has_lease):
            self.activity = "waiting"
        elif not stop.action:
            self.advance()
        elif trip.outcome is not Outcome.ARRIVED:
            self.activity = "waiting"
        else:
            self.activity, self._acted = "acting", self._acted + 1
            names = self.task.name, self.number, self.progress, stop.action, part.robot
            self.action = TaskAction(*names, self.token, (stop.x, stop.y))
            if self._acted > ACTION_S * rate:
                self.blocked = f"the executor has not answered {stop.action!r} for {ACTION_S:g} s"

    def _may_serve(self, part: Part, has_lease: bool) -> bool:
        """Return whether no other robot can hold the task now."""
        if self.is_loaded:
            # A report on its way to the log may say that the last load is gone, so a further one waits for that.
            return part.is_loaded and (self._stop.action != LOAD or part.start == self.progress or self.is_reserved)
        return has_lease and not part.cost

    def ahead(self) -> list[tuple[Array, float]]:
        return [(stop.place(), stop.stay_ms / 1000.0) for stop in self.task.stops[self.progress :]]

    def _queues(self, own: Part) -> bool:
        """Return whether another robot is working at the stop."""
        place = self._stop.x, self._stop.y
        others = [part for _, part in self._board.held.values() if part is not own and not part.stranded]
        return any(math.dist(part.place, place) < 100.0 * (THERE + SLACK) for part in others)

    def advance(self) -> None:
        """Count the present stop as served."""
        self.progress, self.action = self.progress + 1, None
        self.is_loaded = self.task.carries(self.progress)
        if not self.is_done:
            self._begin_leg()

    def override(self, situation: Situation) -> Override | None:
        """At a stop the robot yields to nobody, not even to its own trip to a dock."""
        return None if self.is_done else self.trip.override(situation)


class SurveyExecution(Execution):
    def __init__(self, entry: OpenTask, part: Part, robot: RobotContext, lanes: Lanes) -> None:
        super().__init__(entry, part)
        assert entry.task.area is not None
        self.follower, self.remaining = LaneFollower(entry.task.area, lanes, robot, part.start), 0.0
        self._lanes = lanes

    def ahead(self) -> list[tuple[Array, float]]:
        first, *others = self._lanes.between(self.progress, self.end)[:STOPS]
        return [(first, LEAST_S), *[(place, 0.0) for place in others]]

    def update(self, context: TickContext, part: Part, has_lease: bool, is_trying: bool) -> None:
        follower = self.follower
        follower.update(context, part.end, has_lease)
        self.progress, self.blocked = follower.progress, follower.blocked if has_lease and is_trying else ""
        self.activity = "surveying" if follower.on_lane else "travelling" if has_lease else "waiting"

    def override(self, situation: Situation) -> Override | None:
        return self.follower.override(situation)

    def route(self) -> Array | None:
        return self.follower.route()
