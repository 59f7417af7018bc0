"""How a behaviour or a system takes its robot out of radio range."""

from __future__ import annotations

import math
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

import shapely

PACE: Final = 0.6  # share of its speed limit at which a robot expects to return
SPARE_S: Final = 5.0  # before its deadline, at which it plans to be back


def round_trip(way: float, speed: float) -> float:
    """Return the time that a robot with a speed limit, m/s, plans for a path, m, and the way back, s."""
    return way / speed + way / (PACE * speed) + SPARE_S


class ExcursionPhase(StrEnum):
    TOGETHER = "together"  # the robot moves under the motion lease, and keeps its links
    CLAIMING = "claiming"  # it stands until the others have granted its territory, and know that it leaves
    APART = "apart"  # it follows its mission inside the territory
    RETURNING = "returning"  # it goes back to where it left, and waits there until it has released the territory


@dataclass(frozen=True, slots=True)
class ExcursionPlan:
    """The arguments of `Excursion.request`."""

    area: shapely.Geometry
    duration: float
    partly: bool = False
    is_urgent: bool = False
    avoided: shapely.Geometry | None = None
    needed: shapely.Geometry | None = None


class Excursion:
    """One robot's request to leave, and its state. The robot claims, returns in time and releases by itself.

    Attributes
    ----------
    longest
        ``control.apart_s``; 0 if robots stay connected.
    plan
        The request in force. It ends with `finish`, with a refusal, and when the robot must return.
    area
        Where the setpoint may go while the robot holds a territory, m; else empty.
    closed
        The other robots' territories and claims, m. The path planner knows both.
    abandoned
        By robot index, the territories of holders that should answer and do not, m. Only drones keep track of them.
    away
        For each of these whose robot returns, the ticks at which it was claimed and at which the robot is due.
    clearance
        How far the setpoint stays from a border, m.
    time_left
        Until the robot must turn back, s.
    is_held_back
        For some seconds, links have kept the robot from its goal.
    needs_grounded
        This drone is in the air, and has a quorum only with drones that are on the ground and may be switched off.
    refusal
        Why the last request failed; '' if it did not.
    """

    def __init__(self, longest: float = 0.0) -> None:
        self.longest, self.phase, self.clearance = longest, ExcursionPhase.TOGETHER, 0.0
        self.plan: ExcursionPlan | None = None
        self.area: shapely.Geometry = shapely.Polygon()
        self.closed: shapely.Geometry = shapely.Polygon()
        self.abandoned: dict[int, shapely.Geometry] = {}
        self.away: list[tuple[int, int]] = []
        self.time_left, self.is_held_back, self.refusal = math.inf, False, ""
        self.needs_grounded = False

    def request(
        self,
        area: shapely.Geometry,
        duration: float = math.inf,
        *,
        partly: bool = False,
        is_urgent: bool = False,
        avoided: shapely.Geometry | None = None,
        needed: shapely.Geometry | None = None,
    ) -> None:
        """Ask for a territory; ignored unless the robot is TOGETHER.

        Parameters
        ----------
        area
            The points, lines or polygons that the setpoint must reach, m. The clearance and a way there are added.
        duration
            From now until the robot is back, s; at most `longest`.
        partly
            Any part of the area will do, if other robots or their territories take the rest.
        is_urgent
            The trip ranks above connectivity, and `longest` does not apply.
        avoided
            Where the others want to go, m. The territory leaves room for them there if it can.
        needed
            With `partly`, the part of the area without which the rest is of no use, m. It ranks above `avoided`.
        """
        if self.phase is ExcursionPhase.TOGETHER and (self.longest or is_urgent):
            duration = duration if is_urgent else min(duration, self.longest)
            self.plan, self.refusal = ExcursionPlan(area, duration, partly, is_urgent, avoided, needed), ""

    def finish(self) -> None:
        """Withdraw the request. A robot that has left returns."""
        self.plan = None
