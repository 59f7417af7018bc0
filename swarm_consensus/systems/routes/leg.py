"""One trip to one place, as a part of a route or of a task. The mission's behaviour drives it."""

from __future__ import annotations

import math
from dataclasses import replace

from swarm_consensus.arrays import Array
from swarm_consensus.robot.planning.progress_monitor import blocker
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext

THERE = 0.3  # m, within which the body has reached a place
BLOCKED_S = 30.0  # without progress, after which a leg is blocked
_SETTLES_S = 3.0  # for which the setpoint must be there if the body cannot get as near, as in wind
_STEP = 0.1  # m by which the remaining path must shrink to count as progress
_DETOUR = 0.5  # m in any direction that count as progress, the first time; Nav2's default
_WAITING = 0.25  # weight of the time for which a robot waits for right of way, unless it waits for a lost robot


class ProgressWatch:
    """Counts the ticks since a robot last made progress, in `idle`.

    A detour counts as progress too, but each must be twice as long as the last until the robot is nearer to its target
    than ever. So a robot that circles an occupied place, or moves back and forth, runs out of detours.
    """

    def __init__(self, robot: RobotContext) -> None:
        self._robot = robot
        self.restart()

    def restart(self) -> None:
        """Forget the progress so far, and the lack of it."""
        self.idle, self._blocker = 0.0, ""
        self._mark = (math.inf, math.inf, math.inf)  # m, the setpoint at the last progress
        self._left = self._least = math.inf  # what remained then, and the least that ever did
        self._detour = _DETOUR

    @property
    def blocker(self) -> str:
        """What has held the robot up since its last progress, as "blocked by rover_2"; '' if that is unknown."""
        return self._blocker and f"blocked by {self._blocker}"

    def update(self, context: TickContext, remaining: float) -> None:
        """Count one tick in which the robot tries to reduce what is `remaining`: a distance, m, or an angle, rad."""
        progress, here = self._robot.progress, context.here.numbers
        if remaining < self._least - _STEP:
            self._least, self._detour = remaining, _DETOUR
        elif max(math.dist(here, self._mark), remaining - self._left) > self._detour:
            self._detour *= 2.0
        elif remaining >= self._left - _STEP:
            awaited = progress.report()[1] if progress.waits else ""
            self.idle += _WAITING if awaited and awaited not in context.neighbours.lost_names else 1.0
            if awaited:
                self._blocker = awaited
            elif not self._blocker or any(limit.robot is not None for limit in context.active):
                self._blocker = blocker(context.active, self._robot.config.names)  # a robot explains more than a wall
            return
        self._mark, self._left, self.idle, self._blocker = here, remaining, 0.0, ""


class Leg:
    """The trip to `place`, (3,) m. If the robot cannot be there, a free point within `slack`, m, takes its place.

    Attributes
    ----------
    is_there
        Whether the body is at the place.
    remaining
        Length of the path, m, as of the last second.
    blocked
        Why the robot has made no progress for `BLOCKED_S`; '' if it has.
    """

    def __init__(self, robot: RobotContext, place: Array, slack: float = math.inf) -> None:
        self._robot, self.place, self._slack = robot, place, slack
        self.is_there, self.remaining, self.blocked = False, math.inf, ""
        self._settled = 0  # ticks for which the setpoint has been there
        self.watch = ProgressWatch(robot)

    def steer(self, stay: float) -> None:
        """Make the place the mission's goal. There the robot keeps its right of way for `stay` seconds."""
        orders = self._robot.active_orders
        if orders.task.goal is not self.place:
            orders.change(replace(orders.task, goal=self.place, stay=stay + _SETTLES_S), orders.area)  # the body lags

    def update(self, context: TickContext, is_trying: bool = True) -> None:
        """Advance by one tick. Unless the robot `is_trying`, the tick does not count towards `blocked`."""
        robot, config, target = self._robot, self._robot.config, self.place.copy()
        is_closed = robot.planner.closed_at(float(target[0]), float(target[1]))  # it waits until the area opens
        nearest = robot.planner.guidance.nearest_free_point(target)
        if not is_closed and math.dist(nearest, target[:2]) <= self._slack:
            target[:2] = nearest
        dims = config.vehicle.dims if robot.active_orders.altitude is None else 2  # an ordered altitude comes first
        here, goal = context.here.numbers[:dims], target[:dims].tolist()
        self._settled = self._settled + 1 if math.dist(here, goal) < THERE else 0
        body = math.inf if context.odometry is None else math.dist(context.odometry.position[:dims], goal)
        is_settled = self._settled > _SETTLES_S * config.rate and body < THERE + config.vehicle.reach
        self.is_there = is_settled or (self._settled > 0 and body < max(THERE, config.vehicle.offset + _STEP))
        if context.tick % config.rate == 0 or math.isinf(self.remaining):
            path = robot.planner.guidance.distance(context.reference, target)
            self.remaining = max(path if math.isfinite(path) else 0.0, math.dist(here, goal))
        if self.is_there:
            self.watch.restart()
        elif is_trying and not is_closed:
            self.watch.update(context, self.remaining)
        self.blocked = (self.watch.blocker or "no progress") if self.watch.idle > BLOCKED_S * config.rate else ""
