"""What a robot has decided in one tick, for its frame and its status."""

from __future__ import annotations

from mypy_extensions import mypyc_attr

from swarm_consensus.arrays import Vector
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import Hold


@mypyc_attr(free_list_len=1)
class TickDecision:
    """The outcome of one tick. `stop` is the reason why the robot has requested no motion, if there is one."""

    def __init__(self, stop: Hold | None = None) -> None:
        self.cause = stop  # why it does not follow its mission; None if it does
        self.is_moving = stop is None  # False if it stops, or the filter allows no motion
        self.desired: Vector = (0.0, 0.0, 0.0)  # m/s, the preferred velocity
        self.velocity: Vector = (0.0, 0.0, 0.0)  # m/s, the filtered one
        self.active: tuple[Limit, ...] = ()  # the active constraints
        self.pushing = False  # it is blocked, and asks robots that have arrived to make way
        self.note: bytes | None = None  # the behaviour's message to the same behaviour on neighbours
