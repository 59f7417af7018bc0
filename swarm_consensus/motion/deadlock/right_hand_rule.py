"""The right-hand rule: a blocked robot rotates its preferred velocity clockwise until it makes progress.

Robots do not negotiate, since a reply may never arrive (the two generals problem). All turn the same way, as in road
traffic: two that meet head on pass each other, and a crowd forms a roundabout. A robot that stays blocked sweeps
alternately left and right. Two robots can then push each other away from both goals; a robot that detects this switches
sides.

The turn rate depends on the robot index, which breaks any remaining symmetry. The safety filter runs afterwards, so the
rotation cannot affect safety.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.utilities.arrays import Vector, dot

BLOCKED: Final = 0.4  # fraction of the preferred speed below which a robot is blocked
_TURN: Final = 1.2  # rad/s, while blocked
_RETURN: Final = 0.6  # rad/s, while making progress
_MOST: Final = 2.0  # rad, slightly more than a right angle: backing off helps where sidestepping does not
_MAX_LOST: Final = 0.7  # m of lost progress that switches sides; passing one robot costs less


class RightHandRule:
    """The rotation of one robot's preferred velocity. `period` is the duration of a tick, s."""

    def __init__(self, index: int, period: float) -> None:
        spread = 0.75 + 0.5 * ((index * 0.618034) % 1.0)  # golden ratio: consecutive indices differ most
        self._period = period
        self._step = _TURN * spread * period
        self._back = _RETURN * period
        self._max_lost = _MAX_LOST * spread
        self.angle = 0.0  # rad, clockwise
        self._side = 1.0  # turn direction while blocked: 1 right, -1 left
        self._lost = 0.0  # m, progress lost since the rotation began

    def turn(self, preferred: Vector) -> Vector:
        """Rotate the preferred velocity clockwise in the horizontal plane by the current angle."""
        if self.angle == 0.0:
            return preferred
        cosine, sine = math.cos(self.angle), math.sin(self.angle)
        return cosine * preferred[0] + sine * preferred[1], -sine * preferred[0] + cosine * preferred[1], preferred[2]

    def learn(self, preferred: Vector, velocity: Vector, aside: bool) -> bool:
        """Update the angle from the filter's result, and return whether the robot is blocked.

        `preferred` is the preferred velocity passed to `turn` in this tick and `velocity` the filtered one, m/s.
        `aside` is whether sidestepping could help. It cannot if the robot has arrived, if only links hold it back, or
        if only walls do and its path already leads around them.
        """
        rotated = self.turn(preferred)
        speed2 = dot(rotated, rotated)
        blocked = speed2 > 1e-4 and dot(rotated, velocity) < BLOCKED * speed2
        if blocked and aside:
            self.angle += self._side * self._step
            if abs(self.angle) >= _MOST:
                self.angle = self._side * _MOST
                self._side = -self._side
        else:
            self.angle = math.copysign(max(abs(self.angle) - self._back, 0.0), self.angle)
        if self.angle == 0.0:
            self._side = 1.0
            self._lost = 0.0
        elif self._has_lost_progress(preferred, velocity):
            self.angle = -self.angle
            self._side = math.copysign(1.0, self.angle)
            self._lost = 0.0
        return blocked

    def _has_lost_progress(self, preferred: Vector, velocity: Vector) -> bool:
        """Accumulate the lost progress, and return whether it exceeds the threshold."""
        speed = math.sqrt(dot(preferred, preferred))
        if speed > 0.0:
            self._lost = max(0.0, self._lost - dot(preferred, velocity) / speed * self._period)
        return self._lost > self._max_lost
