"""What an autopilot's state estimator makes of the truth: slow errors, GNSS glitches and the loss of GNSS."""

from __future__ import annotations

import math
from dataclasses import dataclass

from swarm_consensus.simulation.autopilots.drift import SensorDrift
from swarm_consensus.simulation.physics.multirotor import Vector

ZERO: Vector = (0.0, 0.0, 0.0)


@dataclass(frozen=True, slots=True)
class EstimatorTimes:
    """How long an estimator takes to react, s."""

    reset: float  # from the start of a glitch until the estimate jumps to the new GNSS position
    dead_reckoning: float  # from the loss of GNSS until the position is invalid
    recovery: float  # from the return of GNSS until the position is valid again


class Estimator:
    """The position estimate of one autopilot, in the world frame."""

    def __init__(self, drift: SensorDrift, times: EstimatorTimes) -> None:
        self.offset = (0.0, 0.0)  # m east and north, of a glitch of the receiver; set by faults
        self.jammed = False  # the receiver has no fix; set by faults
        self.ready_at = math.inf  # s, when the estimator has converged after a boot
        self.position = ZERO  # m
        self.error = ZERO  # m, the slow part of the estimate's error
        self.has_fix = False
        self.valid = False  # it has a horizontal position
        self.glitching = False  # it rejects the receiver's positions
        self.resets = 0
        self.jump = (0.0, 0.0)  # m, of a reset in the last update
        self._body = ZERO
        self._drift, self._times = drift, times
        self._accepted = (0.0, 0.0)  # the offset that the estimate contains
        self._agreed_at = self._fix_at = self._no_fix_at = -math.inf

    @property
    def measured(self) -> Vector:
        """The position that the GNSS receiver reports, m."""
        (x, y, z), (ex, ey, _) = self._body, self.error
        return x + ex + self.offset[0], y + ey + self.offset[1], z

    def update(self, now: float, position: Vector | None) -> None:
        """Advance to a time, s, at which the body is at a position, m; None: where it was last."""
        times = self._times
        self._body = position = position or self._body
        self.jump = (0.0, 0.0)
        self.has_fix = not self.jammed and now >= self.ready_at
        if self.has_fix:
            self._fix_at = now
            if not self.valid and now - self._no_fix_at >= times.recovery:
                self.valid, self._accepted = True, self.offset
                self.resets += 1
        elif now >= self.ready_at:
            self._no_fix_at = now
            self.valid = self.valid and now - self._fix_at < times.dead_reckoning
        else:
            self.valid = False
        self.glitching = self.has_fix and self.valid and self.offset != self._accepted
        if not self.glitching:
            self._agreed_at = now
        elif now - self._agreed_at >= times.reset:
            self.jump = (self.offset[0] - self._accepted[0], self.offset[1] - self._accepted[1])
            self._accepted, self.glitching = self.offset, False
            self.resets += 1
        self.error = x, y, z = self._drift.at(now)
        self.position = (position[0] + x + self._accepted[0], position[1] + y + self._accepted[1], position[2] + z)
