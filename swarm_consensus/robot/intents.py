"""Who drives the robot: all sources of motion, in the order of their priority. `stops` says why it stands instead.

Each source states an `Intent`, or None. In each tick without a stop, the arbiter goes down the table, and the first
intent that steers wins. An intent may also state a trip. The first trip travels in the last row, so any source that
steers outranks it. All of this only proposes: the shield comes afterwards.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum, auto
from typing import TYPE_CHECKING, Final, Protocol, TypeAlias

import msgspec
import numpy as np

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, Task
from swarm_consensus.robot.controller import ControllerState
from swarm_consensus.robot.override import Override
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.utilities.arrays import Array, Vector

if TYPE_CHECKING:
    from swarm_consensus.robot.destination import Destination

Steer: TypeAlias = Callable[[Situation], Override | None]
Travel: TypeAlias = Callable[[Situation, Array], PreferredVelocity]


class Source(Enum):
    GIVING_WAY = auto()  # out of the space that another drone needs to take off or land
    EXCURSION = auto()  # back to the others, from a territory
    SORTIE = auto()  # the climb after a take-off, the return to the pad, and the landing
    DESCENT = auto()  # straight down, by an order
    GEOFENCE = auto()  # back inside an ordered geofence
    SITE = auto()  # out of what an update of the site closes
    RADIO_SHADOW = auto()  # out from behind a wall, to where a link can form
    BASE = auto()  # the base robot stays where it is
    POLICY = auto()  # the velocities or the policy of a `Simulation`
    ORDER = auto()  # an operator's goal or route
    EXTERNAL = auto()  # a command or a goal of the user's program
    LAY_BY = auto()  # out of the way of a robot that cannot be heard
    TASK = auto()  # a delivery, a survey, or the parking of an idle robot
    CHARGING = auto()  # to a dock, in it, and out of it
    RELAY = auto()  # to a post between the workers and the base
    ROUTE = auto()  # the mission's waypoints
    DECISION = auto()  # the meeting point on which the swarm has decided
    USER_SYSTEM = auto()  # `prefer` of a user's system
    DEAD_SPOT = auto()  # back into radio contact
    MISSION = auto()  # the first trip, or the mission's behaviour; it always steers


TABLE: Final = tuple(Source)
# These see the goal of a trip in their `Situation`. While one of them steers, the trip's source counts as the driver.
SERVE_TRIPS: Final = (Source.USER_SYSTEM, Source.MISSION)
# While any other source steers, the behaviour is asked for its notes to the other robots, with ``meanwhile``.
WITHOUT_MEANWHILE: Final = (
    Source.GIVING_WAY,
    Source.SORTIE,
    Source.DESCENT,
    Source.GEOFENCE,
    Source.SITE,
    Source.RADIO_SHADOW,
    Source.BASE,
    Source.MISSION,
)


class TripGoal(msgspec.Struct, frozen=True):
    """Where a trip leads for now."""

    position: Vector  # m
    stay: float | None  # s for which the robot keeps its right of way there; None: it is no waypoint or stop


class Intent(msgspec.Struct, frozen=True, kw_only=True):
    """What one source wants of the robot now. Stating it changes nothing, and is cheap.

    Attributes
    ----------
    goal
        That of a trip. It takes the place of the task's goal in `Situation.goal`.
    travel
        Returns the velocity towards that goal, which it is given as (d,) m, while no source steers. None: the robot
        may be one of a formation or a flock, or have followers, so the behaviour knows how to get there.
    agreed_goal
        Where the behaviour is to drive if neither a trip nor the task has a goal, (2,) m.
    steer
        Returns the velocity or the command. Only the arbiter calls it, at most once per tick, and only if this intent
        wins. If it returns None, the next source drives.
    path
        Returns the rest of the path along which it steers, (k, 2) m, or only the end. Right of way and zones call it.
    is_dock_visit
        The trip outranks all others in traffic, and keeps its right of way at its end.
    has_arrived
        For the status; None: the preferred velocity tells.
    queues_behind
        A robot that is ahead of this one at a station.
    takes_turns
        The goal is a station whose queue decides who enters, so the trip does not reserve it.
    has_queued
        The robot has waited for that station. It yields to all other trips, since one of them is leaving there.
    has_turn
        The robot is about to enter that station. It outranks all other trips, since they may be waiting for it.
    awaits_controller
        The place at which the robot waits for the user's docking controller.
    cause
        Why the robot does not follow its mission while this intent wins, for the status.
    awaits_log
        The work cannot go on without the replicated log, so the robot should be in radio contact.
    """

    goal: TripGoal | None = None
    travel: Travel | None = None
    agreed_goal: Array | None = None
    steer: Steer | None = None
    path: Callable[[], Array | None] | None = None
    is_dock_visit: bool = False
    has_arrived: bool | None = None
    queues_behind: int | None = None
    takes_turns: bool = False
    has_queued: bool = False
    has_turn: bool = False
    awaits_controller: Destination | None = None
    cause: Hold | None = None
    awaits_log: bool = False

    def dock_target(self) -> Array | None:
        """Return the end of its path, (2,) m, if it is a visit to a dock; else None."""
        path = self.path() if self.is_dock_visit and self.path is not None else None
        return None if path is None else path[-1]


class MotionSource(Protocol):
    """Whatever may drive the robot. The component of a shipped system is one if it has these two members."""

    @property
    def source(self) -> Source:
        """Its row of the table."""

    def intent(self) -> Intent | None:
        """Return what it wants now, or None."""


def row_of(source: MotionSource) -> int:
    return TABLE.index(source.source)


class Intents:
    """One robot's sources of motion, and the arbiter's last decision between them.

    Attributes
    ----------
    sources
        In the order of the table. Those with the same row stand in the order in which they were added.
    driver
        The source that drives in this tick or, until the arbiter has run, that drove in the last. None under a stop.
    winner
        The intent of that source. It stays while the robot is stopped.
    trip
        The first intent in the table that has a goal, whether or not its source drives; or None.
    yielded_at
        The last tick in which right of way and zones were free to change the velocity.
    detour
        If they have changed it, this returns the path that they lead along, (k, 2) m, or only its end.
    urgent
        Why the robot makes room for another one, which overrides the mission's reasons to wait; or None.
    errand
        Why it returns or lands, for the status; or None.
    lane_border
        In this tick, a rectangle wants to keep its body behind a line: a place on it, m, and the way across; or None.
    plans_traffic
        Right of way plans the robot's way past the others.
    keeps_lane, passes_closely
        In this tick, traffic rules steer it along a wall on purpose; and nearer to another rover than usual.
    has_users_law
        A user's behaviour or policy drives, or has done so.
    controller
        The external controller, which may carry out the winner's motion.
    """

    def __init__(self) -> None:
        self.sources: list[MotionSource] = []
        self.driver: Source | None = None
        self.winner = Intent()
        self.trip: Intent | None = None
        self.yielded_at = -1
        self.detour: Callable[[], Array] | None = None
        self.urgent: Hold | None = None
        self.errand: Hold | None = None
        self.lane_border: tuple[complex, complex] | None = None
        self.plans_traffic = False
        self.keeps_lane = False
        self.passes_closely = False
        self.has_users_law = False
        self.controller = ControllerState()

    def add(self, source: MotionSource) -> None:
        self.sources.append(source)
        self.sources.sort(key=row_of)

    def of(self, source: Source) -> Intent | None:
        """Return what a source wants now, whether or not it drives."""
        for each in self.sources:
            if each.source is source:
                return each.intent()
        return None

    def is_overruled(self, source: Source) -> bool:
        """Return whether a stop or a higher row of the table keeps a source from driving."""
        return self.driver is None or TABLE.index(self.driver) < TABLE.index(source)

    @property
    def trip_goal(self) -> TripGoal | None:
        return None if self.trip is None else self.trip.goal

    @property
    def stay(self) -> float | None:
        """For how long the robot keeps its right of way at the trip's goal, s; None without a waypoint or a stop."""
        goal = self.trip_goal
        return None if goal is None else goal.stay

    def goal(self, task: Task) -> Array | None:
        """Return the goal of the trip, or else that of the task in force, (3,) m."""
        goal = self.trip_goal
        return task.goal if goal is None else np.array(goal.position)

    def path(self) -> Array | None:
        """Return the rest of the winner's path, (k, 2) m, or only its end; None if it does not know where it leads."""
        return None if self.winner.path is None else self.winner.path()
