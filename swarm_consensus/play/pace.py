"""Keeps a loop in real time, and notices when the computer is too slow for that."""

from __future__ import annotations

REST_S = 0.002  # the least pause after a tick, in which the web server and the user's actions get their turn
_CATCH_UP_S = 0.25  # a longer delay, such as a suspended computer, is not made up for
_WINDOW_S = 3.0  # over which the speed is measured
_SLOW = 0.9  # share of real time


class RealTimePace:
    """Schedules ticks with a `period` from the time `now`, both in s.

    Attributes
    ----------
    notice : str
        A sentence for the user while the simulation is slower than real time.
    """

    def __init__(self, period: float, now: float) -> None:
        self.notice = ""
        self._period, self._due = period, now
        self._since, self._ticks = now, 0

    def pause(self, now: float) -> float:
        """Return how long to sleep after a tick that ended at `now`, s."""
        self._due = max(self._due + self._period, now - _CATCH_UP_S)
        self._ticks += 1
        if now - self._since >= _WINDOW_S:
            speed = self._ticks * self._period / (now - self._since)
            slow = f"This computer simulates at {speed:.0%} of real time; try fewer --robots or a smaller world."
            self.notice, self._since, self._ticks = slow if speed < _SLOW else "", now, 0
        return max(self._due - now, REST_S)
