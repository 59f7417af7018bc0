"""The rules of the shield that only some robots have, and the table that says which robots those are.

The shield chooses them from its own configuration, so no caller can leave one out. Only the rule of territories is
added by its extension, because it needs the robot's disk. A robot without it uses no frame that mentions a territory.
"""

from __future__ import annotations

from collections.abc import Callable
from importlib import import_module
from typing import Final

from swarm_consensus.safety.clearances import turning_clearance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.rule import RuleRow


def has_scans(config: SafetyConfig) -> bool:
    return bool(config.vehicle.scanners) or has_teammates(config)


def has_rover_body(config: SafetyConfig) -> bool:
    """A disc without scanners and corridors needs no rule for its body: its circle is always known to be free."""
    vehicle = config.vehicle
    return vehicle.dims == 2 and bool(vehicle.footprint or vehicle.scanners or config.corridors)


def has_teammates(config: SafetyConfig) -> bool:
    return config.teammates is not None


def uses_borders(config: SafetyConfig) -> bool:
    """Return whether a robot is a rectangle that the radio keeps apart from others."""
    return config.vehicle.footprint is not None and not has_teammates(config)


def has_autopilots(config: SafetyConfig) -> bool:
    return any(peer.lands for peer in config.roster)


# Each rule's row, its class below this package, and who needs it. A rule may use those above it.
TABLE: Final[tuple[tuple[RuleRow, str, Callable[[SafetyConfig], bool]], ...]] = (
    (RuleRow.SCANS, "scans.rule.ScanRule", has_scans),
    (RuleRow.SCAN_FAULT, "scans.rule.ScanFaultRule", has_scans),
    (RuleRow.LINE_OF_SIGHT, "line_of_sight.SightRule", lambda config: bool(config.blocking) or config.senses_walls),
    (RuleRow.APPROACH_CORRIDOR, "rovers.corridor.CorridorRule", has_rover_body),
    (RuleRow.ROVER_BODY, "rovers.rule.RoverRule", has_rover_body),
    (RuleRow.LANE_BORDER, "rovers.border_rule.BorderRule", uses_borders),
    (RuleRow.TEAMMATES, "rovers.teammate_rule.TeammateRule", has_teammates),
    (RuleRow.ZONES, "rovers.zone_rule.ZoneRule", lambda config: bool(config.zones)),
    (RuleRow.TERRAIN, "flight.terrain_rule.TerrainRule", lambda config: config.terrain is not None),
    (RuleRow.GROUNDED_DRONES, "flight.grounded.GroundedRule", has_autopilots),
)


def add_needed_rules(safety: SafetyFilter) -> None:
    """Add the rules that the configuration needs, and that the filter does not have yet."""
    for row, path, is_needed in TABLE:
        if is_needed(safety.config) and safety.of_row(row) is None:
            module, _, name = path.rpartition(".")
            safety.add(getattr(import_module(f"{__name__}.{module}"), name)(safety))


def wall_clearance(config: SafetyConfig) -> float:
    """Return the least distance from the setpoint to walls and the fence at which a robot can drive, m.

    Only a rectangular rover needs less than its `turning_clearance`.
    """
    if config.vehicle.footprint is None:
        return turning_clearance(config)
    return float(import_module(f"{__name__}.rovers.clearances").rectangle_clearance(config))


def uses_passages(config: SafetyConfig) -> bool:
    """Return whether a robot drives where its bounding circle does not fit."""
    return wall_clearance(config) < turning_clearance(config)
