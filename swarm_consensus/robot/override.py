"""How a source of motion steers a robot in one tick."""

from __future__ import annotations

import msgspec

from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.utilities.arrays import Array


class LawOutput(msgspec.Struct, frozen=True):
    """What a motion law or a policy has returned, before the stack changes it. A run records it."""

    preferred: PreferredVelocity
    is_users: bool  # and not a shipped behaviour
    reads_graph: bool  # it may read `Situation.is_neighbour`
    is_assisted: bool  # False: only the shield may change the velocity
    log: dict[str, Array] = {}  # `Control.log`
    yaw_rate: float | None = None  # rad/s, of a law that commands a unicycle


class Override(msgspec.Struct, frozen=True):
    """A preferred velocity that replaces the behaviour's."""

    preferred: PreferredVelocity
    turn: int | None = None  # rank in yield requests, lowest first; None: neither sends nor follows them
    waits: bool = False  # the robot has no target, and follows any yield request
    hurries: bool = False  # ignore a lower speed that the swarm agreed on
    # The fields below are for shipped systems.
    yields: bool = True  # right of way may change the velocity
    command: VelocityCommand | None = None  # passes through the filter instead, unless right of way changes that
    cause: Hold | None = None  # for the status
    heading: float | None = None  # rad, counter-clockwise from east, that a multirotor turns to face
    corridor: ApproachCorridor | None = None  # that a rover wants to enter or stay in, with a `command`
    law: LawOutput | None = None
