"""Go-to: each robot moves to its own goal, and then yields to robots that have not arrived.

Robots without a goal follow those that have one (`gradient_propagation`).
"""

from __future__ import annotations

import math

from msgspec.structs import replace

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.gradient_propagation import GradientPropagation
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.potential import attraction, saturate

GAIN = 1.0  # 1/s, attraction gain: full speed beyond about 1 m
NEAR = 0.05  # m, arrival tolerance
HOME = 1.0  # m, distance from the goal within which a robot yields instead of asking others to


@behaviour("go_to")
class GoTo:
    """Move to the goal or, without one, follow the robots that have one."""

    def __init__(self, briefing: Briefing) -> None:
        self._gradient = GradientPropagation(briefing)

    def __call__(self, situation: Situation) -> PreferredVelocity:
        self._gradient.update(situation)
        if situation.goal is None:
            return self._gradient.follow(situation)
        preferred, note = go_to(situation, situation.goal), self._gradient.note()
        return preferred if note is None else replace(preferred, note=note)


def go_to(situation: Situation, goal: Array) -> PreferredVelocity:
    """Move to a goal around the walls.

    Robots at their goals can enclose another one. A robot that is blocked far from its goal reports this in its beacon,
    and robots that have arrived move aside. No reply is needed: if the beacon is lost, the right-hand rule keeps
    searching for another route.
    """
    distance = math.dist(goal.tolist(), situation.position.tolist())
    pull = attraction(situation.position, situation.towards(goal), goal, GAIN, situation.speed)
    if distance > HOME:
        return PreferredVelocity(velocity=pull, arrived=False, pushing=True)
    if situation.pushing.any():
        pull = saturate(pull + making_way(situation), situation.speed)
    return PreferredVelocity(velocity=pull, arrived=distance <= NEAR)
