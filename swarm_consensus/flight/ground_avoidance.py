"""Makes a drone climb and sink ahead of uneven ground, so that the shield need not stop it."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.vehicle import SINK
from swarm_consensus.safety.rules.flight.terrain import SPARE, HeightLimits
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector

_GAIN: Final = 1.0  # 1/s, of the climb; on a steady slope the setpoint lags by the travel of 1 / gain
_AHEAD_S: Final = 2.0  # covers that lag, and the time to begin the climb


def look_ahead(vehicle: VehicleModel, speed: float) -> float:
    """Return how far ahead of its setpoint a drone at a speed, m/s, minds the ground, m.

    The tail passes a place one stopping distance after the setpoint, and must then clear the ground below the setpoint.
    """
    return float(vehicle.stopping(speed)) + _AHEAD_S * speed


def over_ground(rule: HeightLimits, vehicle: VehicleModel, own: RobotPlace, velocity: Vector, limit: float) -> Vector:
    """Return a preferred velocity with the climb or descent that the ground ahead requires, within `limit`; m/s."""
    if rule.lands:
        return velocity
    x, y, z = velocity
    (floor, ceiling), speed = rule.band(own.x, own.y, own.u, own.v), math.hypot(x, y)
    time = look_ahead(vehicle, speed) / speed if speed > 0.0 else 0.0
    floor_ahead, ceiling_ahead = rule.band(own.x, own.y, own.x + time * x, own.y + time * y)
    lowest = min(max(floor, floor_ahead) + SPARE, ceiling - SPARE)
    highest = max(min(ceiling, ceiling_ahead) - SPARE, lowest)
    least, most = min(_GAIN * (lowest - own.z), limit), _GAIN * (highest - own.z)
    climb = max(min(z, max(most, -SINK)), least)
    if min(own.z, own.w) < floor:
        return 0.0, 0.0, max(climb, 0.0)
    if max(own.z, own.w) > ceiling:
        return 0.0, 0.0, min(climb, 0.0)
    share = SINK / max(-most, SINK)  # of its speed, at which it can sink as fast as the ceiling
    return velocity if climb == z and share == 1.0 else shortened(share * x, share * y, climb, limit)
