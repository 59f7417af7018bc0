"""The goals of the user's program: their states, and which ones a robot accepts."""

from __future__ import annotations

import math
from dataclasses import dataclass
from enum import StrEnum

import numpy as np
import shapely

from swarm_consensus.motion.planning.wall_distances import passage_width
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.intents import Source
from swarm_consensus.robot.messages import Goal
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.rovers.trip import Trip
from swarm_consensus.utilities.arrays import Array

TOLERANCE = 0.25  # m, from the goal to the nearest point that the robot can reach; Nav2's default
REPLACED = "a newer goal has replaced it"


class GoalState(StrEnum):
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
        low, high = robot.geofence.level_at(goal.x, goal.y, -math.inf), robot.geofence.level(math.inf)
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
        z = robot.geofence.level_at(goal.x, goal.y, z if goal.altitude is None else goal.altitude)
    place = np.array((goal.x, goal.y, z))
    place[:2] = robot.planner.guidance.nearest_free_point(place)
    return place


def trip_to(goal: Goal, position: Array, robot: RobotContext, patience: float) -> Trip:
    """Return the trip from `position`, (3,) m, to an accepted goal. `patience` is in s."""
    return Trip(robot, Source.EXTERNAL, Destination(_place(goal, position, robot), goal.heading), patience=patience)
