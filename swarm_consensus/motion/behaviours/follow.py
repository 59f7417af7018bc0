"""Leader following: the leader moves to the goal and the others follow in a loose group.

Only the leader knows the goal. Its position is relayed through the network, so followers need no direct link to it.
"""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.chase import Chase, is_near
from swarm_consensus.motion.behaviours.common.making_way import is_away
from swarm_consensus.motion.potential import attraction

GAIN = 1.0  # 1/s, attraction gain: full speed beyond about 1 m
NEAR = 0.05  # m, the leader's arrival tolerance


@behaviour("follow")
class Follow:
    """Lead, or follow the leader around walls. Followers stop if the leader is lost."""

    def __init__(self, briefing: Briefing) -> None:
        self._leader = briefing.task.leader
        self._leads = briefing.task.leader == briefing.index
        self._chase = Chase(briefing)

    def __call__(self, situation: Situation) -> PreferredVelocity:
        return self._lead(situation) if self._leads else self._follow(situation)

    def _lead(self, situation: Situation) -> PreferredVelocity:
        if situation.goal is None:
            return PreferredVelocity(np.zeros_like(situation.position), arrived=True)
        offset = situation.goal - situation.position
        distance = math.sqrt(float(offset @ offset))
        pull = attraction(situation.position, situation.towards(situation.goal), situation.goal, GAIN, situation.speed)
        return PreferredVelocity(pull, arrived=distance <= NEAR, pushing=is_away(situation, distance))

    def _follow(self, situation: Situation) -> PreferredVelocity:
        found = np.flatnonzero(situation.others == self._leader)
        if not found.size:
            return PreferredVelocity(np.zeros_like(situation.position), arrived=True)
        row = int(found[0])
        arrived = is_near(situation, row)
        return PreferredVelocity(self._chase.velocity(situation, row), arrived=arrived, pushing=not arrived)
