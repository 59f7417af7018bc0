"""Tasks: the robot goes where the task system (`systems.tasks`) sends it, and makes way while it is idle."""

from __future__ import annotations

import math

from msgspec.structs import replace

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.goal_seeking import go_to
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.potential import saturate


@behaviour("tasks")
class Tasks:
    """Go to the goal. On the way to a stop, the robot asks linked robots to follow and idle ones to move aside."""

    def __init__(self, briefing: Briefing) -> None:
        self._has_stop = briefing.task.stay is not None

    def __call__(self, situation: Situation) -> PreferredVelocity:
        if situation.goal is None:
            return PreferredVelocity(saturate(making_way(situation), situation.speed), arrived=True)
        preferred = go_to(situation, situation.goal)
        if not self._has_stop:
            return replace(preferred, pushing=False)
        return replace(preferred, left=math.dist(situation.position.tolist(), situation.goal.tolist()))
