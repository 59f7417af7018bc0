"""Agreement on the start time of the mission, which survives a robot's restart.

In simulation, ticks count from the start of the mission. With wall-clock ticks, the mission starts when the first
robot's behaviour is first called. Robots exchange their start ticks and keep the minimum, so all converge to one value
and a restarted robot learns it from the others.
"""

from __future__ import annotations

LATEST = 1e8  # s: a clock beyond this counts from 1970, not from the start of the mission


class MissionClock:
    """One robot's estimate of the start tick. `period` is the duration of a tick, s."""

    def __init__(self, period: float) -> None:
        self._latest = round(LATEST / period)  # tick
        self._begun: int | None = None

    def begun(self, tick: int) -> int:
        """Return the earliest known start tick, given the current tick."""
        if self._begun is None:
            self._begun = tick if tick > self._latest else 0
        return self._begun

    def merge(self, begun: int, tick: int) -> None:
        """Merge the start tick reported by another robot."""
        if self._latest < begun < self.begun(tick):
            self._begun = begun
