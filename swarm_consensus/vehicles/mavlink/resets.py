"""Detection of estimator resets, so that a jump of the estimate does not move the vehicle."""

from __future__ import annotations

import math

from swarm_consensus.arrays import Vector

JUMP = 0.3  # m; smaller steps are ordinary corrections by the estimator
ACCELERATION = 10.0  # m/s^2, assumed maximum between two samples
LONGEST_S = 0.5  # maximum gap between samples; across a longer one, a reset is indistinguishable from motion


class Resets:
    """Sums the steps of a position estimate that its velocity does not explain.

    ArduPilot does not report its resets, and PX4 reports only a count, so they are inferred for both.
    """

    def __init__(self) -> None:
        self.offset: Vector = (0.0, 0.0, 0.0)  # m, the estimate minus the continuous position
        self._last: tuple[float, Vector, Vector] | None = None

    def update(self, time: float, position: Vector, velocity: Vector) -> None:
        """Process a sample: its time on the autopilot's clock, s, position, m, and velocity, m/s."""
        last, self._last = self._last, (time, position, velocity)
        if last is None or not 0.0 <= time - last[0] <= LONGEST_S:
            return
        step = time - last[0]
        north, east, down = (position[i] - last[1][i] - 0.5 * step * (velocity[i] + last[2][i]) for i in range(3))
        least = JUMP + 0.25 * ACCELERATION * step * step  # the error of the trapezoidal rule
        x, y, z = self.offset
        if math.hypot(north, east) > least:
            x, y = x + north, y + east
        if abs(down) > least:
            z += down
        self.offset = (x, y, z)

    def clear(self) -> None:
        """Discard the accumulated offset, so that the autopilot's estimate is used unchanged."""
        self.offset, self._last = (0.0, 0.0, 0.0), None
