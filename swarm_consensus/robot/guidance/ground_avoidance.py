"""Makes a drone climb ahead of rising ground, so that the shield need not stop it (`safety.terrain`)."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.motion.potential import shortened
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.terrain import SPARE, GroundRule
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector

_GAIN: Final = 1.0  # 1/s, of the climb; on a steady slope the setpoint lags by the travel of 1 / gain
_AHEAD_S: Final = 2.0  # covers that lag, and the time to begin the climb


def look_ahead(vehicle: VehicleModel, speed: float) -> float:
    """Return how far ahead of its setpoint a drone at a speed, m/s, minds the ground, m.

    The tail passes a place one stopping distance after the setpoint, and must then clear the ground below the setpoint.
    """
    return float(vehicle.stopping(speed)) + _AHEAD_S * speed


def lifted(rule: GroundRule, vehicle: VehicleModel, own: RobotPlace, velocity: Vector, limit: float) -> Vector:
    """Return a preferred velocity with the climb that the ground ahead requires, within the speed `limit`; m/s."""
    if rule.lands:
        return velocity
    x, y, z = velocity
    floor, speed = rule.floor(own.x, own.y, own.u, own.v), math.hypot(x, y)
    time = look_ahead(vehicle, speed) / speed if speed > 0.0 else 0.0
    needed = max(floor, rule.floor(own.x, own.y, own.x + time * x, own.y + time * y)) + SPARE
    climb = max(z, min(_GAIN * (needed - own.z), limit))
    if min(own.z, own.w) < floor:
        return 0.0, 0.0, max(climb, 0.0)
    return velocity if climb == z else shortened(x, y, climb, limit)
