"""The time base of a node's timeouts: the monotonic clock, or simulated time with ``use_sim_time``."""

from __future__ import annotations

import time
from collections.abc import Callable

from rclpy.node import Node

STALL_S = 1.0  # of wall time without a change of simulated time, after which the simulation counts as paused


class Stopwatch:
    """Measures durations in the time that passes for the vehicle. Calling it returns a time in s that never decreases.

    Parameters
    ----------
    simulated
        Returns simulated time in ns, 0 until it is known; None on a real vehicle.
    wall
        Monotonic clock, s.
    """

    def __init__(self, simulated: Callable[[], int] | None = None, wall: Callable[[], float] = time.monotonic) -> None:
        self.is_simulated = simulated is not None
        self._simulated, self._wall = simulated, wall
        self._last, self._elapsed = 0, 0  # ns
        self._changed = wall()

    @classmethod
    def of(cls, node: Node, wall: Callable[[], float] = time.monotonic) -> Stopwatch:
        """Return a stopwatch that follows the node's parameter ``use_sim_time``."""
        clock = node.get_clock()
        return cls((lambda: int(clock.now().nanoseconds)) if node.get_parameter("use_sim_time").value else None, wall)

    def __call__(self) -> float:
        """Return the time in s. A backward jump of simulated time counts forwards, so that data from before expires."""
        if self._simulated is None:
            return self._wall()
        now = self._simulated()
        if now != self._last:
            self._elapsed += abs(now - self._last) if self._last else 0
            self._last, self._changed = now, self._wall()
        return self._elapsed * 1e-9

    def is_paused(self) -> bool:
        """Return whether simulated time has stood still for `STALL_S`.

        A node cannot tell a pause from a lost ``/clock``, in which its vehicle drives on, so it must command a stop.
        """
        self()
        return self.is_simulated and self._wall() - self._changed >= STALL_S
