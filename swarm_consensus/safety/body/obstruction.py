"""Tells what has kept a rover's body from moving, for its status. A refused turn leaves no trace in the setpoint."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.limits import Limit

_LASTING_S: Final = 4.0
_WANTED: Final = 0.05  # m/s or rad/s, of a command that does more than hold the pose
_MOVED: Final = 0.1  # m or rad


class ObstructionWatch:
    """Call `observe` once in each tick, and `note` with each command that is refused."""

    def __init__(self, period: float) -> None:
        self._period = period
        self._refusal: Limit | None = None  # of this tick
        self._pose = (0j, 0.0)  # at which the refusals began
        self._duration = 0.0  # s since then

    @property
    def obstruction(self) -> Limit | None:
        """What has forbidden commands for some seconds, in which the body has not moved; or None."""
        return self._refusal if self._duration >= _LASTING_S else None

    def observe(self, pose: tuple[complex, float] | None) -> None:
        position, heading = pose or self._pose
        moved = max(abs(position - self._pose[0]), abs(math.remainder(heading - self._pose[1], math.tau)))
        self._duration += self._period
        if self._refusal is None or moved > _MOVED:
            self._pose = position, heading
            self._duration = 0.0
        self._refusal = None

    def note(self, limit: Limit, speed: float, yaw_rate: float) -> None:
        if max(abs(speed), abs(yaw_rate)) > _WANTED:
            self._refusal = limit
