"""Making way: who is where it should be steps aside for those who aren't, and say that they can't get through."""

from __future__ import annotations

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.motion.potential import repulsion

WIDTH = 0.6  # m, beyond the separation, over which it makes way


def making_way(situation: Situation) -> Array:
    """Return how to step aside for those who ask for it, shape (d,), m/s."""
    asking = situation.pushing
    return repulsion(
        situation.offset[asking], situation.distance[asking], situation.separation[asking], WIDTH, 2.0 * situation.speed
    )
