"""Vehicle presets for world files. docs/vehicles.md gives the source of each number."""

from __future__ import annotations

from collections.abc import Mapping

from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.vehicle import VehicleModel

_OTHERS = {
    "crazyflie": VehicleModel(
        kind="multirotor",
        radius=0.075,
        speed=1.0,
        tracking=0.2,
        lookahead=0.0,
        yaw_rate=2.0,
        height=0.02,
        lag=0.3,
        braking=3.0,
        silence=0.5,
    ),
    "copter_450": VehicleModel(
        kind="multirotor",
        radius=0.36,
        speed=3.0,
        tracking=0.5,
        lookahead=0.0,
        yaw_rate=1.5,
        height=0.15,
        lag=0.53,
        braking=2.9,
        silence=0.3,
    ),
    "px4_quad": VehicleModel(
        kind="multirotor",
        radius=0.36,
        speed=3.0,
        tracking=1.2,
        lookahead=0.0,
        yaw_rate=1.5,
        height=0.15,
        lag=0.6,
        braking=2.9,
        silence=0.6,
        localisation=(1.5, 1.3),
    ),
    "turtlebot": VehicleModel(
        kind="rover",
        radius=0.25,
        speed=0.3,
        tracking=0.08,
        lookahead=0.1,
        yaw_rate=1.9,
        height=0.18,
        lag=0.2,
        braking=0.9,
        silence=0.5,
    ),
    "jackal": VehicleModel(
        kind="rover",
        radius=0.333,
        speed=1.0,
        tracking=0.15,
        lookahead=0.0,
        yaw_rate=2.0,
        height=0.125,
        lag=0.12,
        braking=2.0,
        silence=0.5,
    ),
    "outdoor_rover": VehicleModel(
        kind="rover",
        radius=0.63,
        speed=1.0,
        tracking=0.25,
        lookahead=0.4,
        yaw_rate=1.0,
        height=0.2,
        lag=0.2,
        braking=1.0,
        silence=0.5,
    ),
}
CAUTIOUS = {"multirotor": "copter_450", "rover": "outdoor_rover"}  # default preset of each kind


def presets() -> Mapping[str, VehicleModel]:
    """Return all presets, including a program's changes to `VEHICLES`."""
    return {**VEHICLES, **_OTHERS}
