"""The distances from walls of a rover that does not keep its bounding circle clear."""

from __future__ import annotations

from swarm_consensus.safety.clearances import sight_clearance, turning_clearance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rules.rovers.body.shape import NOISE, STEERING, BodyShape
from swarm_consensus.safety.settings.corridor import overrun


def rectangle_clearance(config: SafetyConfig) -> float:
    """Return the least distance from the setpoint to walls and the fence at which a rectangle can drive, m."""
    vehicle, turning = config.vehicle, turning_clearance(config)
    if vehicle.footprint is None or config.senses_walls:
        return turning
    shape = BodyShape(vehicle)
    noise: float = max(NOISE - max([0.0, *[each.error for each in vehicle.scanners]]), 0.0)  # unless scans need it too
    beside: float = max(shape.half_width + shape.margin + noise, sight_clearance(config)) + STEERING
    return min(beside, turning) if shape.radius + shape.margin < turning + STEERING else turning


def passage_clearance(config: SafetyConfig) -> float:
    """Return the distance from the setpoint to mapped walls in a passage, m."""
    body: float = config.vehicle.inner_radius
    return max(body, sight_clearance(config))


def corridor_clearance(config: SafetyConfig) -> float:
    """Return the distance from the setpoint to mapped walls in an approach corridor, m."""
    vehicle = config.vehicle
    body: float = vehicle.inner_radius - vehicle.offset - overrun(vehicle)
    circle: float = vehicle.radius - vehicle.offset
    return max(body, min(sight_clearance(config), circle))
