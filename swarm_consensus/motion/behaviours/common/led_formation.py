"""A formation about a leader that moves: it heads for its goal, and the others keep their places about it.

The shape does not turn: places are along the axes of the world. Each robot goes with the leader's velocity, and closes
what its place is off by. Nobody who is behind could catch up with a leader at full speed. So the leader goes slower
than the slowest of the others could, and slower still while somebody is far from its place. It never stops for that:
where a wall is in the way of a place, that is free only farther on.
"""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.chase import Chase
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.behaviours.common.slots import Places
from swarm_consensus.motion.potential import attraction, saturate

GAIN = 1.0  # 1/s, towards the goal or the own place: full speed from about a metre on
NEAR = 0.05  # m, counts as there
HOME = 1.0  # m, nearer than this a robot makes way instead of asking for it
CRUISE = 0.8  # of the speed of the slowest: the leader's, so that the others can catch up
LATE = 1.0  # s that the worst may be away from its place before the leader slows down
ASTRAY = 2.5  # s from which on it goes as slowly as it ever does
SLOWEST = 0.25  # of its cruise
_STILL = 1e-9  # m/s: nobody moves before a swarm that agrees on its speed has done so


class LedFormation:
    """One robot's part in it: the leader's, or that of one about it.

    A flying robot keeps its place in space about a leader that flies. About one on the ground it keeps it above or
    below the altitude at which it began. Where walls hide its place it comes along behind the leader. Without a leader
    alive the others stay: about one that lies dead they need more room than there is in the shape.

    Parameters
    ----------
    briefing
        Its task names the leader, as `centre`.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._briefing, self._leader = briefing, briefing.task.centre
        self._places, self._chase = Places(briefing), Chase(briefing)

    def __call__(self, situation: Situation) -> PreferredVelocity:
        """Return what to do at one tick."""
        note = self._places.trade(situation)
        if self._leader == self._briefing.index:
            return self._lead(situation, note)
        leader, place = self._places.leader.at(situation.tick), self._places.own
        row = np.flatnonzero(situation.others == self._leader)
        if leader is not None and place is None and row.size and self._places.has_spares:
            there = self._places.beside(situation, self._centre(leader[0]))
            return _keep(situation, there, _fitted(leader[1], len(there)), note)
        if leader is None or place is None or not row.size:
            return PreferredVelocity(np.zeros_like(situation.position), arrived=True, note=note)
        goal = self._centre(leader[0]) + self._places.slots[place]
        if not self._briefing.guidance.sees(situation.position, goal):
            pull = self._chase.velocity(situation, int(row[0]))
            return PreferredVelocity(pull, arrived=False, pushing=True, note=note)
        return _keep(situation, goal, _fitted(leader[1], len(goal)), note)

    def _lead(self, situation: Situation, note: bytes | None) -> PreferredVelocity:
        """Head for the goal, at a speed at which the others come along."""
        goal, position = situation.goal, situation.position
        if goal is None:
            return PreferredVelocity(np.zeros_like(position), arrived=True, note=note)
        distance = math.dist(goal.tolist(), position.tolist())
        pull = attraction(position, situation.towards(goal), goal, GAIN, self._pace(situation))
        return PreferredVelocity(pull, arrived=distance <= NEAR, pushing=distance > HOME, note=note)

    def _pace(self, situation: Situation) -> float:
        """Return the leader's speed limit, m/s."""
        speeds = self._briefing.speeds
        slowest = min([situation.speed, *[speeds[other] for other in situation.others.tolist() if speeds]])
        theirs = self._places.taken[situation.others]
        due = min(len(self._places.slots), int((situation.others != self._briefing.task.base).sum()))
        placed = theirs >= 0
        worst = ASTRAY
        if int(placed.sum()) >= due:
            worst = self._worst(situation.position, situation.offset[placed], theirs[placed]) / max(slowest, _STILL)
        behind = min(max((worst - LATE) / (ASTRAY - LATE), 0.0), 1.0)
        return float(CRUISE * slowest * (1.0 - behind * (1.0 - SLOWEST)))

    def _worst(self, position: Array, offsets: Array, theirs: NDArray[np.intp]) -> float:
        """Return how far the worst of the others is from its place, m; of one hidden by walls, how far behind it is."""
        here, offset, slots = position[:2], offsets[:, :2], self._places.slots[theirs, :2]
        off, sees = length(offset + slots), self._briefing.guidance.sees
        hidden = np.array([not sees(here, here + slot) for slot in slots], dtype=bool)
        behind = np.maximum(length(offset) - length(slots), 0.0)
        return float(np.where(hidden, np.minimum(off, behind), off).max(initial=0.0))

    def _centre(self, leader: Array) -> Array:
        """Return the centre of the shape, (d,) m, from where the leader is."""
        dims = self._briefing.dims
        return leader[:dims] if len(leader) >= dims else np.array([*leader, self._briefing.task.altitude])


def _keep(situation: Situation, goal: Array, velocity: Array, note: bytes | None) -> PreferredVelocity:
    """Keep to a place that moves at a velocity."""
    pull = velocity + GAIN * (goal - situation.position)
    off = math.dist(goal.tolist(), situation.position.tolist())
    if off <= HOME and situation.pushing.any():
        pull = pull + making_way(situation)
    return PreferredVelocity(saturate(pull, situation.speed), arrived=off <= NEAR, pushing=off > HOME, note=note)


def _fitted(velocity: Array, dims: int) -> Array:
    """Return a velocity in as many dimensions as a robot moves in."""
    return np.array([*velocity, 0.0][:dims])
