"""The last gate: every command to the vehicle passes `CommandGate.let_through`, whichever controller has made it.

The proofs assume of a command only that it ends in time, that it is no faster than the vehicle may be, and that it is
zero while the shield keeps the vehicle standing. That the vehicle then stays near its segment is A1. In a passage,
the gate also keeps a rectangular rover from the walls. It keeps rovers apart whose separation rests on scanners.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rectangle.rule import PassageRule
from swarm_consensus.safety.teammates.rule import TeammateRule
from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.utilities.arrays import Vector, norm

_ROUNDING: Final = 1e-9  # relative


class CommandGate:
    """The shield calls `open` or `close` in each step. The gate is closed before the first."""

    def __init__(
        self, config: SafetyConfig, passage: PassageRule | None = None, teammates: TeammateRule | None = None
    ) -> None:
        self._teammates = teammates
        self._passage = passage
        self._flies: bool = config.vehicle.dims == 3
        self._fastest: float = config.roster[config.index].speed
        self._speed = RESERVE * self._fastest  # m/s, of a command
        self._yaw_rate: float = config.vehicle.yaw_rate
        self._tick: int | None = None  # in whose period a command may be sent

    def open(self, tick: int, speed: float = math.inf) -> None:
        """`speed` is a further limit for the command, m/s."""
        self._tick = tick
        self._speed = min(speed, RESERVE * self._fastest)

    def close(self) -> None:
        self._tick = None

    def let_through(self, linear: Vector, yaw_rate: float, now: int) -> float:
        """Return the `share` of a command, and record that it is sent."""
        share = self.share(linear, yaw_rate, now)
        if self._passage is not None and share:
            self._passage.momentum.note(share * linear[0], share * yaw_rate)
        if self._teammates is not None and share:
            self._teammates.path.note(share * linear[0])
        return share

    def share(self, linear: Vector, yaw_rate: float, now: int) -> float:
        """Return the share of a command that may be sent during the tick `now`: 1 if it is valid, and 0 to stop.

        The shield has checked the motion for the period of its last step and one command timeout. Sent later, a command
        could run for longer. `linear` is forward, left and up, m/s, and `yaw_rate` is in rad/s.
        """
        forward, left, up = linear
        speed = norm(forward, left, up)
        is_possible = math.isfinite(speed + yaw_rate) and (self._flies or (left == 0.0 and up == 0.0))
        if now != self._tick or not is_possible:
            return 0.0
        share = self._within_limits(speed, yaw_rate)
        if self._teammates is not None and share * speed > self._teammates.limit:
            share = self._teammates.limit / speed
        if self._passage is not None:
            share *= self._passage.share(share * forward, share * yaw_rate)
        return share

    def _within_limits(self, speed: float, yaw_rate: float) -> float:
        excess = max(speed / self._speed, abs(yaw_rate) / self._yaw_rate)
        return 1.0 if excess <= 1.0 + _ROUNDING else 1.0 / excess
