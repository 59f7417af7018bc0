"""The true speed of a body's fastest point, to which the limits of zones, corridors and people apply."""

from __future__ import annotations

import cmath

from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.simulation.physics.world import Truth


def fastest_speed(model: VehicleModel, truth: Truth, robot: int, velocity: complex | None = None) -> float:
    """Return the horizontal speed, m/s. A `velocity` of the centre, m/s, replaces that of the `truth`."""
    velocity = complex(*truth.velocity[robot, :2].tolist()) if velocity is None else velocity
    if model.footprint is None:
        return abs(velocity)
    own = velocity * cmath.rect(1.0, -heading_of(truth.orientation[robot]))
    return model.fastest_point(own.real, float(truth.angular_velocity[robot, 2]), own.imag)
