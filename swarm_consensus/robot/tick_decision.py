"""What a robot decides in one tick, before the vehicle's command is computed."""

from __future__ import annotations

from typing import Final

import numpy as np
from mypy_extensions import mypyc_attr

from swarm_consensus.arrays import Array, Vector
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import Hold

_STILL: Final = np.zeros(3)


@mypyc_attr(free_list_len=1)
class TickDecision:
    """The outcome of one tick.

    Parameters
    ----------
    mode
        "moving", or the status text that says why not.
    desired, velocity
        The preferred velocity and the filtered one, (3,) m/s.
    active
        The active constraints.
    pushing
        The robot is blocked, and asks robots that have arrived to make way.
    note
        The behaviour's message to the same behaviour on neighbours.
    regains
        The vehicle is stopped while its setpoint returns to it.
    faulty
        A user's behaviour or system failed.
    cause
        Why the robot does not follow its mission; None if it does.

    Attributes
    ----------
    command
        The user's filtered command; None if the tracking controller computes the command.
    """

    def __init__(
        self,
        mode: str,
        desired: Array = _STILL,
        velocity: Vector = (0.0, 0.0, 0.0),
        active: tuple[Limit, ...] = (),
        pushing: bool = False,
        note: bytes | None = None,
        regains: bool = False,
        faulty: bool = False,
        cause: Hold | None = None,
    ) -> None:
        self.mode = mode
        self.desired = desired
        self.velocity = velocity
        self.active = active
        self.pushing = pushing
        self.note = note
        self.regains = regains
        self.faulty = faulty
        self.cause = cause
        self.command: VelocityCommand | None = None
