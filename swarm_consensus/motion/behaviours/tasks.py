"""Tasks: the robot makes way while it is idle. The trips of the task system (`systems.tasks`) steer by themselves."""

from __future__ import annotations

from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, law
from swarm_consensus.motion.behaviours.common.goal_seeking import go_to
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.potential import saturate


@law("tasks")
def idle(situation: Situation) -> PreferredVelocity:
    """Wait, at the goal that a user's system names if there is one."""
    if situation.goal is None:
        return PreferredVelocity(saturate(making_way(situation), situation.speed), arrived=True)
    return replace(go_to(situation, situation.goal), pushing=False)
