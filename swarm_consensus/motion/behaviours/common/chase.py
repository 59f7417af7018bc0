"""Following a moving robot around walls, in a loose group."""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.potential import saturate
from swarm_consensus.utilities.arrays import Array

GAIN = 1.0  # 1/s, attraction gain: full speed beyond about 1 m
WIDTH = 0.5  # m, range of the repulsion beyond the separation
GAP = 1.5  # following distance, in multiples of the separation
STRAYED = 4.0  # m, movement of a hidden target that triggers replanning
REACHED = 1.0  # m, distance at which the target's stored position counts as reached
_AHEAD = 1e6  # scales any direction up so that `saturate` sets its length


class Chase:
    """Pursuit of another robot, identified by its `row` in the arrays of the `Situation`.

    Planning a path is too slow to repeat at every tick. While the target is hidden, the path leads to the position at
    which it disappeared. It is replanned when that position is reached or the target has moved `STRAYED` from it.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._guidance, self._next_waypoint, self._rise = briefing.guidance, briefing.way, briefing.rise
        self._task = briefing.task
        self._trace: Array | None = None  # (d,) m, stored position of a hidden target

    def velocity(self, situation: Situation, row: int) -> Array:
        """Return the velocity that follows the target and avoids other robots, (d,) m/s."""
        pull = self._pull(situation, row)
        eager = 1.5 if situation.pushing.any() else 0.5  # repulsion, as a fraction of the speed limit
        push = situation.repulsion(WIDTH, eager * situation.speed)
        return saturate(pull + push[: len(pull)], situation.speed)

    def _pull(self, situation: Situation, row: int) -> Array:
        """Return the attraction, (d,) m/s.

        Climb first if the target is above a wall, where it waits for line of sight.
        """
        here, offset = situation.position, situation.offset[row]
        rise = self._rise(here, here - offset)
        if rise > 0.0:
            return np.array([0.0, 0.0, min(GAIN * rise, situation.speed)])
        excess = max(float(situation.distance[row]) - GAP * float(situation.separation[row]), 0.0)
        excess = min(excess, math.hypot(*offset[:2].tolist()))  # avoids jitter directly below an aerial target
        there = self._task.above(here - offset, here)  # keep this robot's altitude: the target may be unreachably high
        ahead = self.towards(here, there) - here
        return saturate(ahead * _AHEAD, min(GAIN * excess, situation.speed))

    @property
    def sees(self) -> bool:
        """Whether the target was visible at the last tick."""
        return self._trace is None

    def way_left(self, position: Array) -> float:
        """Return the length of the path to a hidden target, m: 0 if it is visible, and infinite without a path."""
        return 0.0 if self._trace is None else float(self._guidance.distance(position, self._trace))

    def towards(self, position: Array, other: Array) -> Array:
        """Return the next waypoint from a position to the target, (d,) m each."""
        if self._guidance.is_direct(position, other):
            self._trace = None
            return other
        trace = self._trace
        if trace is None or _apart(trace, other) > STRAYED or _apart(trace, position) < REACHED:
            self._trace = trace = other
        return self._next_waypoint(position, trace)


def is_near(situation: Situation, row: int) -> bool:
    """Return whether the robot is within the area that the group needs behind the robot in `row`.

    Only the horizontal distance counts, because a follower keeps its own altitude.
    """
    packed = max(situation.separation.tolist()) * math.sqrt(situation.count)  # radius of a half disc for all robots
    return bool(math.hypot(*situation.offset[row, :2].tolist()) <= max(packed, GAP * situation.separation[row]))


def _apart(first: Array, second: Array) -> float:
    return math.hypot(*(first[:2] - second[:2]).tolist())
