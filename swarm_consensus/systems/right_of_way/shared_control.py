"""Shares control of a robot between right of way and the user's program, which follows its own plan.

The program drives as long as the robot's course agrees with that plan. Right of way steers while it does not, and
until the robot is back on the plan.
"""

from __future__ import annotations

import math
from typing import Final, NamedTuple

import numpy as np
import shapely

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.systems.right_of_way.plan_field import SPACING
from swarm_consensus.systems.right_of_way.ranking import TARGET_RADIUS
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, position_at
from swarm_consensus.utilities.arrays import Array

_LENGTH: Final = 50.0  # m of a plan that are announced
_ON_PLAN: Final = 0.25  # m from the plan, within which the program gets the robot back
_ABANDONED: Final = 1.5  # m from the plan, beyond which the program is not following it
_IN_WALL: Final = 0.6  # share of the clearance by which a plan may be too close to a wall without counting as blocked
_AGREES: Final = 0.12  # m, between a course and the plan at the same time
# s for which the course must agree with the plan. The shorter time exceeds that between two decisions.
_TO_KEEP, _TO_HAND_BACK = 0.8, 2.0
_SLOWEST: Final = 0.1  # m/s; a slower command is part of a start, a stop or a turn
_RISES, _FALLS = 0.3, 3.0  # s, time constants of the speed estimate


class PlanAhead(NamedTuple):
    """The part of a plan that lies ahead of the robot."""

    points: list[list[float]]  # m, about `SPACING` apart, in the free space
    ends: bool  # the plan ends at the last point
    returns: bool  # right of way has moved the robot off the plan


class SharedControl:
    """The state of one robot whose control period is `period`, s."""

    def __init__(self, period: float) -> None:
        self._period = period
        self._speed = 0.0  # m/s; 0: unknown
        self.steers = False  # right of way has control

    def note_command(self, speed: float) -> None:
        """Update the speed estimate from this tick's command, m/s."""
        # A program that ramps up from the measured velocity commands little while the robot is being held.
        if speed >= _SLOWEST and (speed > self._speed or not self.steers):
            lag = _RISES if speed > self._speed else _FALLS
            self._speed += (speed - self._speed) * (min(self._period / lag, 1.0) if self._speed else 1.0)

    def speed(self, limit: float) -> float:
        """Return the speed at which the program drives, m/s; half of the `limit` until it has driven."""
        return min(self._speed, limit) or 0.5 * limit

    def ahead(self, route: Array, paths: PathGuide, clearance: float) -> PlanAhead | None:
        """Return the part of an `Intent.path` to announce, up to the first wall that it crosses.

        None if the robot is at the end of that, or if its program has left the plan.
        """
        plan, offset = route[1:], math.dist(route[0], route[1])
        along = np.concatenate(([0.0], np.linalg.norm(np.diff(plan, axis=0), axis=1).cumsum()))
        length = min(float(along[-1]), _LENGTH)
        if length + offset < TARGET_RADIUS or (offset > _ABANDONED and not self.steers):
            return None
        returns = self.steers and offset > _ON_PLAN
        first = 0.0 if returns else min(offset + SPACING, length)  # a follower steers for a point ahead
        marks = np.append(np.arange(first, length - 0.5 * SPACING, SPACING), length)
        points = np.column_stack([np.interp(marks, along, plan[:, axis]) for axis in (0, 1)])
        for number in np.flatnonzero(~shapely.intersects_xy(paths.free, *points.T)).tolist():
            free = paths.nearest_free_point(points[number].copy())
            if math.dist(free, points[number]) > _IN_WALL * clearance:
                return PlanAhead(points[:number].tolist(), True, returns) if number else None
            points[number] = free
        return PlanAhead(points.tolist(), bool(along[-1] <= _LENGTH), returns)

    def decide(self, course: Trajectory | None, direct: Trajectory, returns: bool) -> None:
        """Set `steers`, given the planner's `course` and the `direct` trajectory along the plan."""
        ahead = _TO_HAND_BACK if self.steers else _TO_KEEP
        times = [direct[0][0] + share * ahead for share in (0.25, 0.5, 0.75, 1.0)]
        self.steers = course is not None and (
            returns or any(math.dist(position_at(course, time), position_at(direct, time)) > _AGREES for time in times)
        )
