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
_STEP = 0.5  # m by which the remaining path must shrink to count as progress
_DETOUR = 5.0  # m of travel that count as progress even if the path grows, as around an obstacle that was not known
_WAITING = 0.25  # weight of the time for which a robot waits for right of way, which usually ends by itself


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
        self._mark, self._least = place + math.inf, math.inf  # m, the position and the path at the last progress
        self._idle, self._blocker = 0.0, ""  # ticks since then, and what has held it up

    def steer(self, stay: float) -> None:
        """Make the place the mission's goal. There the robot keeps its right of way for `stay` seconds."""
        orders = self._robot.active_orders
        if orders.task.goal is not self.place:
            orders.change(replace(orders.task, goal=self.place, stay=stay), orders.area)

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
        self.is_there = is_settled or (self._settled > 0 and body < THERE)
        if context.tick % config.rate == 0 or math.isinf(self.remaining):
            path = robot.planner.guidance.distance(context.reference, target)
            self.remaining = max(path if math.isfinite(path) else 0.0, math.dist(here, goal))
        self._watch(context, is_trying and not is_closed)

    def _watch(self, context: TickContext, is_trying: bool) -> None:
        robot = self._robot
        if self.is_there or self.remaining < self._least - _STEP or math.dist(context.reference, self._mark) > _DETOUR:
            self._mark, self._least, self._idle, self._blocker = context.reference, self.remaining, 0.0, ""
        elif is_trying:
            self._idle += _WAITING if robot.progress.waits else 1.0
            found = robot.progress.report()[1] if robot.progress.waits else blocker(context.active, robot.config.names)
            self._blocker = found or self._blocker
        is_blocked = self._idle > BLOCKED_S * robot.config.rate
        self.blocked = "" if not is_blocked else f"blocked by {self._blocker}" if self._blocker else "no progress"
