"""Formation: each robot takes a slot about a common centre (`motion.places`), and the swarm moves there in shape.

The centre is a place, or a leader that moves (`motion.led_formation`).
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Briefing, Law, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.led_formation import LedFormation
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.behaviours.common.slots import Places
from swarm_consensus.motion.potential import attraction, saturate

GAIN = 1.0  # 1/s, towards the own slot: full speed from about a metre on
SHAPE = 0.5  # 1/s, towards where the neighbours' places say that the own slot is
SHARE = 0.5  # of the own speed, at most, for the shape, which is kept where the slot is in sight
NEAR = 0.05  # m, counts as there
HOME = 1.0  # m, nearer than this a robot makes way instead of asking for it


@behaviour("formation")
def formation(briefing: Briefing) -> Law:
    """Return one robot's law, for a formation about a place or about a leader; the base has no place in it."""
    if briefing.task.base == briefing.index:
        return AuctionRelay(briefing)
    return Formation(briefing) if briefing.task.centre is None else LedFormation(briefing)


class AuctionRelay:
    """Hands on the bids for the places, and makes none: some robots may hear of others through the base alone.

    Parameters
    ----------
    briefing
        Of the base.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._places = Places(briefing) if len(briefing.task.slots) else None

    def __call__(self, situation: Situation) -> PreferredVelocity:
        """Take in the bids of others, and tell the highest."""
        note = None if self._places is None else self._places.trade(situation)
        return PreferredVelocity(np.zeros_like(situation.position), arrived=True, note=note)


class Formation:
    """Take a slot and go there, keeping shape with the neighbours on the way.

    Without a goal the centre is where the slots of the living fit best, the mean of x_j - s_j, and a flying robot keeps
    the altitude at which it began. A robot that moves in the plane passes over the slots' altitude.

    References
    ----------
    K.-K. Oh, M.-C. Park, H.-S. Ahn, "A survey of multi-agent formation control", Automatica 53, 2015:
    displacement-based, ``v_i = k sum_j ((x_j - s_j) - (x_i - s_i))``; here the mean over the neighbours, not their
    sum, so that the gain bears old news whatever their number.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._briefing = briefing
        self._places = Places(briefing)
        self._altitude = np.full(briefing.dims - 2, briefing.task.altitude)  # (d - 2,) m, where it began
        self._own_way = -1  # slot to which the way was asked for: then the centre's way serves no more

    def __call__(self, situation: Situation) -> PreferredVelocity:
        """Return what to do at one tick."""
        still = np.zeros_like(situation.position)
        if not len(self._places.slots):
            return PreferredVelocity(still, arrived=True)
        note, slot = self._places.trade(situation), self._places.own
        if slot is None:
            if self._places.has_spares:
                return self._stand_by(situation, note)
            return PreferredVelocity(still, arrived=False, note=note)
        known, astray = self._astray(situation, slot)
        centre = self._centre(situation, slot, astray)
        goal = centre + self._places.slots[slot]
        offset = goal - situation.position
        distance2 = float(offset @ offset)
        ahead = self._towards(situation, slot, centre, goal)
        pull = attraction(situation.position, ahead, goal, GAIN, situation.speed)
        if distance2 > HOME**2:
            linked = astray[situation.linked[known]]
            if len(linked) and ahead is goal:  # round a wall the shape would pull straight into it
                pull = pull + saturate(SHAPE * linked.mean(axis=0), SHARE * situation.speed)
            return PreferredVelocity(saturate(pull, situation.speed), arrived=False, pushing=True, note=note)
        pull = saturate(pull + making_way(situation), situation.speed)
        return PreferredVelocity(pull, arrived=distance2 <= NEAR**2, note=note)

    def _stand_by(self, situation: Situation, note: bytes | None) -> PreferredVelocity:
        """Wait beside the shape for a place that becomes free."""
        there = self._places.beside(situation, situation.goal)
        ahead = self._briefing.guidance.waypoint(situation.position, there)
        pull = attraction(situation.position, ahead, there, GAIN, situation.speed) + making_way(situation)
        return PreferredVelocity(saturate(pull, situation.speed), arrived=True, note=note)

    def _astray(self, situation: Situation, slot: int) -> tuple[NDArray[np.bool_], Array]:
        """Tell of which others the slot is known, (k,), and how far off each of these says this robot is, (m, d) m."""
        theirs = self._places.taken[situation.others]
        known = theirs >= 0
        astray = self._places.slots[slot] - self._places.slots[theirs[known]] - situation.offset[known]
        astray[:, 2:] = 0.0  # of others it isn't known whether they fly
        return known, astray

    def _centre(self, situation: Situation, slot: int, astray: Array) -> Array:
        """Return the formation's centre, shape (d,), m: the goal, or where the slots of the living fit best."""
        if situation.goal is not None:
            return situation.goal
        centre = situation.position - self._places.slots[slot] + astray.sum(axis=0) / (1 + len(astray))
        centre[2:] = self._altitude
        return np.asarray(centre)

    def _towards(self, situation: Situation, slot: int, centre: Array, goal: Array) -> Array:
        """Return where to head for: the slot if it is in sight, else the centre's way, which is known from the start.

        A way of the slot's own takes a while to find, so it is asked for only where the centre's leads no farther.
        """
        guidance = self._briefing.guidance
        if situation.goal is None:
            return goal
        over = situation.towards(centre)
        if (over[2:] != centre[2:]).any():  # no way leads round a wall
            return over
        if guidance.sees(situation.position, goal):
            return situation.beside(goal, centre)
        if self._own_way != slot:
            ahead = guidance.waypoint(situation.position, centre)
            if ahead is not centre:
                return situation.beside(ahead, centre)
            self._own_way = slot
        return situation.beside(guidance.waypoint(situation.position, goal), centre)
