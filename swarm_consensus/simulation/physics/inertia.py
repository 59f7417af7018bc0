"""Velocity response of a vehicle with inertia, which reproduces the stopping distance of its vehicle model.

A command takes effect after a dead time D. The velocity error e then decays as

    de/dt = -e / (T + |e| / b)

which is a first-order lag T for small errors and a constant acceleration b for large ones. Stopping from speed v takes
the distance D v plus the integral of |e| dt = T v + v^2 / (2 b). With D + T = `lag` and b = `braking`, this equals
`VehicleModel.stopping` at every speed.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from swarm_consensus.safety.vehicle import VehicleModel
    from swarm_consensus.utilities.arrays import Vector

DEAD: Final = 0.5  # dead time as a fraction of the lag: best fit to ArduCopter's 10, 50 and 90 % rise times


class Response:
    """The velocity of a body with inertia, advanced one physics step at a time.

    The three axes share one acceleration limit `braking`, m/s^2, which may be infinite. `lag` and `step` are in s.
    `sooner` shortens the dead time by that many seconds, at most to zero.
    """

    def __init__(self, lag: float, braking: float, step: float, sooner: float = 0.0) -> None:
        dead = int(DEAD * lag / step)  # steps
        self.velocity: Vector = (0.0, 0.0, 0.0)
        self.acceleration: Vector = (0.0, 0.0, 0.0)  # in the last step
        self._step = step
        self._lag = lag - step * dead
        self._ease = 1.0 / braking  # s^2/m
        self._commands = [(0.0, 0.0, 0.0)] * (max(dead - round(sooner / step), 0) + 1)  # ring buffer of commands
        self._now = 0

    def advance(self, command: Vector) -> Vector:
        """Advance one step with a commanded velocity, m/s, and return the displacement, m."""
        ring = self._commands
        ring[self._now] = command
        self._now = (self._now + 1) % len(ring)
        tx, ty, tz = ring[self._now]
        vx, vy, vz = self.velocity
        x, y, z = tx - vx, ty - vy, tz - vz  # velocity error
        ease = math.sqrt(x * x + y * y + z * z) * self._ease
        share = self._step / (self._step + self._lag + ease)  # fraction of the error removed in this step
        x, y, z = share * x, share * y, share * z
        self.velocity = (vx + x, vy + y, vz + z)
        self.acceleration = (x / self._step, y / self._step, z / self._step)
        late = self._lag + (1.0 - 0.5 * share) * ease  # makes the displacements sum to the exact distance
        return self._step * tx - late * x, self._step * ty - late * y, self._step * tz - late * z


class RoverResponse:
    """Forward speed, m/s, and yaw rate, rad/s, of a rover with inertia.

    In a turn, the vehicle model applies at the look-ahead distance from the axle, or else at the rim. `step` is the
    physics step, s.
    """

    def __init__(self, model: VehicleModel, step: float) -> None:
        self._forward = Response(model.lag, model.braking, step)
        self._turn = Response(model.lag, model.braking / (model.lookahead or model.radius), step)

    @property
    def velocity(self) -> tuple[float, float]:
        """Forward speed, m/s, and yaw rate, rad/s."""
        return self._forward.velocity[0], self._turn.velocity[0]

    def advance(self, forward: float, turn: float) -> tuple[float, float]:
        """Advance one step, and return the distance driven, m, and the angle turned, rad."""
        return self._forward.advance((forward, 0.0, 0.0))[0], self._turn.advance((turn, 0.0, 0.0))[0]
