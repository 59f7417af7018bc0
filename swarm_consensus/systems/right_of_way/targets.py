"""The target for which right of way plans: that of the intent that drives the robot, or else that of its behaviour."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum, auto
from typing import Final

import numpy as np

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.robot.planning.behaviour_target import behaviour_target
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.systems.right_of_way.messages import MotionPlan
from swarm_consensus.systems.right_of_way.ranking import MOVED, TARGET_RADIUS
from swarm_consensus.utilities.arrays import Array

AHEAD: Final = 3.0  # m, how far the preferred velocity is extrapolated if the behaviour's target is unknown
SLOW: Final = 0.05  # m/s, speed below which a robot is at rest
_ALIGNED: Final = 0.7  # cosine of the angle within which a velocity leads to a target
_SAME: Final = 0.02  # m, within which two targets are one


class TargetKind(Enum):
    DOCK = auto()  # the robot keeps its right of way there
    STEERED = auto()  # a source or a zone steers the robot there, and keeps its altitude
    GOAL = auto()  # of this robot alone: that of its trip or its behaviour
    SHARED = auto()  # it travels with others, or without a goal, and announces a plan only among other robots


@dataclass(frozen=True, slots=True)
class TrafficTarget:
    place: Array  # (2,) or (3,) m
    kind: TargetKind
    stay: float | None  # s for which the robot keeps its right of way there; None: it is no waypoint, stop or dock
    queues: bool = False  # the robot waits for a zone or a station
    is_reserved: bool = True  # the robot keeps others from planning through it after its arrival
    goes_first: bool = False  # the trip outranks all others


def is_idle(preferred: PreferredVelocity) -> bool:
    return preferred.arrived or float(preferred.velocity @ preferred.velocity) < SLOW * SLOW


class TargetFinder:
    def __init__(self, robot: RobotContext) -> None:
        self._robot = robot
        self._common = math.inf, math.inf  # m, a goal that turned out to be that of other robots too

    def diversion(self, altitude: float) -> TrafficTarget | None:
        """Return where zones send a robot at an altitude, m, instead of to its target; None if they do not."""
        zones = self._robot.planner.zones
        if zones is None or zones.diversion is None:
            return None
        place = np.array((*zones.diversion, altitude))[: self._robot.config.dims]
        return TrafficTarget(place, TargetKind.STEERED, None, queues=bool(zones.awaited))

    def own(
        self, path: Array | None, situation: Situation, preferred: PreferredVelocity, plans: Iterable[MotionPlan]
    ) -> TrafficTarget | None:
        """Return the target of a robot that travels on its own. `path` is that of the winning intent, (1, 2) m."""
        stay, winner = self._robot.intents.stay, self._robot.intents.winner
        if path is None:
            goal = self._own_goal(situation, preferred, plans)
            if goal is None:
                return None
            zones = self._robot.planner.zones
            has_turn = winner.has_turn or (zones is not None and zones.has_turn and not winner.has_queued)
            queues = winner.has_queued and not has_turn
            return TrafficTarget(goal, TargetKind.GOAL, stay, queues, not winner.takes_turns, has_turn)
        if not winner.is_dock_visit:
            return TrafficTarget(path[0], TargetKind.STEERED, stay)
        waits = math.dist(path[0], situation.position[:2]) == 0.0
        return None if waits else TrafficTarget(path[0], TargetKind.DOCK, stay, goes_first=True)

    def _own_goal(
        self, situation: Situation, preferred: PreferredVelocity, plans: Iterable[MotionPlan]
    ) -> Array | None:
        """Return the goal of the trip or the behaviour, (d,) m; None if the robot travels with others or leads."""
        goal, behaviour = situation.goal, self._robot.active_orders.task.behaviour
        is_stop = self._robot.intents.stay is not None
        goes_alone = behaviour == "go_to" or (behaviour == "tasks" and is_stop)
        if goal is None or not goes_alone or self._robot.geofence.outside:
            return None
        if is_stop:
            return goal
        place = float(goal[0]), float(goal[1])
        has_followers = preferred.note is not None
        if has_followers or any(math.dist(plan.target, place) < _SAME for plan in plans):
            self._common = place
        return None if math.dist(self._common, place) < MOVED else goal

    def shared(self, situation: Situation, preferred: PreferredVelocity, rest: Array) -> TrafficTarget:
        """Return the target of any other robot. `rest`, (d,) m, is where it should be if its behaviour is idle."""
        place = rest if is_idle(preferred) else self._heading_for(situation, preferred)
        return TrafficTarget(place, TargetKind.SHARED, self._robot.intents.stay)

    def _heading_for(self, situation: Situation, preferred: PreferredVelocity) -> Array:
        target = behaviour_target(self._robot.planner, situation, preferred, _ALIGNED)
        if target is None:
            return self._extrapolated(situation, preferred.velocity)
        return self._edge_of_crowd(situation, target) if target is situation.goal else target

    def _extrapolated(self, situation: Situation, velocity: Array) -> Array:
        """Return a point ahead that no wall hides. A behaviour slows down over the last second to its target."""
        here, speed = situation.position, math.sqrt(float(velocity @ velocity))
        length = AHEAD if speed > 0.95 * situation.speed else speed
        guidance = self._robot.planner.guidance
        while length > TARGET_RADIUS and not guidance.sees(here, here + velocity * (length / speed)):
            length -= TARGET_RADIUS
        return np.asarray(here + velocity * (length / speed))

    def _edge_of_crowd(self, situation: Situation, goal: Array) -> Array:
        """Return where the trip to a goal of the whole swarm ends, so that robots that gather there stay put."""
        here, radius = situation.position, situation.widest * (0.5 + math.sqrt(0.5 * situation.count))
        corner, edge = self._robot.planner.guidance.way(here, goal)[-2], goal.copy()  # the last corner, or the robot
        edge[:2] += (corner - goal[:2]) * min(radius / max(math.dist(corner, goal[:2]), TARGET_RADIUS), 1.0)
        return edge
