"""What the zones of a world file mean to a robot."""

from __future__ import annotations

import math

from swarm_consensus.safety.config import Zone
from swarm_consensus.scenario import Scenario, ZoneSpec


def capacity_of(zone: ZoneSpec) -> int:
    """Return how many robots may be in a zone at once; 0: any number."""
    return zone.capacity or int(zone.door)


def speed_in(zone: ZoneSpec, speed: float) -> float:
    """Return a zone's limit for a robot whose own limit is `speed`, m/s; infinite if it has none."""
    return min(zone.speed_m_s or math.inf, speed * (zone.speed_share or math.inf))


def zones_of(scenario: Scenario, speed: float, flies: bool = False) -> tuple[Zone, ...]:
    """Return the zones for a robot whose own limit is `speed`, m/s. One that `flies` keeps to no lanes."""
    return tuple(
        Zone(
            zone.name,
            tuple((float(corner[0]), float(corner[1])) for corner in zone.polygon_m),
            speed_in(zone, speed),
            None if flies else zone.direction_rad,
            capacity_of(zone),
            zone.door,
        )
        for zone in scenario.zones
    )
