"""Leader-follower formation: the leader moves to its goal and the others keep their slots around it.

The formation does not rotate; slots are offsets in the world frame. A follower commands the leader's velocity plus a
proportional correction. So that followers can catch up, the leader moves below the speed limit of the slowest one, and
slows further while any is far from its slot. It never stops for them, since a slot inside a wall only becomes free
farther on.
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

GAIN = 1.0  # 1/s, attraction to the goal or slot: full speed beyond about 1 m
NEAR = 0.05  # m, arrival tolerance
HOME = 1.0  # m, distance from the slot within which a robot yields instead of asking others to
CRUISE = 0.8  # the leader's cruise speed, as a fraction of the lowest speed limit
LATE = 1.0  # s, largest slot error (as travel time) at which the leader starts to slow down
SLOWEST_AT_S = 2.5  # s, slot error at which the leader reaches its minimum speed
SLOWEST = 0.25  # minimum speed, as a fraction of the cruise speed
_STILL = 1e-9  # m/s, avoids division by zero while the swarm has not yet agreed on its speed


class LedFormation:
    """The behaviour of the leader (`Task.centre`) and of its followers.

    An aerial follower keeps a 3D offset from an aerial leader. With a ground leader, the slot's height is relative to
    the follower's starting altitude. A follower whose slot is hidden by walls chases the leader. If the leader is lost,
    the followers stop, because the clearance from a lost robot is larger than the formation allows.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._briefing, self._leader = briefing, briefing.task.centre
        self._places, self._chase = Places(briefing), Chase(briefing)

    def grow(self, briefing: Briefing) -> None:
        self._briefing = briefing

    def __call__(self, situation: Situation) -> PreferredVelocity:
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
        """Move to the goal at a speed that the followers can match."""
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
        worst = SLOWEST_AT_S
        if int(placed.sum()) >= due:
            worst = self._worst(situation.position, situation.offset[placed], theirs[placed]) / max(slowest, _STILL)
        behind = min(max((worst - LATE) / (SLOWEST_AT_S - LATE), 0.0), 1.0)
        return float(CRUISE * slowest * (1.0 - behind * (1.0 - SLOWEST)))

    def _worst(self, position: Array, offsets: Array, theirs: NDArray[np.intp]) -> float:
        """Return the largest slot error, m. For a slot hidden by walls, count only how far its robot lags behind."""
        here, offset, slots = position[:2], offsets[:, :2], self._places.slots[theirs, :2]
        off, sees = length(offset + slots), self._briefing.guidance.sees
        hidden = np.array([not sees(here, here + slot) for slot in slots], dtype=bool)
        behind = np.maximum(length(offset) - length(slots), 0.0)
        return float(np.where(hidden, np.minimum(off, behind), off).max(initial=0.0))

    def _centre(self, leader: Array) -> Array:
        """Return the centre of the formation, (d,) m, for a leader position."""
        dims = self._briefing.dims
        return leader[:dims] if len(leader) >= dims else np.array([*leader, self._briefing.task.altitude])


def _keep(situation: Situation, goal: Array, velocity: Array, note: bytes | None) -> PreferredVelocity:
    """Track a slot that moves at `velocity`."""
    pull = velocity + GAIN * (goal - situation.position)
    off = math.dist(goal.tolist(), situation.position.tolist())
    if off <= HOME and situation.pushing.any():
        pull = pull + making_way(situation)
    return PreferredVelocity(saturate(pull, situation.speed), arrived=off <= NEAR, pushing=off > HOME, note=note)


def _fitted(velocity: Array, dims: int) -> Array:
    """Pad or truncate a velocity to `dims` components."""
    return np.array([*velocity, 0.0][:dims])
