"""Monitors the tracking error bound, on which the distances between all robots rest.

The body must stay within that bound of the segment between tail and setpoint. A body beyond it was carried there, by
wind or a slope, or its odometry has jumped.

- *Carried:* the setpoint moves towards the body as far as the constraints allow. It may happen again, so the robot
  keeps the larger error as its bound and reports it to the others. A ground robot gives that margin up again step by
  step: its usual cause is a small correction by the localiser, and the margin would close doors for good.
- *Jumped*, or carried too far to return directly: the robot stops, and its setpoint moves to the measured position.
  `robot.tracking.body.JumpRecovery` has the further steps of a ground robot.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.vehicle import RESERVE

GRAIN: Final = 0.05  # m; the extra error is rounded up to this
_FORGET_S: Final = 1.0  # s within the bound, after which a ground robot reduces its extra error by one grain


def farthest(reach: float) -> float:
    """Return the largest tracking error that a robot corrects by itself, m."""
    return max(1.0, 2.0 * reach)


def max_extra_error(reach: float) -> float:
    """Return the largest extra tracking error that is tolerated, m. Beyond it the robot stops."""
    return farthest(reach) - reach


class TrackingMonitor:
    def __init__(self, config: SafetyConfig) -> None:
        vehicle, speed = config.vehicle, config.roster[config.index].speed
        self._bound: float = vehicle.reach
        self._most: float = max_extra_error(vehicle.reach)
        # more than a vehicle can move away from its setpoint in one tick
        self._jump: float = 0.5 * vehicle.reach + RESERVE * speed * config.period
        self._forgets: int = round(_FORGET_S * config.rate) if vehicle.dims == 2 else 0  # ticks; 0: never
        self._calm = 0  # ticks since the bound was last exceeded or the extra error reduced
        self._last = 0.0  # m, the error of the last tick
        self._before = 0.0  # m, and of the one before
        self.beyond = 0.0  # m, present excess over the bound
        self.extra_error = 0.0  # m, largest excess so far, not counting jumps
        self.jumped = 0.0  # m, size of a jump beyond the bound, until the body is within it again

    def update(self, off: float, recovers: bool = False) -> None:
        """Update with the distance from the body's centre to its segment, m; `recovers`: from an earlier jump."""
        if off <= self._bound:
            self.jumped = 0.0
        elif off - self._last > self._jump:
            self.jumped = off
        lately = min(self._last, self._before)  # one or two ticks may be noise
        self.beyond = max(min(off, lately) - self._bound, 0.0)
        self._before = self._last
        self._last = off
        if self.beyond and not self.jumped and not recovers:
            self.extra_error = min(max(self.extra_error, math.ceil(self.beyond / GRAIN) * GRAIN), self._most)
        self._calm = 0 if self.beyond else self._calm + 1
        if self.extra_error and self._calm >= self._forgets > 0:
            self.extra_error = max(round(self.extra_error / GRAIN) - 1, 0) * GRAIN
            self._calm = 0

    @property
    def advertised(self) -> float:
        """The extra tracking error to report now, m."""
        return max(self.extra_error, min(self.beyond, self._most))
