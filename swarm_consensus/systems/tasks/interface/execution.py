"""Carries out the part of a task that a robot holds."""

from __future__ import annotations

import math

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.interface.milestones import Milestones
from swarm_consensus.systems.tasks.model.commands import Fail, SurveyGap
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.status import Activity
from swarm_consensus.utilities.arrays import Array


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
