"""Converts the node's commands into velocity setpoints for ArduPilot.

A command u is the velocity of the vehicle's stopping point r = p + (lag + |v| / (2 braking)) v. ArduPilot reaches a
slightly higher velocity within about `lag`, however fast it flies, and the stopping distance grows with that velocity.
If u were passed on, r would therefore run metres ahead of the shield's setpoint during an acceleration, and the vehicle
would overshoot a sudden stop by as much.
"""

from __future__ import annotations

import math

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector

_SHORTEST_LAG = 0.1  # s
_AT_REST = 0.01  # m/s


class VelocityShaper:
    """Softens speeding up and turning until dr/dt = u in the vehicle model. Braking and climbing pass unchanged.

    `velocity`, m/s, is the vehicle's at the time `now`, s. Vectors are north, east and down.
    """

    def __init__(self, model: VehicleModel, velocity: Vector, now: float) -> None:
        self._lag = max(model.lag, _SHORTEST_LAG)
        self._braking = model.braking
        self._velocity = complex(*velocity[:2])  # m/s, predicted, so that ArduPilot itself resists gusts
        self._sent = self._velocity
        self._time = now

    def shaped(self, command: Vector, now: float) -> Vector:
        """Return the setpoint for a command, m/s."""
        error, step = self._sent - self._velocity, max(now - self._time, 0.0)
        self._velocity -= error * math.expm1(-step / max(self._lag, abs(error) / self._braking))
        self._time = now
        self._sent = complex(*command[:2])
        speed, change = abs(self._velocity), self._sent - self._velocity
        if speed > _AT_REST and self._sent:
            course = self._velocity / speed
            change /= course
            along = min(change.real, change.real * self._share(speed))
            across = change.imag * self._share(0.5 * speed)
            self._sent = self._velocity + course * complex(along, across)
        return self._sent.real, self._sent.imag, command[2]

    def _share(self, speed: float) -> float:
        """Return the share of a change that lengthens the time of the response by `speed` / braking."""
        return self._lag / (self._lag + speed / self._braking)
