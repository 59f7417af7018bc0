"""Flight controller of a multirotor with inertia, which reproduces the stopping distance of its vehicle model."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

from swarm_consensus.simulation.physics.airframe import GRAVITY
from swarm_consensus.simulation.physics.inertia import Response
from swarm_consensus.simulation.physics.multirotor import MultirotorControl, tilted
from swarm_consensus.simulation.physics.wind import position_gain, velocity_gain

if TYPE_CHECKING:
    from swarm_consensus.arrays import Vector
    from swarm_consensus.safety.vehicle import VehicleModel
    from swarm_consensus.simulation.physics.airframe import Airframe

_TILT: Final = GRAVITY  # m/s^2, maximum horizontal acceleration: a tilt of 45 degrees
_CLIMB: Final = 6.0  # m/s^2, maximum vertical acceleration
_APART: Final = 3.0  # minimum bandwidth ratio of the attitude loop to the velocity loop


class TrailingControl(MultirotorControl):
    """A `MultirotorControl` with a reference model in front of the cascade.

    The reference model is a `Response`. The body tracks its velocity v_r, its acceleration a_r, and its position, which
    is ahead by g:

        a = a_r + k (v_r - v + h g) + drag of v_r

    Tilting takes time, so the body starts to tilt for a_r during the command's dead time. Its stopping distance then
    matches the vehicle model, and it responds to a gust like a body of the kinematic world (`GustDisplacement`).
    """

    def __init__(self, heading: float, step: float, frame: Airframe, model: VehicleModel) -> None:
        super().__init__(heading, step, frame)
        self._response = Response(model.lag, model.braking, step)
        self._ahead = Response(model.lag, model.braking, step, 1.0 / self._attitude_gain)
        self._gain = min(velocity_gain(model), self._attitude_gain / _APART)
        self._hold = position_gain(self._gain)
        self._gap: Vector = (0.0, 0.0, 0.0)
        self._most_gap: float = model.speed  # m, one second of travel: anti-windup if a wall blocks the body
        hover = 4.0 * math.sqrt(self._mass * GRAVITY / 4.0 / self._thrust)  # rad/s, of all rotors together
        dx, dy, dz = self._drag
        self._lost: Vector = (hover / self._mass * dx, hover / self._mass * dy, hover / self._mass * dz)  # 1/s, by drag

    def _acceleration(self, x: float, y: float, z: float) -> Vector:
        """Return the desired acceleration at the given velocity, m/s^2."""
        gx, gy, gz = self._gap
        gx, gy, gz = gx - self._step * x, gy - self._step * y, gz - self._step * z  # displacement since the last call
        share = min(1.0, self._most_gap / max(math.sqrt(gx * gx + gy * gy + gz * gz), 1e-9))
        gx, gy, gz = share * gx, share * gy, share * gz
        wx, wy, wz = self._response.advance(self._commanded)
        self._gap = (gx + wx, gy + wy, gz + wz)
        self._ahead.advance(self._commanded)
        rx, ry, rz = self._response.velocity
        lx, ly, lz = self._lost
        ax, ay, _ = self._ahead.acceleration
        az = self._response.acceleration[2]
        return tilted(
            self._gain * (rx - x + self._hold * gx) + lx * rx + ax,
            self._gain * (ry - y + self._hold * gy) + ly * ry + ay,
            self._gain * (rz - z + self._hold * gz) + lz * rz + az,
            _TILT,
            _CLIMB,
        )
