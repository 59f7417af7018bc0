"""Carries out the part of a task that a robot holds."""

from __future__ import annotations

import math
from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Any

import shapely

from swarm_consensus.robot.intents import Intent
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.trip import Trip
from swarm_consensus.systems.tasks.interface.milestones import Milestones
from swarm_consensus.systems.tasks.model.commands import Fail, SurveyGap
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.status import Activity, Picture
from swarm_consensus.utilities.arrays import Array, Vector
from swarm_consensus.vehicles.pictures import PictureTaken, Trigger

NEAR_S = 3.0  # from the beginning of its work, at which a robot can no longer be outbid


class Execution(ABC):
    """The work on one part, under one fencing token. It runs ahead of the log, to which the worker reports it.

    The worker calls `follow` in each tick, and then `update` if the robot is free to work.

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
    may_stop_midway
        The robot can turn back between two places of `ahead`, and keeps what it has done on the way.
    """

    may_stop_midway = False

    def __init__(self, entry: OpenTask, part: Part) -> None:
        self.number = entry.number
        self.task = entry.task
        self.token = part.token
        self.progress = part.start
        self.end = part.end
        self.is_loaded = part.is_loaded and not part.is_booked
        self.remaining = math.inf
        self.blocked = ""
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

    # The tick

    def follow_site(self, checks: Any) -> None:  # noqa: B027
        """Take over the `TaskChecks` of a new site."""

    def follow(self, entry: OpenTask, part: Part, tick: int) -> None:
        """Begin a tick with the task and the part as the log has them."""
        self.end = part.end
        self.wants_action = False
        self.milestones.tick = tick

    def recover(self, part: Part, here: Vector) -> None:  # noqa: B027
        """Find out what a robot with a blank disk has done before its restart. It stands at `here`, m."""

    @abstractmethod
    def update(self, context: TickContext, part: Part, has_lease: bool, is_trying: bool) -> None:
        """Advance by one tick. Without a valid lease, only the current leg is finished.

        A robot that `is_trying` is not stopped, so that a lack of progress is due to its way.
        """

    def is_shut_out(self, here: Array) -> bool:
        """Return whether a closed zone or a door that stays shut lies on every way from `here`, m, to the work."""
        return False

    def needs_lease_soon(self, part: Part) -> bool:
        """Return whether the lease must be renewed in the log, instead of being kept alive."""
        return True

    # Motion

    @property
    def trip(self) -> Trip | None:
        """The trip to the next place of work; None if its `intent` steers the robot all the way."""
        return None

    def intent(self) -> Intent:
        """Return how the work wants to move the robot."""
        return Intent() if self.trip is None else self.trip.intent()

    # Work beyond the radio range

    @abstractmethod
    def ahead(self) -> list[tuple[Array, float]]:
        """Return the next places of unfinished work, m, each with the least time to spend there, s."""

    def next_round(self, here: Array, anchor: Array, reach: float) -> tuple[bool, int]:
        """Return whether the robot should leave now, and how many places of `ahead` a round may have.

        Work within `reach` of the `anchor` is done connected; all are in m. The robot leaves near the end of that
        range, and returns before a near place, so that a depot stays open.
        """
        places = [place[:2] for place, _ in self.ahead()]
        far = [math.dist(place, anchor) > reach for place in places]
        gained = math.dist(places[0], anchor) - math.dist(places[0], here[:2])
        return far[0] and gained > 0.75 * reach, max([*far, False].index(False), 1)

    def solitary_area(self) -> shapely.Geometry | None:
        """Return the ground on which the work may go on without a quorum and a lease, m; None if it needs them."""
        return None

    # The camera

    @property
    def triggers(self) -> Sequence[Trigger]:
        """Those of this tick."""
        return ()

    @property
    def pictures(self) -> Sequence[Picture]:
        """Those that are known to exist since this tick."""
        return ()

    def confirm_picture(self, taken: PictureTaken) -> None:  # noqa: B027
        """Take the camera's confirmation of a trigger."""
