"""Detects lasting jumps of the localisation, after which what a robot has mapped does not fit what it sees."""

from __future__ import annotations

import math

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.tracking.following import heading_of

JUMP_M, JUMP_RAD = 0.5, 0.15  # smaller corrections are left to newer scans
_SETTLES_S = 1.0  # in which an outlier may return, and scans from before the jump arrive
_SPARE = 1.5  # factor by which a vehicle may exceed its limits


class JumpDetector:
    def __init__(self, config: AgentConfig) -> None:
        self._rate = config.rate
        self._speed, self._yaw_rate = _SPARE * config.vehicle.speed, _SPARE * config.vehicle.yaw_rate
        self._jump = JUMP_M + 2.0 * config.vehicle.localisation[0]  # m; a position may vary within its error bound
        self._last: tuple[int, complex, float] | None = None  # tick, position and heading
        self._shift, self._turn = 0j, 0.0  # sum of the recent jumps: m, rad
        self.settles: int | None = None  # tick at which they are judged; None: there are none

    def has_jumped(self, odometry: Odometry | None, tick: int) -> bool:
        """Take a tick's odometry; return True once, when a jump has lasted."""
        if odometry is not None:
            now = (odometry.tick, complex(*odometry.position[:2].tolist()), heading_of(odometry.orientation))
            last, self._last = self._last or now, now
            time = (abs(now[0] - last[0]) + 1) / self._rate
            shift, turn = now[1] - last[1], math.remainder(now[2] - last[2], math.tau)
            if (
                abs(shift) > self._speed * time + self._jump - JUMP_M / 2
                or abs(turn) > self._yaw_rate * time + JUMP_RAD / 2
            ):
                self._shift, self._turn = self._shift + shift, self._turn + turn
                self.settles = self.settles or tick + round(_SETTLES_S * self._rate)
        if self.settles is None or tick < self.settles:
            return False
        lasts = abs(self._shift) > self._jump or abs(self._turn) > JUMP_RAD
        self._shift, self._turn, self.settles = 0j, 0.0, None
        return lasts
