"""The one measure of whether a robot makes progress. Each user decides for itself how long it waits for some."""

from __future__ import annotations

import math

from swarm_consensus.utilities.arrays import Vector, norm

_NOWHERE: Vector = (math.inf, math.inf, math.inf)  # mypyc cannot read a `Final` tuple of floats


class ProgressWatch:
    """Measures the time since the last progress, `idle`, s. Report the time with `elapse`, and then what has changed.

    Progress is to get a `step` nearer to a target or, for a robot without one, to move by a `step`; m.

    On the way to a target, a move of `detour` counts too, but each must be twice as long as the last until the robot is
    nearer than ever. So a robot that circles an occupied place, or moves back and forth, runs out of detours.
    """

    def __init__(self, step: float, detour: float = math.inf) -> None:
        self._step = step
        self._first_detour = detour
        self._detour = detour
        self._place = _NOWHERE  # m, at the last progress
        self._remaining = math.inf  # m, then
        self.least = math.inf  # m, that has ever remained
        self.idle = 0.0

    def restart(self) -> None:
        """Forget the progress so far, and the lack of it."""
        self.retarget(math.inf)
        self._place = _NOWHERE
        self.idle = 0.0

    def retarget(self, remaining: float) -> None:
        """Measure from the distance to another target, m. The change itself is no progress."""
        self._remaining = remaining
        self.least = remaining
        self._detour = self._first_detour

    def elapse(self, seconds: float) -> None:
        self.idle += seconds

    def move(self, here: Vector) -> bool:
        """Note the position of a robot without a target, m, and return whether it has made progress."""
        if self._moved(here) <= self._step:
            return False
        self._place = here
        self.idle = 0.0
        return True

    def approach(self, remaining: float, here: Vector = (0.0, 0.0, 0.0)) -> bool:
        """Note the distance to the target and the position, m, and return whether the robot has made progress."""
        if remaining < self.least - self._step:
            self.retarget(remaining)
        elif max(self._moved(here), remaining - self._remaining) > self._detour:
            self._detour *= 2.0
        elif remaining >= self._remaining - self._step:
            return False
        self._place = here
        self._remaining = remaining
        self.idle = 0.0
        return True

    def _moved(self, here: Vector) -> float:
        return norm(here[0] - self._place[0], here[1] - self._place[1], here[2] - self._place[2])
