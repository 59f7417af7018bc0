"""The last gate: every command to the vehicle passes `CommandGate.let_through`, whichever controller has made it.

The proofs assume of a command only that it ends in time, that it is no faster than the vehicle may be, and that it is
zero while the shield keeps the vehicle standing. That the vehicle then stays near its segment is A1. Each rule may
scale the command down further.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rule import Rule
from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.utilities.arrays import Vector, norm

ROUNDING_SHARE: Final = 1e-9  # by which a command may exceed a limit


class CommandGate:
    """The shield calls `open` or `close` in each step. The gate is closed before the first.

    `rules` is the list of the robot's rules, which may grow.
    """

    def __init__(self, config: SafetyConfig, rules: list[Rule]) -> None:
        self._rules = rules
        self._vehicle = config.vehicle
        self._flies: bool = config.vehicle.dims == 3
        self._is_round: bool = config.vehicle.footprint is None
        self._has_wheel_limit: bool = config.vehicle.track > 0.0
        self._fastest: float = config.roster[config.index].speed
        self._speed = RESERVE * self._fastest  # m/s, of a command
        self._body_speed = math.inf  # m/s, of the fastest point of the body
        self._yaw_rate: float = config.vehicle.yaw_rate
        self._tick: int | None = None  # in whose period a command may be sent

    def open(self, tick: int, speed: float = math.inf, body_speed: float = math.inf) -> None:
        """`speed` is a further limit for the centre, and `body_speed` one for every point of the body; m/s."""
        self._tick = tick
        self._speed = min(speed, body_speed, RESERVE * self._fastest)
        self._body_speed = body_speed

    def close(self) -> None:
        self._tick = None

    def let_through(self, linear: Vector, yaw_rate: float, now: int) -> float:
        """Return the `share` of a command, and record that it is sent."""
        share = self.share(linear, yaw_rate, now)
        if share:
            for rule in self._rules:
                rule.note_command(linear, yaw_rate, share)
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
        for rule in reversed(self._rules):
            allowed = rule.let_through(linear, yaw_rate, share)
            if not allowed > 0.0:
                return 0.0
            share = min(share, allowed)
        return share

    def _within_limits(self, speed: float, yaw_rate: float) -> float:
        excess = max(speed / self._speed, abs(yaw_rate) / self._yaw_rate)
        if not self._is_round:
            excess = max(excess, self._vehicle.fastest_point(speed, yaw_rate) / self._body_speed)
        if self._has_wheel_limit:
            excess = max(excess, self._vehicle.wheel_load(speed, yaw_rate))
        return 1.0 if excess <= 1.0 + ROUNDING_SHARE else 1.0 / excess
