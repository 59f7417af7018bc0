"""An autopilot's position loop: computes the simulated body's velocity command from setpoints and the estimate."""

from __future__ import annotations

import math

from swarm_consensus.arrays import Vector
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.simulation.autopilots.estimator import ZERO, Estimator

GAIN = 1.0  # 1/s: PSC_NE_POS_P of ArduCopter is 1, MPC_XY_P of PX4 0.95


class Guidance:
    """Controls the estimated position, so an estimation error displaces the true body.

    Vectors are in the world frame.
    """

    def __init__(self, model: VehicleModel, estimator: Estimator, period: float) -> None:
        self.velocity = ZERO  # m/s, of the body
        self._model, self._estimator, self._period = model, estimator, period
        self._compensated = ZERO  # m, the part of the estimation error that has already displaced the body

    def release(self) -> None:
        """Treat the current estimation error as compensated, so that only later changes of it displace the body."""
        self._compensated = self._estimator.error

    def stopping_point(self) -> Vector:
        """Return where the estimate comes to rest if the body brakes now, m."""
        x, y, z = self._estimator.position
        u, v, w = self.velocity
        ahead = self._model.lag + 0.5 * math.sqrt(u * u + v * v + w * w) / self._model.braking
        return x + ahead * u, y + ahead * v, z + ahead * w

    def follow(self, velocity: Vector) -> Vector:
        """Return the command with which the estimated position moves at a velocity, m/s."""
        ex, ey, ez = self._estimator.error
        cx, cy, cz = self._compensated
        x, y, z = GAIN * (ex - cx), GAIN * (ey - cy), GAIN * (ez - cz)
        self._compensated = (cx + self._period * x, cy + self._period * y, cz + self._period * z)
        return velocity[0] - x, velocity[1] - y, velocity[2] - z

    def approach(self, target: Vector, velocity: Vector = ZERO, acceleration: Vector = ZERO) -> Vector:
        """Return the command towards a target, m, that has a velocity, m/s, and an acceleration, m/s^2.

        The loop acts on stopping points, because the body's lag contains the real autopilot's own position loop.
        """
        self.release()
        x, y, z = self.stopping_point()
        (u, v, w), (a, b, c) = velocity, acceleration
        speed = math.sqrt(u * u + v * v + w * w)
        ahead = self._model.lag + 0.5 * speed / self._model.braking  # s, from the target to its stopping point
        scale = 1.0 + (0.5 * (u * a + v * b + w * c) / (speed * self._model.braking) if speed else 0.0)
        return (
            scale * u + ahead * a + GAIN * (target[0] + ahead * u - x),
            scale * v + ahead * b + GAIN * (target[1] + ahead * v - y),
            scale * w + ahead * c + GAIN * (target[2] + ahead * w - z),
        )


def limited(velocity: Vector, horizontal: float, up: float, down: float) -> Vector:
    """Return a velocity within an autopilot's speed limits, m/s."""
    x, y, z = velocity
    speed = math.hypot(x, y)
    if speed > horizontal:
        x, y = x * horizontal / speed, y * horizontal / speed
    return x, y, min(max(z, -down), up)
