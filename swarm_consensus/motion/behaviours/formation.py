"""Formation control: each robot takes a slot (`slots`) around a common centre, and keeps the shape on the way there.

The centre is a fixed position or a moving leader (`LedFormation`).
"""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.motion.behaviour import Briefing, Law, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.chase import Chase
from swarm_consensus.motion.behaviours.common.making_way import is_away, making_way
from swarm_consensus.motion.behaviours.common.slots import Places
from swarm_consensus.motion.potential import attraction, saturate
from swarm_consensus.utilities.arrays import Array, length

GAIN = 1.0  # 1/s, attraction to the goal or slot: full speed beyond about 1 m
SHAPE = 0.5  # 1/s, gain on the formation error relative to the neighbours
SHARE = 0.5  # largest fraction of the speed limit spent on keeping the shape, while the slot is visible
NEAR = 0.05  # m, arrival tolerance
CRUISE = 0.8  # the leader's cruise speed, as a fraction of the lowest speed limit
LATE = 1.0  # s, largest slot error (as travel time) at which the leader starts to slow down
SLOWEST_AT_S = 2.5  # s, slot error at which the leader reaches its minimum speed
SLOWEST = 0.25  # minimum speed, as a fraction of the cruise speed
_STILL = 1e-9  # m/s, avoids division by zero while the swarm has not yet agreed on its speed


@behaviour("formation")
def formation(briefing: Briefing) -> Law:
    """Return the behaviour for the robot's role. The base and relays take no slot."""
    if briefing.index in briefing.task.idle:
        return AuctionRelay(briefing)
    return Formation(briefing) if briefing.task.centre is None else LedFormation(briefing)


class AuctionRelay:
    """The base's behaviour: relay bids without bidding, since some robots may be connected only through the base."""

    def __init__(self, briefing: Briefing) -> None:
        self._places = Places(briefing) if len(briefing.task.slots) else None

    def __call__(self, situation: Situation) -> PreferredVelocity:
        return PreferredVelocity(np.zeros_like(situation.position), arrived=True, note=self.meanwhile(situation))

    def meanwhile(self, situation: Situation) -> bytes | None:
        return None if self._places is None else self._places.trade(situation)


