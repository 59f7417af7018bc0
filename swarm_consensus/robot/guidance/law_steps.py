"""Records what became of a motion law's command in one tick, and names each cause of a change."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.messages import LawStep, LoggedValue, VelocityCommand
from swarm_consensus.robot.override import LawOutput
from swarm_consensus.robot.shaping import MotionProposal, differ
from swarm_consensus.safety.shield import ShieldStep
from swarm_consensus.utilities.arrays import Vector, spatial

_FASTEST: Final = 1e6  # m/s; the records of a diverging law must not overflow


def law_step(
    law: LawOutput,
    proposal: MotionProposal,
    step: ShieldStep,
    passed: VelocityCommand | None,
    fastest_turn: float,
    turned: float,
    neighbours: str,
) -> LawStep:
    """Return the record. `passed` is the filtered command of a rover, and `fastest_turn` a law's limit, rad/s."""
    x, y, z = spatial(law.preferred.velocity)
    own = shortened(x, y, z, _FASTEST)
    causes = proposal.causes
    if law.yaw_rate is not None and abs(law.yaw_rate) > fastest_turn:
        causes = (*causes, "yaw_rate_limit")
    if passed is None:
        assisted = proposal.velocity if proposal.request is None else proposal.request.velocity
        x, y, z = step.velocity
        filtered = (step.share * x, step.share * y, step.share * z)
        causes += _of_shield(proposal, assisted, step)
    else:
        speed, heading = spatial(passed.linear)[0], proposal.pose.heading
        assisted, filtered = own, (speed * math.cos(heading), speed * math.sin(heading), 0.0)
        if differ(own, filtered) or passed.yaw_rate != law.yaw_rate:
            causes += _constraints(proposal) or ("tracking",)
    log = {name: LoggedValue(value.shape, tuple(value.ravel().tolist())) for name, value in law.log.items()}
    unique = tuple(dict.fromkeys(causes)) if len(causes) > 1 else causes
    return LawStep(own, assisted, filtered, turned, law.is_users, neighbours, unique, law.yaw_rate, log)


def _of_shield(proposal: MotionProposal, requested: Vector, step: ShieldStep) -> tuple[str, ...]:
    causes: tuple[str, ...] = ()
    if proposal.request is None and differ(requested, step.velocity):
        causes = ("standstill", *_constraints(proposal))
    elif differ(requested, step.velocity):
        causes = tuple([limit.kind for limit in step.result.limits]) or ("travel_limit",)
    x, y, z = step.velocity
    return (*causes, "tracking") if differ(step.velocity, (step.share * x, step.share * y, step.share * z)) else causes


def _constraints(proposal: MotionProposal) -> tuple[str, ...]:
    return tuple(["speed_limit" if limit.kind == "speed" else limit.kind for limit in proposal.decision.active])
