"""Clock synchronisation: converts an autopilot's timestamps to local time."""

from __future__ import annotations

import math
from collections import deque

DRIFT = 2e-4  # s/s, maximum clock drift; ten times that of a crystal
RESTART = 1.0  # s, backward step of the clock that indicates a reboot
RECENT_S = 2.0  # lifetime of a TIMESYNC reply


class ClockSync:
    """Maps the autopilot's time since boot to this computer's monotonic clock.

    The autopilot reads its clock between a TIMESYNC request and the reply, so the midpoint is wrong by at most half the
    round-trip time. The recent reply with the shortest round trip sets the offset. Queueing delays, whether brief or
    lasting, then appear as the age of messages.

    Without TIMESYNC replies, the offset is the smallest difference between arrival time and timestamp. This assumes
    that some messages arrive with little delay.
    """

    def __init__(self) -> None:
        self._answers: deque[tuple[float, float, float]] = deque()  # arrival, round-trip time, clock offset
        self._least = math.inf
        self._last = (-math.inf, 0.0)  # the autopilot's time and the local time

    def restarted(self, boot: float) -> bool:
        """Return whether a timestamp, s, shows a reboot since the last message."""
        return boot < self._last[0] - RESTART

    def answered(self, boot: float, asked: float, arrived: float) -> None:
        """Record a TIMESYNC reply: the autopilot's time, and the local times of request and reply, s."""
        if arrived >= asked:
            self._answers.append((arrived, arrived - asked, 0.5 * (asked + arrived) - boot))

    def at(self, boot: float, arrived: float) -> float:
        """Return the local time, s, of a measurement stamped `boot` s after boot, whose message `arrived` locally."""
        if self.restarted(boot):
            self._least = math.inf
            self._answers.clear()
        passed = max(arrived - self._last[1], 0.0)
        self._least = min(self._least + DRIFT * passed, arrived - boot)
        self._last = (boot, arrived)
        while self._answers and self._answers[0][0] < arrived - RECENT_S:
            self._answers.popleft()
        if self._answers:
            return min(boot + min(self._answers, key=lambda answer: answer[1])[2], arrived)
        return boot + self._least
