r"""Turns velocity commands into position setpoints for PX4, which holds no position on a velocity setpoint.

The robot's node steers the rest point r = p + (lag + \|v\| / (2 braking)) v and assumes dr/dt = u, its command. This
module integrates exactly that model and gives its p, v and acceleration to the autopilot.

A command of exactly zero means that the node has opened its position loop. This module then closes the same loop about
the point at which the vehicle would come to rest, so the vehicle stops as stated and holds a fixed position.
"""

from __future__ import annotations

import math

from swarm_consensus.arrays import Vector
from swarm_consensus.safety.vehicle import CALM, VehicleModel
from swarm_consensus.vehicles.mavlink.requests import Track

SHORTEST_LAG = 0.3  # s, and
HARDEST_BRAKING = 8.0  # m/s^2: a multirotor cannot follow a more agile model
LONGEST_STEP = 0.2  # s, integrated at once; time beyond that is dropped


class Trajectory:
    """The motion of the ideal vehicle, starting from `position`, m, and `velocity`, m/s, at time `now`, s.

    Vectors are north, east, down, without estimator resets.
    """

    def __init__(self, model: VehicleModel, position: Vector, velocity: Vector, now: float) -> None:
        self._lag, self._braking = max(model.lag, SHORTEST_LAG), min(model.braking, HARDEST_BRAKING)
        self._leash, self._gain = model.tracking, CALM / self._lag
        self._position, self._time = position, now
        self._command: Vector = (0.0, 0.0, 0.0)
        self._rest = self._rest_point(position, velocity)
        self._hold: Vector | None = self._rest  # m, while the command is zero

    def follow(
        self, command: Vector, turn: float, measured: tuple[Vector, Vector] | None, offset: Vector, now: float
    ) -> Track:
        """Advance to a time, s, and return the setpoint for a new command.

        Parameters
        ----------
        command, turn
            Velocity, m/s, and yaw rate, rad/s.
        measured
            Position, m, and velocity, m/s, of the real vehicle, if they are known.
        offset
            Sum of the estimator's resets, m, which is added to the setpoint.
        now
            Present time, s.
        """
        step = min(max(now - self._time, 0.0), LONGEST_STEP)
        self._position, self._rest = self._after(step)
        self._time = now
        if any(command):
            self._hold = None
        elif measured is not None:
            rest = self._rest_point(*measured)
            self._hold = self._hold or rest
            command = _plus(command, _plus(self._hold, rest, -1.0), self._gain)
        self._command = command if measured is None else self._without_windup(command, measured[0])
        velocity = self._velocity(self._position, self._rest)
        ahead = 0.05  # s, about the time to the next setpoint
        change = _plus(self._velocity(*self._after(ahead)), velocity, -1.0)
        acceleration = _plus((0.0, 0.0, 0.0), change, 1.0 / ahead)
        return Track(_plus(self._position, offset, 1.0), velocity, acceleration, turn)

    def _rest_point(self, position: Vector, velocity: Vector) -> Vector:
        return _plus(position, velocity, self._lag + 0.5 * math.hypot(*velocity) / self._braking)

    def _after(self, step: float) -> tuple[Vector, Vector]:
        """Return position and rest point after a time, s, by the midpoint rule."""
        position, rest, half = self._position, self._rest, 0.5 * step
        middle = self._velocity(_plus(position, self._velocity(position, rest), half), _plus(rest, self._command, half))
        return _plus(position, middle, step), _plus(rest, self._command, step)

    def _velocity(self, position: Vector, rest: Vector) -> Vector:
        """Return the velocity from which the model comes to rest at a point."""
        gap = _plus(rest, position, -1.0)
        root = math.sqrt(self._lag**2 + 2.0 * math.hypot(*gap) / self._braking)
        return _plus((0.0, 0.0, 0.0), gap, 2.0 / (self._lag + root))

    def _without_windup(self, command: Vector, measured: Vector) -> Vector:
        """Drop the part of a command that leads further away from a vehicle that is beyond its tracking bound."""
        error = _plus(self._position, measured, -1.0)
        length = math.hypot(*error)
        outwards = command[0] * error[0] + command[1] * error[1] + command[2] * error[2]
        return _plus(command, error, -outwards / length**2) if length > self._leash and outwards > 0.0 else command


def _plus(a: Vector, b: Vector, factor: float) -> Vector:
    return a[0] + factor * b[0], a[1] + factor * b[1], a[2] + factor * b[2]
