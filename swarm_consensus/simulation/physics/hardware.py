"""Which vehicles a rigid-body world simulates from their makers' values, without the figures of their models."""

from __future__ import annotations

from swarm_consensus.robot.presets import presets
from swarm_consensus.safety.vehicle import VehicleModel

_PUBLISHED = ("crazyflie", "turtlebot", "turtlebot3", "jackal", "outdoor_rover")


def hardware_of(model: VehicleModel) -> str:
    """Return the preset whose published hardware a vehicle has; '' for a vehicle that responds as it states.

    A vehicle with another size, lag or braking than the preset's is another machine.
    """
    known = presets()
    return next((name for name in _PUBLISHED if _machine(known[name]) == _machine(model)), "")


def _machine(model: VehicleModel) -> tuple[object, ...]:
    return model.kind, model.radius, model.footprint, model.height, model.lag, model.braking
