"""Steers a robot by a user's law, which is the mission's behaviour or the policy of a simulation."""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.control import CheckedControl
from swarm_consensus.network.frame import FASTEST
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.override import LawOutput, Override
from swarm_consensus.robot.planning.lazy_situation import context_of
from swarm_consensus.safety.reasons import Hold, Reason

_NOT_BEGUN: Final = Hold(Reason.WAITING, "waiting for the mission to begin", "the mission to begin")


def before_mission(situation: Situation) -> Override | None:
    """Return how the robot stands until all begin the mission together; None once it has begun."""
    if context_of(situation).law_link.time() is not None:
        return None
    return Override(PreferredVelocity(0.0 * situation.position, arrived=False), cause=_NOT_BEGUN)


def following(
    answer: PreferredVelocity | CheckedControl, situation: Situation, is_assisted: bool, yields: bool
) -> Override:
    """Return how the robot follows the law's answer. Raises `PluginError` if it shares or logs too much."""
    if isinstance(answer, PreferredVelocity):
        return Override(answer, yields=yields, law=LawOutput(answer, True, True, is_assisted))
    context_of(situation).law_link.accept(answer)
    if answer.twist is not None:
        return _as_unicycle(answer, answer.twist, situation, is_assisted)
    if answer.acceleration is not None:
        velocity = situation.velocity + situation.period * answer.acceleration
    else:
        velocity = 0.0 * situation.position if answer.velocity is None else answer.velocity
    preferred = PreferredVelocity(velocity, answer.arrived, pushing=not answer.arrived, guided=False)
    return Override(preferred, yields=yields, law=LawOutput(preferred, True, True, is_assisted, answer.log))


def _as_unicycle(
    answer: CheckedControl, twist: tuple[float, float], situation: Situation, is_assisted: bool
) -> Override:
    """A rover gets the command itself, slowed down along its arc. A drone tracks the velocity, and yaws meanwhile."""
    excess = max(abs(twist[0]) / FASTEST, abs(twist[1]) / FASTEST, 1.0)
    speed, yaw_rate, dims = twist[0] / excess, twist[1] / excess, len(situation.position)
    velocity = np.array((speed * math.cos(situation.heading), speed * math.sin(situation.heading), 0.0)[:dims])
    preferred = PreferredVelocity(velocity, answer.arrived, keeps_course=True)
    law = LawOutput(preferred, True, True, is_assisted, answer.log, yaw_rate)
    command = VelocityCommand(np.array((speed, 0.0, 0.0)), yaw_rate) if dims == 2 else None
    return Override(preferred, yields=False, command=command, law=law)
