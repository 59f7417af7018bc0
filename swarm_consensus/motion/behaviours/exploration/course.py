"""What the two ways of choosing targets tell the explorer in each tick, and how both spread their work over ticks."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass

import numpy as np

from swarm_consensus.motion.behaviours.exploration import targets
from swarm_consensus.motion.mapping.tiles import Points
from swarm_consensus.utilities.work import Work, advance

PATIENCE_S = 5.0  # s without progress that make a failure, in addition to the time for `STEP`
STEP = 0.5  # m of progress
SKEW = 2  # ticks by which a teammate's note may be ahead of this robot's clock
AHEAD = 3.5  # m along its route, to where a robot plans its path
_USED, _SAMPLE = 30.0, 0.1  # m of a route that are used until the next one, and the resolution
_PAUSE_S = 1.0  # s without a tick after which the robot may be elsewhere, so that its work begins again


@dataclass(frozen=True, slots=True)
class ScoutCourse:
    goal: complex | None = None  # m, as x + iy; None to stand
    room: float = math.inf  # m that the robot may go towards it for the time being
    is_done: bool = False  # no target is left
    unreachable: str = ""  # as in `PreferredVelocity`
    waits_for: int | None = None  # the robot for whose link this one stands


class ScoutRoute:
    """A polyline that a robot follows, from where it is nearest."""

    def __init__(self, points: Points) -> None:
        lengths = np.append(0.0, np.abs(np.diff(points)).cumsum())
        self._lengths: list[float] = lengths.tolist()  # m, to each point
        self._samples = np.interp(np.arange(0.0, min(lengths[-1], _USED) + _SAMPLE, _SAMPLE), lengths, points)

    def course(self, here: complex, steps: float = math.inf) -> ScoutCourse:
        """Return the course of a robot that may have passed a number of `steps` from point to point."""
        lengths, samples = self._lengths, self._samples
        allowed = lengths[-1]
        if steps < len(lengths) - 1:
            step, share = divmod(steps, 1.0)
            allowed = (1.0 - share) * lengths[int(step)] + share * lengths[int(step) + 1]
        done = int(np.abs(samples[: int(allowed / _SAMPLE) + 2] - here).argmin())
        goal = samples.item(min(done + round(AHEAD / _SAMPLE), len(samples) - 1))
        return ScoutCourse(goal, allowed - _SAMPLE * done)


class RepeatedWork:
    """Runs the work that `begin` returns every `interval`, s, within the explorer's budget per tick of `period`, s."""

    def __init__(self, begin: Callable[[], Work[None]], interval: float, period: float) -> None:
        self._begin = begin
        self._interval = interval / period
        self._pause = _PAUSE_S / period
        self._work: Work[None] | None = None
        self._began = -math.inf  # tick
        self._last = -math.inf  # tick

    def restart(self) -> None:
        """Drop the work in progress, and begin again at the next `advance`."""
        self._work = None
        self._began = -math.inf

    def advance(self, tick: int, hurry: float = 1.0) -> None:
        """Do one tick's steps. The interval is shorter by the factor `hurry`."""
        if tick - self._last > self._pause:
            self.restart()
        self._last = tick
        if self._work is None and tick >= self._began + self._interval / hurry:
            self._work = self._begin()
            self._began = tick
        if self._work is not None and advance(self._work, targets.BUDGET):
            self._work = None
