"""Yielding: a robot at its goal moves aside for robots that report being blocked."""

from __future__ import annotations

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.motion.potential import repulsion
from swarm_consensus.utilities.arrays import Array

WIDTH = 0.6  # m, range of the repulsion beyond the separation


def making_way(situation: Situation) -> Array:
    """Return the velocity away from the robots that ask to pass, shape (d,), m/s."""
    asking = situation.pushing
    return repulsion(
        situation.offset[asking], situation.distance[asking], situation.separation[asking], WIDTH, 2.0 * situation.speed
    )
