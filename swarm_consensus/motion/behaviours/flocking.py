"""Flocking: robots travel as a lattice with equal spacing, without a leader or fixed slots.

The preferred velocity is the flocking acceleration integrated over one tick. It acts in the horizontal plane, so that
ground and aerial robots flock together; aerial robots fly at the altitude of their goal. The path planner and the
safety filter handle walls, so the beta agents of Olfati-Saber's paper are not needed.

Robots move parallel to the flock's centroid. If each headed for the goal itself, they would crowd and repel each other.
Vectors in the plane are complex numbers.
"""

from __future__ import annotations

import math

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.flock import (
    FOLLOW,
    SIGHT,
    flock_acceleration,
    navigation_acceleration,
)
from swarm_consensus.motion.potential import shortened
from swarm_consensus.utilities.arrays import Array, spatial, vector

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
        self._previous = 0j  # m/s, preferred velocity of the previous tick
        self.grow(briefing)

    def grow(self, briefing: Briefing) -> None:
        # a hexagonal lattice takes sqrt(3) / 2 d^2 for each robot
        self._radius = self._spacing * math.sqrt(briefing.count * math.sqrt(3.0) / (2.0 * math.pi))  # m

    def __call__(self, situation: Situation) -> PreferredVelocity:
        x, y, z = spatial(situation.position)
        here, velocity = complex(x, y), _planar(situation.velocity)
        push = self._lattice_push(situation)
        # compensate for vehicle lag, which would otherwise be lost again at every tick
        velocity += _limited(self._previous - velocity, DRAG * situation.speed)
        arrived, cruise = True, min(self._cruise, situation.speed)
        climb = 0.0  # m/s: none on the ground, and none without a goal
        if situation.goal is not None:
            goal, ahead = _planar(situation.goal), situation.towards(situation.goal)
            remaining = self._remaining(situation, here, goal, _planar(ahead))
            push += navigation_acceleration(remaining, velocity, EAGER * cruise, FOLLOW)
            climb = CLIMB * (spatial(ahead)[2] - z)
            arrived = abs(goal - here) <= self._radius + 0.5 * self._spacing
        velocity += push * self._period
        u, v, w = shortened(velocity.real, velocity.imag, climb, cruise)
        self._previous = complex(u, v)
        return PreferredVelocity(velocity=vector(u, v, w, len(situation.position)), arrived=arrived, guided=False)

    def _lattice_push(self, situation: Situation) -> complex:
        """Return the acceleration that keeps the spacing and aligns the velocities, m/s^2."""
        near = ((situation.distance < SIGHT * self._spacing) & self._task.workers(situation)).nonzero()[0]
        slip = situation.velocity - situation.other_velocity.take(near, axis=0)
        return _planar(flock_acceleration(situation.offset.take(near, axis=0)[:, :2], slip[:, :2], self._spacing))

    def _remaining(self, situation: Situation, here: complex, goal: complex, ahead: complex) -> complex:
        """Return the remaining displacement, m, to the robot's position in the flock around the goal."""
        if ahead != goal:  # each robot follows its own path around a wall
            return (ahead - here) * (abs(goal - here) / max(abs(ahead - here), 1e-9))
        # position relative to the centroid of the live robots
        place = _planar(situation.offset.sum(axis=0)) / (len(situation.offset) + 1)
        return goal + _limited(place, self._radius) - here


def _planar(numbers: Array) -> complex:
    x, y, _ = spatial(numbers)
    return complex(x, y)


def _limited(planar: complex, most: float) -> complex:
    return planar if abs(planar) <= most else planar * (most / abs(planar))
