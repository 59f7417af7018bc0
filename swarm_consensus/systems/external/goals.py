"""Navigation to one goal: the shortest path, then a turn on the spot."""

from __future__ import annotations

import math
from dataclasses import dataclass
from enum import Enum

import numpy as np
import shapely
from msgspec.structs import replace

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, straight
from swarm_consensus.motion.behaviours.go_to import go_to
from swarm_consensus.motion.planning.passage import passage_width
from swarm_consensus.robot.messages import Goal, VelocityCommand
from swarm_consensus.robot.planning.lazy_situation import whole
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.systems.routes.leg import ProgressWatch

TOLERANCE = 0.25  # m, from the goal to the nearest point that the robot can reach; Nav2's default
HEADING_TOLERANCE = 0.05  # rad
REPLACED = "a newer goal has replaced it"
_THERE = 0.03  # m, from the setpoint to its target
_SETTLES_S = 3.0  # s without progress after which a robot within the tolerance has arrived
_TURN_GAIN = 2.0  # 1/s


class GoalState(str, Enum):
    ACTIVE = "active"
    SUCCEEDED = "succeeded"
    CANCELED = "canceled"
    ABORTED = "aborted"


@dataclass(slots=True)
class GoalProgress:
    goal: Goal
    state: GoalState = GoalState.ACTIVE
    remaining: float = 0.0  # m, along the shortest path
    reason: str = ""  # why it was aborted


def unreachable(goal: Goal, position: Array, robot: RobotContext) -> str:
    """Return why the map does not let a robot at `position`, (3,) m, reach a goal; '' if it does."""
    if not all(math.isfinite(number or 0.0) for number in (goal.x, goal.y, goal.altitude, goal.heading)):
        return "the goal is not finite"
    where, corners = f"the goal [{goal.x:g}, {goal.y:g}]", robot.geofence.corners
    if len(corners) and not shapely.contains_xy(shapely.Polygon(corners), goal.x, goal.y):
        return f"{where} is outside the geofence"
    dims, place = robot.config.vehicle.dims, _place(goal, position, robot)
    if dims == 3 and goal.altitude is not None and abs(place[2] - goal.altitude) > TOLERANCE:
        low, high = robot.geofence.level(-math.inf), robot.geofence.level(math.inf)
        return f"the goal's altitude is {goal.altitude:g} m, must be between {low:.2f} and {high:.2f} m"
    if math.dist(place[:2], (goal.x, goal.y)) > TOLERANCE:
        least, area = robot.clearance - TOLERANCE, robot.planner.closed_at(float(goal.x), float(goal.y))
        walled = f"inside an obstacle, or less than {least:.2f} m from one or from the geofence"
        return f"{where} is {f'in {area}, which is closed while a robot is missing' if area else walled}"
    if not robot.planner.leads(position[:dims], place[:dims]):
        return f"no path to {where} keeps {0.5 * passage_width(robot.config):.2f} m from all obstacles"
    return ""


def _place(goal: Goal, position: Array, robot: RobotContext) -> Array:
    """Return the point nearest to a goal at which the setpoint may be, (3,) m."""
    z = float(position[2])
    if robot.config.vehicle.dims == 3:
        z = robot.geofence.level(z if goal.altitude is None else goal.altitude)
    place = np.array((goal.x, goal.y, z))
    place[:2] = robot.planner.guidance.nearest_free_point(place)
    return place


class GoalTrip:
    """The trip to an accepted goal. It is aborted after `patience` ticks without progress."""

    def __init__(self, progress: GoalProgress, context: TickContext, robot: RobotContext, patience: int) -> None:
        self.progress, self._robot, self._patience = progress, robot, patience
        self.place = _place(progress.goal, context.reference, robot)[: robot.config.vehicle.dims]
        self.restart()

    def restart(self) -> None:
        """Forget the progress so far, because the robot is taken elsewhere."""
        self.turns = False  # it has reached the position
        self._watch = ProgressWatch(self._robot)

    def override(self, context: TickContext, situation: Situation) -> Override | None:
        """Return how to move; None once the trip has ended."""
        assert context.odometry is not None
        robot, pose, here = self._robot, VehiclePose(context.odometry), situation.position
        target = self.place.copy()  # of the setpoint, which may be ahead of the vehicle's centre
        target[:2] += robot.config.vehicle.offset * np.array((math.cos(pose.heading), math.sin(pose.heading)))
        off = math.dist(pose.position[: len(here)], self.place)
        is_near = off <= TOLERANCE + robot.config.vehicle.offset
        settles = is_near and self._watch.idle > _SETTLES_S * robot.config.rate
        if not self.turns and (settles or (is_near and math.dist(here, target) <= _THERE)):
            self.turns = True
            self._watch.restart()
        if self._watch.idle > self._patience:
            self.end(GoalState.ABORTED, ": ".join(filter(None, ("no progress", self._watch.blocker))))
            return None
        if self.turns:
            self.progress.remaining = off
            return self._turn(context, pose, len(here))
        if context.tick % robot.config.rate == 0 or not self.progress.remaining:
            length = robot.planner.guidance.distance(here, self.place)
            self.progress.remaining = length if math.isfinite(length) else off
        self._watch.update(context, max(self.progress.remaining, off))
        way = replace(whole(situation), waypoint=robot.planner.ahead, beside=straight)
        return Override(replace(go_to(way, target if is_near else self.place), arrived=False))

    def end(self, state: GoalState, reason: str = "") -> None:
        self.progress.state, self.progress.reason = state, reason

    def _turn(self, context: TickContext, pose: VehiclePose, dims: int) -> Override | None:
        vehicle, heading = self._robot.config.vehicle, self.progress.goal.heading
        error = 0.0 if heading is None else math.remainder(heading - pose.heading, math.tau)
        if abs(error) <= HEADING_TOLERANCE:
            self.end(GoalState.SUCCEEDED)
            return None
        self._watch.update(context, abs(error))
        rate = math.copysign(min(min(_TURN_GAIN, vehicle.gain) * abs(error), 0.5 * vehicle.yaw_rate), error)
        still = PreferredVelocity(np.zeros(dims), arrived=False, keeps_course=True)
        return Override(still, command=VelocityCommand(np.zeros(3), rate), yields=False)
