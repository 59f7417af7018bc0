"""Coverage control: robots spread over the area according to a density (Lloyd's algorithm; Cortes et al., 2004).

Each robot moves to the centroid of its Voronoi cell; the base takes no part. This lowers the mean squared distance from
a point to its nearest robot until it reaches a local minimum. Aerial robots partition the plane and keep their
altitudes. With a limited sensing range, points beyond it are ignored.

With Lloyd's algorithm alone, robots inside a cluster wait until the outer ones have left. Each robot therefore first
computes the converged positions from shared data and assigns them to the robots, so that all start at once. A moving
robot is counted at its assigned position. One that has stopped for a while is counted where it is, so that the others
fill the gap left by a blocked robot.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import islice

import numpy as np

from swarm_consensus.motion.allocation.assignment import assign
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours import load_solvers
from swarm_consensus.motion.behaviours.common.partition import density, free_samples, lloyd, voronoi_cell
from swarm_consensus.motion.potential import attraction
from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.utilities.arrays import Array, inner

GAIN = 0.8  # 1/s, attraction to the centroid
PARTITION_PERIOD = 0.25  # s between partitions, during which robots move a few decimetres at most
ITERATIONS = 3  # of Lloyd's algorithm in one tick
NEAR = 0.3  # m, arrival tolerance
PATIENCE = 3.0  # s, after which a stopped robot is counted at its actual position
STOPPED = 0.1  # m/s, speed below which a robot has stopped


@behaviour("coverage")
class Coverage:
    """Move to the centroid of the robot's Voronoi cell, weighted by `Task.density`.

    With `at_once`, all robots head for the converged positions immediately. Otherwise they follow plain Lloyd
    iterations, which sweep more of the area.
    """

    def __init__(self, briefing: Briefing, *, at_once: bool = True) -> None:
        load_solvers()
        self._at_once = at_once
        self._samples = free_samples(briefing.fence, briefing.obstacles, briefing.clearance)
        self._mass = density(self._samples, briefing.task.density)
        # sampled without clearance, so that all vehicle types compute the same positions
        self._area = free_samples(briefing.fence, briefing.obstacles, 0.0)
        self._sight = briefing.task.sight or math.inf
        self._peaks = briefing.task.density
        self._next_waypoint, self._task, self._index = briefing.way, briefing.task, briefing.index
        self._wait = max(1, round(PARTITION_PERIOD / briefing.period))
        self._patience = round(PATIENCE / briefing.period)
        self._next = 0
        self._target: Array | None = None
        self._iterations: Iterator[Array] = iter(())  # those that `_places` still lacks
        self._places: Array = np.zeros((0, 2))  # m, converged positions of the live robots
        self._moved = np.zeros(ROBOTS, dtype=int)  # tick of each robot's last motion; -1 once it has stopped

    def __call__(self, situation: Situation) -> PreferredVelocity:
        here = situation.position[:2]
        for places in islice(self._iterations, ITERATIONS):
            self._places = places
        if self._target is None or situation.tick >= self._next:
            self._target = self._centroid(*self._expected(situation))
            self._next = situation.tick + self._wait
        goal = self._task.above(self._target, situation.position)
        ahead = self._next_waypoint(situation.position, goal)
        preferred = attraction(situation.position, ahead, goal, GAIN, situation.speed)
        left = self._target - here
        return PreferredVelocity(velocity=preferred, arrived=float(left @ left) <= NEAR**2)

    def _expected(self, situation: Situation) -> tuple[Array, Array]:
        """Return the expected positions of this robot, (2,) m, and of the others, (k, 2) m."""
        here = situation.position[:2]
        others = self._task.workers(situation)
        robots = np.array([self._index, *situation.others[others].tolist()])
        now = np.concatenate((here[None], here - situation.offset[others, :2]))
        if not self._at_once:
            return here, now[1:]
        if len(self._places) != len(robots):  # at the start, and when a robot is lost or rejoins
            self._iterations = lloyd(self._area, density(self._area, self._peaks), len(robots), self._sight)
            self._places = next(self._iterations)  # nearly right; it converges during the next ticks
            self._moved[:] = situation.tick
        velocity = np.concatenate((situation.velocity[None, :2], situation.other_velocity[others, :2]))
        under_way = self._moved[robots] >= 0
        moves = under_way & (inner(velocity, velocity) > STOPPED**2)
        self._moved[robots[moves]] = situation.tick
        self._moved[robots[under_way & (situation.tick - self._moved[robots] > self._patience)]] = -1
        order = np.argsort(robots)  # so that all robots break ties alike
        there = np.empty_like(now)
        there[order] = self._places[assign(now[order], self._places)]
        soon = np.where((self._moved[robots] >= 0)[:, None], there, now)
        return soon[0], soon[1:]

    def _centroid(self, here: Array, others: Array) -> Array:
        """Return the sample of the cell nearest to its centroid, (2,) m. The centroid itself may lie in a wall."""
        mine = voronoi_cell(self._samples, here, others)
        if self._sight < math.inf:
            off = self._samples - here
            mine &= inner(off, off) <= self._sight**2
        samples, mass = self._samples[mine], self._mass[mine]
        if not len(samples):
            return here.copy()
        centre = mass @ samples / mass.sum()
        away = samples - centre
        return np.asarray(samples[inner(away, away).argmin()])
