"""The two vehicles without inertia, and the limits that follow from a `VehicleModel`."""

from __future__ import annotations

from typing import Final

from swarm_consensus.safety.vehicle import LEASH, LIFT, VehicleModel
from swarm_consensus.utilities.arrays import Vector

CLIMB: Final = 2.3  # m/s, a little below the default limits of ArduPilot and PX4
SINK: Final = 1.3
SINKING: Final = 0.3  # share of its speed at which a multirotor lands

VEHICLES = {
    "multirotor": VehicleModel(
        kind="multirotor", radius=0.07, speed=1.0, tracking=0.2, lookahead=0.0, yaw_rate=2.0, height=0.02
    ),
    "rover": VehicleModel(
        kind="rover", radius=0.18, speed=0.6, tracking=0.08, lookahead=0.1, yaw_rate=6.0, height=0.06
    ),
}


def pace(model: VehicleModel, limit: float, rate: int) -> float:
    """Return the setpoint's speed limit, m/s: at most `limit`, and at most its allowed lead per tick."""
    return min(limit, LEASH * model.tracking * rate)


def within_vertical_limits(velocity: Vector) -> Vector:
    """Limit a velocity, m/s, to what an autopilot follows. A climb keeps its direction, to clear what lies ahead."""
    x, y, z = velocity
    return (x * CLIMB / z, y * CLIMB / z, CLIMB) if z > CLIMB else (x, y, max(z, -SINK))


def takeoff_altitude(model: VehicleModel, floor: float, start: float) -> float:
    """Return the altitude up to which the autopilot takes off, m; above it the safety filter controls the climb.

    `floor` is the lower end of the altitude band, and `start` the robot's start altitude in the world file, m.
    """
    return min(start, max(floor + model.headroom, model.height + LIFT))


def barometer_error(height: float) -> float:
    """Return a barometer's error bound at a height above the pad, m, in air 20 K off the standard temperature."""
    return 0.15 + 0.07 * abs(height)
