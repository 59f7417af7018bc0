"""The distances that a robot's setpoint keeps from walls, for the safety filter, the planners and the checks."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.config import SafetyConfig, sight_room
from swarm_consensus.safety.rules.rovers.body.shape import NOISE, STEERING, BodyShape
from swarm_consensus.safety.rules.rovers.corridor import overrun

CLEARANCE: Final = 0.02  # m, between a wall and a body at its tracking error bound


def wall_clearance(config: SafetyConfig) -> float:
    """Return the least distance from the setpoint to walls and the fence at which a robot can drive, m.

    Only a rectangular rover needs less than its `turning_clearance`.
    """
    vehicle, turning = config.vehicle, turning_clearance(config)
    if vehicle.footprint is None or config.senses_walls:
        return turning
    shape = BodyShape(vehicle)
    noise: float = max(NOISE - max([0.0, *[each.error for each in vehicle.scanners]]), 0.0)  # unless scans need it too
    beside: float = max(shape.half_width + shape.margin + noise, _sight_clearance(config)) + STEERING
    return min(beside, turning) if shape.radius + shape.margin < turning + STEERING else turning


def uses_passages(config: SafetyConfig) -> bool:
    """Return whether a robot drives where its bounding circle does not fit."""
    return wall_clearance(config) < turning_clearance(config)


def turning_clearance(config: SafetyConfig) -> float:
    """Return the distance from the setpoint to walls and the fence that the bounding circle needs to creep, m."""
    me, vehicle = config.roster[config.index], config.vehicle
    full: float = me.radius + me.reach + vehicle.uncertainty + CLEARANCE
    if not vehicle.on_axle:
        return full
    creeping: float = me.radius + vehicle.creep_reach + vehicle.uncertainty + CLEARANCE
    if config.senses_walls:
        return max(creeping, sight_room(config.roster, me) + vehicle.uncertainty)
    if not config.blocking:
        return creeping
    return min(max(creeping, _sight_clearance(config)), full)


def passage_clearance(config: SafetyConfig) -> float:
    """Return the distance from the setpoint to mapped walls in a passage, m."""
    body: float = config.vehicle.inner_radius
    return max(body, _sight_clearance(config))


def corridor_clearance(config: SafetyConfig) -> float:
    """Return the distance from the setpoint to mapped walls in an approach corridor, m."""
    vehicle = config.vehicle
    body: float = vehicle.inner_radius - vehicle.offset - overrun(vehicle)
    circle: float = vehicle.radius - vehicle.offset
    return max(body, min(_sight_clearance(config), circle))


def _sight_clearance(config: SafetyConfig) -> float:
    """The ends of a link must stay farther from walls than its line of sight."""
    sight: float = max([peer.reach + math.hypot(*peer.localisation) for peer in config.roster]) + 2.0 * CLEARANCE
    return sight if config.blocking else 0.0


def parking_clearance(config: SafetyConfig) -> float:
    """Return the distance from the setpoint to a closed parking area, which contains only the centres of robots, m."""
    me, largest = config.roster[config.index], max([peer.radius for peer in config.roster])
    clearance: float = me.radius + me.reach + config.vehicle.uncertainty + largest + CLEARANCE
    return clearance
