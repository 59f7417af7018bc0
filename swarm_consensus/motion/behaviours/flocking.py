"""Flocking: a lattice of robots at equal distances that travels as one, with no leader and no fixed places.

The law gives an acceleration; the wish is the velocity that it leads to within a tick. It acts in the horizontal plane,
so that rovers and multirotors flock together, each multirotor at the altitude of its goal. Walls are left to the
guidance, which leads each robot round them, and to the barrier filter: the paper's beta agents would do the same once
more.

All travel side by side, as the middle of the flock would: were each to head for the goal itself, they would crowd on
the way there, and push each other back.
"""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.flock import (
    FOLLOW,
    SIGHT,
    flock_acceleration,
    way_acceleration,
)
from swarm_consensus.motion.potential import saturate

CLIMB = 1.0  # 1/s, towards the altitude of the goal
LINK_SHARE = 3.0  # without a wish the spacing is this part of a link, so that a robot hears more than one shell
EAGER = 1.1  # of the cruising speed is asked for: who is pushed now forwards, now back, then still keeps it on average
DRAG = 0.15  # of the speed limit: by less a body lags behind a wish, by more something is in the way


@behaviour("flocking")
class Flocking:
    """Keep the spacing to those near by, take their velocity, and follow the way to the goal; the base is none of them.

    Parameters
    ----------
    briefing
        The task's goal is where the flock travels; without one it settles where it is. Its spacing is the lattice's.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._period, self._cruise = briefing.period, briefing.task.cruise or math.inf
        self._spacing = briefing.task.spacing or max(briefing.link / LINK_SHARE, 2.5 * briefing.clearance)
        # a hexagonal lattice takes sqrt(3) / 2 d^2 for each robot
        self._radius = self._spacing * math.sqrt(briefing.count * math.sqrt(3.0) / (2.0 * math.pi))  # m
        self._asked = np.zeros(2)  # m/s, the wish of the tick before

    def __call__(self, situation: Situation) -> PreferredVelocity:
        """Return the velocity of the next period."""
        velocity = situation.velocity[:2]
        near = np.flatnonzero((situation.distance < SIGHT * self._spacing) & situation.moving)
        offset = situation.offset[near, :2]
        push = flock_acceleration(offset, velocity - situation.other_velocity[near, :2], self._spacing)
        # what a body lags behind is no news: taken for the present velocity, it would be lost anew in each tick
        velocity = velocity + saturate(self._asked - velocity, DRAG * situation.speed)
        arrived, cruise = True, min(self._cruise, situation.speed)
        climb = np.zeros(len(situation.position) - 2)  # m/s: none on the ground, and none without a goal
        if situation.goal is not None:
            ahead = situation.towards(situation.goal)
            way = self._way(situation, situation.goal, ahead)
            push += way_acceleration(way, velocity, EAGER * cruise, FOLLOW)
            climb = CLIMB * (ahead - situation.position)[2:]
            arrived = math.dist(situation.goal[:2], situation.position[:2]) <= self._radius + 0.5 * self._spacing
        wish = saturate(np.concatenate((velocity + push * self._period, climb)), cruise)
        self._asked = wish[:2]
        return PreferredVelocity(velocity=wish, arrived=arrived, guided=False)

    def _way(self, situation: Situation, goal: Array, ahead: Array) -> Array:
        """Return how far is left to go, and where to, (2,) m: to the own place in the flock about the goal."""
        here = situation.position[:2]
        if not np.array_equal(ahead[:2], goal[:2]):  # round a wall each finds its own way
            way = ahead[:2] - here
            return way * (math.dist(goal[:2].tolist(), here.tolist()) / max(math.hypot(*way.tolist()), 1e-9))
        # own place from the middle of all that live
        place = situation.offset[:, :2].sum(axis=0) / (len(situation.offset) + 1)
        return goal[:2] + saturate(place, self._radius) - here
