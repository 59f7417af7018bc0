"""The distances that a robot's setpoint keeps from walls, for the safety filter, the planners and the checks."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.config import SafetyConfig, sight_room

CLEARANCE: Final = 0.02  # m, between a wall and a body at its tracking error bound


def turning_clearance(config: SafetyConfig) -> float:
    """Return the distance from the setpoint to walls and the fence that the bounding circle needs to creep, m."""
    me, vehicle = config.roster[config.index], config.vehicle
    full: float = me.radius + me.reach + vehicle.uncertainty + CLEARANCE
    creeping: float = me.radius + vehicle.creep_reach + vehicle.uncertainty + CLEARANCE if vehicle.on_axle else full
    if config.senses_walls:
        return max(creeping, sight_room(config.roster, me) + vehicle.uncertainty)
    if not config.blocking:
        return creeping
    return min(max(creeping, sight_clearance(config)), full)


def sight_clearance(config: SafetyConfig) -> float:
    """The ends of a link must stay farther from walls than its line of sight."""
    sight: float = max([peer.reach + math.hypot(*peer.localisation) for peer in config.roster]) + 2.0 * CLEARANCE
    return sight if config.blocking else 0.0


def parking_clearance(config: SafetyConfig) -> float:
    """Return the distance from the setpoint to a closed parking area, which contains only the centres of robots, m."""
    me, largest = config.roster[config.index], max([peer.radius for peer in config.roster])
    clearance: float = me.radius + me.reach + config.vehicle.uncertainty + largest + CLEARANCE
    return clearance
