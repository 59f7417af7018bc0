"""Motion to a goal around the walls, which behaviours, systems and the robot itself share."""

from __future__ import annotations

import math

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.making_way import is_away, making_way
from swarm_consensus.motion.potential import attraction, saturate
from swarm_consensus.utilities.arrays import Array

GAIN = 1.0  # 1/s, attraction gain: full speed beyond about 1 m
NEAR = 0.05  # m, arrival tolerance


def go_to(situation: Situation, goal: Array) -> PreferredVelocity:
    """Move to a goal around the walls.

    Robots at their goals can enclose another one. A robot that is blocked far from its goal reports this in its beacon,
    and robots that have arrived move aside. No reply is needed: if the beacon is lost, the right-hand rule keeps
    searching for another route.
    """
    distance = math.dist(goal.tolist(), situation.position.tolist())
    pull = attraction(situation.position, situation.towards(goal), goal, GAIN, situation.speed)
    if is_away(situation, distance):
        return PreferredVelocity(velocity=pull, arrived=False, pushing=True)
    if situation.pushing.any():
        pull = saturate(pull + making_way(situation), situation.speed)
    return PreferredVelocity(velocity=pull, arrived=distance <= NEAR)
