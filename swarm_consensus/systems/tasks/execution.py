"""Carries out the part of a task that a robot holds. For a survey, that is its share of the lanes."""

from __future__ import annotations

import math

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.commands import Fail, SurveyGap
from swarm_consensus.systems.tasks.gaps import Gaps
from swarm_consensus.systems.tasks.lanes import Lanes
from swarm_consensus.systems.tasks.milestones import Milestones
from swarm_consensus.systems.tasks.parts import OpenTask, Part
from swarm_consensus.systems.tasks.shutter import Shutter
from swarm_consensus.systems.tasks.status import Activity
from swarm_consensus.systems.tasks.surveying import LaneFollower
from swarm_consensus.systems.tasks.task import STOPS
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.geodesy import GeoPlace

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
        self.wants_action = False  # in this tick, the running action is still to be done
        self.retries = part.retries
        self.milestones = Milestones()
        self.failure: Fail | None = None  # the task cannot be done
        self.gap: SurveyGap | None = None  # of a survey, for the next update
        self.has_failed = False  # its action has failed on this robot, which leaves it to the others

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


class SurveyExecution(Execution):
    """Its `progress` may go into the log: each picture before it is confirmed, or in `gap` or an earlier one."""

    def __init__(self, entry: OpenTask, part: Part, robot: RobotContext, lanes: Lanes, origin: GeoPlace | None) -> None:
        super().__init__(entry, part)
        assert entry.task.area is not None
        self.shutter = Shutter(entry.task.name, origin, entry.task.area.is_confirmed)
        self._gaps = Gaps(lanes)
        self.follower = LaneFollower(entry.task.area, lanes, robot, part, self.shutter, self._gaps)
        self.remaining = 0.0
        self._lanes = lanes

    def ahead(self) -> list[tuple[Array, float]]:
        first, *others = self._lanes.between(min(self.follower.progress, self.end - 1), self.end)[:STOPS]
        return [(first, LEAST_S), *[(place, 0.0) for place in others]]

    def begin(self, time: float, part: Part) -> None:
        """Begin a tick at a time, s, also one in which the robot does not work."""
        for start, end in self.shutter.begin(time):
            self._gaps.add(start, end, False)
        self._settle(part)

    def _settle(self, part: Part) -> None:
        settled = max(int(min(self.follower.progress, self.shutter.unconfirmed)), part.start)
        self.progress, self.gap = self._gaps.report(part.start, settled, part.end)

    def update(self, context: TickContext, part: Part, has_lease: bool, is_trying: bool) -> None:
        follower = self.follower
        follower.update(context, part.end, has_lease)
        self._settle(part)
        self.blocked = follower.blocked if has_lease and is_trying else ""
        self.activity = "surveying" if follower.on_lane else "travelling" if has_lease else "waiting"

    def override(self, situation: Situation) -> Override | None:
        return self.follower.override(situation)

    def route(self) -> Array | None:
        return self.follower.route()
