"""Wait: each robot stays where it is until it gets an order, and moves aside for a robot that is blocked."""

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, law
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.potential import saturate


@law("wait")
def wait(situation: Situation) -> PreferredVelocity:
    return PreferredVelocity(saturate(making_way(situation), situation.speed), arrived=True)
