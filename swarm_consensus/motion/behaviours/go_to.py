"""Go-to: each robot heads for its own goal, and once there makes way for those who are not.

Those who were told no goal follow those who were: a few who know lead the many who don't (`motion.hearsay`).
"""

from __future__ import annotations

from msgspec.structs import replace

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.gradient_propagation import GradientPropagation
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.potential import attraction, saturate

GAIN = 1.0  # 1/s, attraction: full speed from about a metre on
NEAR = 0.05  # m, counts as there
HOME = 1.0  # m, nearer than this a robot makes way instead of asking for it


@behaviour("go_to")
class GoTo:
    """Head for the goal; without one, follow those who know one."""

    def __init__(self, briefing: Briefing) -> None:
        self._hearsay = GradientPropagation(briefing)

    def __call__(self, situation: Situation) -> PreferredVelocity:
        """Return what to do at one tick."""
        self._hearsay.update(situation)
        if situation.goal is None:
            return self._hearsay.follow(situation)
        return replace(go_to(situation, situation.goal), note=self._hearsay.words())


def go_to(situation: Situation, goal: Array) -> PreferredVelocity:
    """Head for a goal round the walls.

    Robots that stand at their goals can wall another in. So one that is far from its goal and blocked says so in its
    beacon, and those that are at home step aside. None waits for an answer: who does not hear it stays, and the slip of
    the blocked one goes on looking for another way.
    """
    offset = goal - situation.position
    distance2 = float(offset @ offset)
    pull = attraction(situation.position, situation.towards(goal), goal, GAIN, situation.speed)
    if distance2 > HOME**2:
        return PreferredVelocity(velocity=pull, arrived=False, pushing=True)
    if situation.pushing.any():
        pull = saturate(pull + making_way(situation), situation.speed)
    return PreferredVelocity(velocity=pull, arrived=distance2 <= NEAR**2)
