"""Formation control: each robot takes a slot (`slots`) around a common centre, and keeps the shape on the way there.

The centre is a fixed position or a moving leader (`led_formation`).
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

GAIN = 1.0  # 1/s, attraction to the slot: full speed beyond about 1 m
SHAPE = 0.5  # 1/s, gain on the formation error relative to the neighbours
SHARE = 0.5  # largest fraction of the speed limit spent on keeping the shape, while the slot is visible
NEAR = 0.05  # m, arrival tolerance
HOME = 1.0  # m, distance from the slot within which a robot yields instead of asking others to


@behaviour("formation")
def formation(briefing: Briefing) -> Law:
    """Return the behaviour for the robot's role. The base takes no slot."""
    if briefing.task.base == briefing.index:
        return AuctionRelay(briefing)
    return Formation(briefing) if briefing.task.centre is None else LedFormation(briefing)


class AuctionRelay:
    """The base's behaviour: relay bids without bidding, since some robots may be connected only through the base."""

    def __init__(self, briefing: Briefing) -> None:
        self._places = Places(briefing) if len(briefing.task.slots) else None

    def __call__(self, situation: Situation) -> PreferredVelocity:
        note = None if self._places is None else self._places.trade(situation)
        return PreferredVelocity(np.zeros_like(situation.position), arrived=True, note=note)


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
        if distance2 > HOME**2:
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
        if guidance.sees(situation.position, goal):
            return situation.beside(goal, centre)
        if self._planned_slot != slot:
            ahead = guidance.waypoint(situation.position, centre)
            if ahead is not centre:
                return situation.beside(ahead, centre)
            self._planned_slot = slot
        return situation.beside(guidance.waypoint(situation.position, goal), centre)
