"""Flocking: robots travel as a lattice with equal spacing, without a leader or fixed slots.

The preferred velocity is the flocking acceleration integrated over one tick. It acts in the horizontal plane, so that
ground and aerial robots flock together; aerial robots fly at the altitude of their goal. The path planner and the
safety filter handle walls, so the beta agents of Olfati-Saber's paper are not needed.

Robots move parallel to the flock's centroid. If each headed for the goal itself, they would crowd and repel each other.
"""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.flock import (
    FOLLOW,
    SIGHT,
    flock_acceleration,
    navigation_acceleration,
)
from swarm_consensus.motion.potential import saturate
from swarm_consensus.utilities.arrays import Array

CLIMB = 1.0  # 1/s, towards the altitude of the goal
LINK_SHARE = 3.0  # link range / default spacing, so that more than one shell of the lattice is in range
EAGER = 1.1  # factor on the cruise speed, so that a robot that is pushed back and forth keeps it on average
DRAG = 0.15  # fraction of the speed limit: a smaller velocity error is vehicle lag, a larger one an obstruction


@behaviour("flocking")
class Flocking:
    """Keep `Task.spacing`, align with the neighbours and travel to the goal, if any. The base is not a neighbour."""

    def __init__(self, briefing: Briefing) -> None:
        self._task, self._period, self._cruise = briefing.task, briefing.period, briefing.task.cruise or math.inf
        self._spacing = briefing.task.spacing or max(briefing.link / LINK_SHARE, 2.5 * briefing.clearance)
        self._previous = np.zeros(2)  # m/s, preferred velocity of the previous tick
        self.grow(briefing)

    def grow(self, briefing: Briefing) -> None:
        # a hexagonal lattice takes sqrt(3) / 2 d^2 for each robot
        self._radius = self._spacing * math.sqrt(briefing.count * math.sqrt(3.0) / (2.0 * math.pi))  # m

    def __call__(self, situation: Situation) -> PreferredVelocity:
        velocity = situation.velocity[:2]
        near = np.flatnonzero((situation.distance < SIGHT * self._spacing) & self._task.workers(situation))
        offset = situation.offset[near, :2]
        push = flock_acceleration(offset, velocity - situation.other_velocity[near, :2], self._spacing)
        # compensate for vehicle lag, which would otherwise be lost again at every tick
        velocity = velocity + saturate(self._previous - velocity, DRAG * situation.speed)
        arrived, cruise = True, min(self._cruise, situation.speed)
        climb = np.zeros(len(situation.position) - 2)  # m/s: none on the ground, and none without a goal
        if situation.goal is not None:
            ahead = situation.towards(situation.goal)
            remaining = self._remaining(situation, situation.goal, ahead)
            push += navigation_acceleration(remaining, velocity, EAGER * cruise, FOLLOW)
            climb = CLIMB * (ahead - situation.position)[2:]
            arrived = math.dist(situation.goal[:2], situation.position[:2]) <= self._radius + 0.5 * self._spacing
        preferred = saturate(np.concatenate((velocity + push * self._period, climb)), cruise)
        self._previous = preferred[:2]
        return PreferredVelocity(velocity=preferred, arrived=arrived, guided=False)

    def _remaining(self, situation: Situation, goal: Array, ahead: Array) -> Array:
        """Return the remaining displacement, (2,) m, to the robot's position in the flock around the goal."""
        here = situation.position[:2]
        if not np.array_equal(ahead[:2], goal[:2]):  # each robot follows its own path around a wall
            remaining = ahead[:2] - here
            return remaining * (
                math.dist(goal[:2].tolist(), here.tolist()) / max(math.hypot(*remaining.tolist()), 1e-9)
            )
        # position relative to the centroid of the live robots
        place = situation.offset[:, :2].sum(axis=0) / (len(situation.offset) + 1)
        return goal[:2] + saturate(place, self._radius) - here