class Formation:
    """Take a slot and move there, keeping the shape with the neighbours.

    Without a goal, the centre is the best fit to the live robots, the mean of x_j - s_j, and aerial robots keep their
    starting altitude. Ground robots ignore the altitude of the slots.

    References
    ----------
    K.-K. Oh, M.-C. Park, H.-S. Ahn, "A survey of multi-agent formation control", Automatica 53, 2015:
    displacement-based control, ``v_i = k sum_j ((x_j - s_j) - (x_i - s_i))``. The mean replaces the sum here, so that
    the gain tolerates delay with any number of neighbours.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._briefing = briefing
        self._places = Places(briefing)
        self._altitude = np.full(briefing.dims - 2, briefing.task.altitude)  # (d - 2,) m, starting altitude
        self._planned_slot = -1  # slot with its own planned path, which replaces the path to the centre
        self._planned_centre: list[float] = []  # m, for which that holds

    def __call__(self, situation: Situation) -> PreferredVelocity:
        still = np.zeros_like(situation.position)
        if not len(self._places.slots):
            return PreferredVelocity(still, arrived=True)
        note, slot = self._places.trade(situation), self._places.own
        if slot is None:
            if self._places.has_spares:
                return self._stand_by(situation, note)
            return PreferredVelocity(still, arrived=False, note=note)
        known, errors = self._errors(situation, slot)
        centre = self._centre(situation, slot, errors)
        goal = centre + self._places.slots[slot]
        offset = goal - situation.position
        distance2 = float(offset @ offset)
        ahead = self._towards(situation, slot, centre, goal)
        pull = attraction(situation.position, ahead, goal, GAIN, situation.speed)
        if is_away(situation, math.sqrt(distance2)):
            linked = errors[situation.linked[known]]
            if len(linked) and ahead is goal:  # on a detour, the shape term would pull into the wall
                pull = pull + saturate(SHAPE * linked.mean(axis=0), SHARE * situation.speed)
            return PreferredVelocity(saturate(pull, situation.speed), arrived=False, pushing=True, note=note)
        pull = saturate(pull + making_way(situation), situation.speed)
        return PreferredVelocity(pull, arrived=distance2 <= NEAR**2, note=note)

    def _stand_by(self, situation: Situation, note: bytes | None) -> PreferredVelocity:
        """Wait beside the formation for a slot to become free."""
        there = self._places.beside(situation, situation.goal)
        ahead = self._briefing.guidance.waypoint(situation.position, there)
        pull = attraction(situation.position, ahead, there, GAIN, situation.speed) + making_way(situation)
        return PreferredVelocity(saturate(pull, situation.speed), arrived=True, note=note)

    def _errors(self, situation: Situation, slot: int) -> tuple[NDArray[np.bool_], Array]:
        """Return which other robots have a known slot, (k,), and the formation error relative to each, (m, d) m."""
        theirs = self._places.taken[situation.others]
        known = theirs >= 0
        errors = self._places.slots[slot] - self._places.slots[theirs[known]] - situation.offset[known]
        errors[:, 2:] = 0.0  # it is not known which of the others can fly
        return known, errors

    def _centre(self, situation: Situation, slot: int, errors: Array) -> Array:
        """Return the centre of the formation, (d,) m: the goal, or else the best fit to the live robots."""
        if situation.goal is not None:
            return situation.goal
        centre = situation.position - self._places.slots[slot] + errors.sum(axis=0) / (1 + len(errors))
        centre[2:] = self._altitude
        return np.asarray(centre)

    def _towards(self, situation: Situation, slot: int, centre: Array, goal: Array) -> Array:
        """Return the next waypoint: the slot if it is visible, else along the precomputed path to the centre.

        Planning is slow, so a path to the slot is requested only once the path to the centre has no corner left.
        """
        guidance = self._briefing.guidance
        if situation.goal is None:
            return goal
        over = situation.towards(centre)
        if (over[2:] != centre[2:]).any():  # the path crosses over a wall
            return over
        if guidance.is_direct(situation.position, goal):
            return situation.beside(goal, centre)
        if self._planned_slot != slot or self._planned_centre != centre.tolist():
            ahead = guidance.waypoint(situation.position, centre)
            if ahead is not centre:
                return situation.beside(ahead, centre)
            self._planned_slot = slot
            self._planned_centre = centre.tolist()
        return situation.beside(guidance.waypoint(situation.position, goal), centre)


class LedFormation:
    """The behaviour of the leader (`Task.centre`) and of its followers.

    The formation does not rotate; slots are offsets in the world frame. A follower commands the leader's velocity plus
    a proportional correction. So that followers can catch up, the leader moves below the speed limit of the slowest
    one, and slows further while any is far from its slot. It never stops for them, since a slot inside a wall only
    becomes free farther on.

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
        if not self._briefing.guidance.is_direct(situation.position, goal):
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
        return PreferredVelocity(pull, arrived=distance <= NEAR, pushing=is_away(situation, distance), note=note)

    def _pace(self, situation: Situation) -> float:
        """Return the leader's speed limit, m/s."""
        speeds = self._briefing.speeds
        slowest = min([situation.speed, *[speeds[other] for other in situation.others.tolist() if speeds]])
        theirs = self._places.taken[situation.others]
        due = min(len(self._places.slots), int(self._briefing.task.workers(situation).sum()))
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
    pushes = is_away(situation, off)
    if not pushes and situation.pushing.any():
        pull = pull + making_way(situation)
    return PreferredVelocity(saturate(pull, situation.speed), arrived=off <= NEAR, pushing=pushes, note=note)


def _fitted(velocity: Array, dims: int) -> Array:
    """Pad or truncate a velocity to `dims` components."""
    return np.array([*velocity, 0.0][:dims])
