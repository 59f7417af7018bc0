"""Yielding: a robot at its goal moves aside for robots that report being blocked."""

from __future__ import annotations

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.motion.potential import repulsion
from swarm_consensus.utilities.arrays import Array

HOME = 1.0  # m, distance from its goal within which a robot yields instead of asking others to
WIDTH = 0.6  # m, range of the repulsion beyond the separation
_FULL_SIZE = 0.5  # m of separation, below which both distances shrink in proportion


def is_away(situation: Situation, distance: float) -> bool:
    """Return whether a robot at this distance from its goal, m, asks others to yield."""
    return distance > HOME * _scale(situation)


def making_way(situation: Situation) -> Array:
    """Return the velocity away from the robots that ask to pass, shape (d,), m/s."""
    asking = situation.pushing
    offset, distance, separation = situation.offset[asking], situation.distance[asking], situation.separation[asking]
    return repulsion(offset, distance, separation, WIDTH * _scale(situation), 2.0 * situation.speed)


def _scale(situation: Situation) -> float:
    return min(situation.widest / _FULL_SIZE, 1.0) or 1.0
