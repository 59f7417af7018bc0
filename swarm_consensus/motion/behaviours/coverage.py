"""Coverage: robots spread over the area, closer where more is wanted (Lloyd's law of Cortes and others, 2004).

Each heads for the middle of mass of its own cell, the places that are nearer to it than to any robot it knows of, but
for the base, which takes no part. That lowers the mean squared distance from a place to its nearest robot until no
move of one robot lowers it further. Flying robots share the plane out, each at its own altitude.

By that law alone those in the middle of a bunch stand until the ones around them have left. So each first computes,
from what all know, where so many robots would come to stand, and these places are shared out by where robots are: all
set out at once. Who is on its way to its place counts as if it were there already. Who stood still for a while counts
where it is, so that others fill what one leaves open that does not get through. If robots see only so far, what is
farther away from them counts for none.
"""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.arrays import Array, inner
from swarm_consensus.motion.allocation.assignment import assign
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.partition import density, free_samples, middles, own_cell
from swarm_consensus.motion.potential import attraction

GAIN = 0.8  # 1/s, towards the middle of the cell
LOOK = 0.25  # s, between two partitions: others move by a few decimetres at most
NEAR = 0.3  # m, from the middle, counts as there
PATIENCE = 3.0  # s, after which one that stands is no longer on its way
STANDS = 0.1  # m/s: who is slower stands


@behaviour("coverage")
class Coverage:
    """Move to the middle of the own cell.

    Parameters
    ----------
    briefing
        The task's density says where robots are wanted more.
    at_once
        Whether all set out for their places at once; else each only keeps to the middle of its cell, and on its way the
        swarm comes past more of the area.
    """

    def __init__(self, briefing: Briefing, *, at_once: bool = True) -> None:
        self._at_once = at_once
        self._samples = free_samples(briefing.fence, briefing.obstacles, briefing.clearance)
        self._mass = density(self._samples, briefing.task.density)
        # the same for all vehicles, so that all find the same places
        self._area = free_samples(briefing.fence, briefing.obstacles, 0.0)
        self._sight = briefing.task.sight or math.inf
        self._peaks = briefing.task.density
        self._way, self._task, self._index = briefing.way, briefing.task, briefing.index
        self._wait = max(1, round(LOOK / briefing.period))
        self._patience = round(PATIENCE / briefing.period)
        self._next = 0
        self._target: Array | None = None
        self._places: Array = np.zeros((0, 2))  # m, for so many robots as live
        self._moved = np.zeros(briefing.count, dtype=int)  # tick at which each last did; -1: it has stood since

    def __call__(self, situation: Situation) -> PreferredVelocity:
        """Return the way to the middle of the cell, partitioned anew every few ticks."""
        here = situation.position[:2]
        if self._target is None or situation.tick >= self._next:
            self._target = self._middle(*self._expected(situation))
            self._next = situation.tick + self._wait
        goal = self._task.above(self._target, situation.position)
        ahead = self._way(situation.position, goal)
        wish = attraction(situation.position, ahead, goal, GAIN, situation.speed)
        left = self._target - here
        return PreferredVelocity(velocity=wish, arrived=float(left @ left) <= NEAR**2)

    def _expected(self, situation: Situation) -> tuple[Array, Array]:
        """Return where this robot, (2,) m, and the others, (k, 2) m, will be soon."""
        here = situation.position[:2]
        others = situation.moving
        robots = np.array([self._index, *situation.others[others].tolist()])
        now = np.concatenate((here[None], here - situation.offset[others, :2]))
        if not self._at_once:
            return here, now[1:]
        if len(self._places) != len(robots):  # at the start, and when somebody dies or comes back
            self._places = middles(self._area, density(self._area, self._peaks), len(robots), self._sight)
            self._moved[:] = situation.tick
        velocity = np.concatenate((situation.velocity[None, :2], situation.other_velocity[others, :2]))
        under_way = self._moved[robots] >= 0
        moves = under_way & (inner(velocity, velocity) > STANDS**2)
        self._moved[robots[moves]] = situation.tick
        self._moved[robots[under_way & (situation.tick - self._moved[robots] > self._patience)]] = -1
        order = np.argsort(robots)  # the same for all, where two ways to share the places are equally good
        there = np.empty_like(now)
        there[order] = self._places[assign(now[order], self._places)]
        soon = np.where((self._moved[robots] >= 0)[:, None], there, now)
        return soon[0], soon[1:]

    def _middle(self, here: Array, others: Array) -> Array:
        """Return the sample of the own cell nearest to its centre of mass, which itself may lie in a wall, (2,) m."""
        mine = own_cell(self._samples, here, others)
        if self._sight < math.inf:
            off = self._samples - here
            mine &= inner(off, off) <= self._sight**2
        samples, mass = self._samples[mine], self._mass[mine]
        if not len(samples):
            return here.copy()
        centre = mass @ samples / mass.sum()
        away = samples - centre
        return np.asarray(samples[inner(away, away).argmin()])
