"""The mission's clock: for how long a mission lasts, also as a robot sees it that starts again.

In a simulated world ticks count from the beginning. Where robots go by the time of the day, the mission begins when the
first of them is asked where to go. Each tells since when that is, and the earliest word counts, so that all come to the
same, and one that starts again learns it from the others.
"""

from __future__ import annotations

LATEST = 1e8  # s: a clock that is beyond this counts from 1970, and not from when the mission began


class MissionClock:
    """One robot's.

    Parameters
    ----------
    period
        Duration of a tick, s.
    """

    def __init__(self, period: float) -> None:
        self._latest = round(LATEST / period)  # tick
        self._begun: int | None = None

    def begun(self, tick: int) -> int:
        """Return the tick at which the mission began, as far as is known at another one."""
        if self._begun is None:
            self._begun = tick if tick > self._latest else 0
        return self._begun

    def hear(self, begun: int, tick: int) -> None:
        """Take another robot's word for when it began."""
        if self._latest < begun < self.begun(tick):
            self._begun = begun
