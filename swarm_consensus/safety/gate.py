"""The last gate: every command to the vehicle passes `CommandGate.let_through`, whichever controller has made it.

The proofs assume of a command only that it ends in time, that it is no faster than the vehicle may be, and that it is
zero while the shield keeps the vehicle standing. That the vehicle then stays near its segment is A1. Of a rover, the
gate also checks what its body sweeps, how fast its corners and wheels move, and the distance to teammates that it
cannot hear. Of any vehicle, it checks the speed limits of zones.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rules.rovers.body.rule import BodyRule
from swarm_consensus.safety.rules.rovers.speed_limits import SpeedLimits
from swarm_consensus.safety.rules.rovers.teammates.rule import TeammateRule
from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.utilities.arrays import Vector, norm

_ROUNDING: Final = 1e-9  # relative


class CommandGate:
    """The shield calls `open` or `close` in each step. The gate is closed before the first."""

    def __init__(
        self,
        config: SafetyConfig,
        body: BodyRule | None = None,
        teammates: TeammateRule | None = None,
        zones: SpeedLimits | None = None,
    ) -> None:
        self._teammates = teammates
        self._body = body
        self._zones = zones
        self._vehicle = config.vehicle
        self._flies: bool = config.vehicle.dims == 3
        self._has_corners: bool = config.vehicle.footprint is not None
        self._has_wheel_limit: bool = config.vehicle.track > 0.0
        self._fastest: float = config.roster[config.index].speed
        self._speed = RESERVE * self._fastest  # m/s, of a command
        self._body_speed = math.inf  # m/s, of the fastest point of the body
        self._yaw_rate: float = config.vehicle.yaw_rate
        self._tick: int | None = None  # in whose period a command may be sent

    def follow_site(self, body: BodyRule | None, zones: SpeedLimits | None) -> None:
        """Take over the rules that a new site needs."""
        self._body = body
        self._zones = zones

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
        if self._body is not None and share:
            self._body.momentum.note(share * linear[0], share * yaw_rate)
        if self._teammates is not None and share:
            self._teammates.path.note(share * linear[0])
        if self._zones is not None and share:
            self._zones.note(share * self._vehicle.fastest_point(norm(linear[0], linear[1], linear[2]), yaw_rate))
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
        share, teammates = self._within_limits(speed, yaw_rate), self._teammates
        if self._zones is not None:
            fastest = self._vehicle.fastest_point(speed, yaw_rate)
            allowed = self._zones.allowed(forward, share * yaw_rate)
            if allowed == 0.0:  # a turn would steer a vehicle that is still braking
                return 0.0
            if share * fastest > allowed * (1.0 + _ROUNDING):
                share = allowed / fastest
        if teammates is not None and share * speed > teammates.limit:
            share = teammates.limit / speed
        if teammates is not None and self._has_corners and teammates.limit == 0.0:  # a turn moves its outline too
            return 0.0
        if self._body is not None and self._body.is_checking and share:
            share *= self._body.share(share * forward, share * yaw_rate)
        return share

    def _within_limits(self, speed: float, yaw_rate: float) -> float:
        excess = max(speed / self._speed, abs(yaw_rate) / self._yaw_rate)
        if self._has_corners:
            excess = max(excess, self._vehicle.fastest_point(speed, yaw_rate) / self._body_speed)
        if self._has_wheel_limit:
            excess = max(excess, self._vehicle.wheel_load(speed, yaw_rate))
        return 1.0 if excess <= 1.0 + _ROUNDING else 1.0 / excess
